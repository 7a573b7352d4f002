using Hive.Drone.Contracts;
using Hive.Drone.Planning;
using Hive.Drone.Runtimes;
using Hive.Drone.Serving;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// A running drone. Disposing it stops the agent, but its containers continue to run, and the next
/// process of this drone adopts them. <see cref="DroneOptions.RemovePodsAtExit"/> changes this.
/// </summary>
public sealed class DroneDaemon : IAsyncDisposable
{
    /// <summary>
    /// Longer than the grace period of removed pods, and shorter than a supervisor waits for a
    /// drone to end.
    /// </summary>
    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(12);

    /// <summary>The error number of a lock that another process holds.</summary>
    private const int WouldBlock = 11;

    private readonly DroneOptions _options;
    private readonly IQueenLink _link;
    private readonly FileStream _lock;
    private readonly IContainerRuntime _runtime;
    private readonly RuntimeTrial _trial;
    private readonly DroneJournal _journal;
    private readonly PodParts _pods;
    private readonly NodeWatches _watches;
    private readonly DroneServer _server;
    private readonly NodeKeeper _keeper;
    private readonly LoopGroup _loops;

    private DroneDaemon(DroneBase basis, FileStream @lock, PodParts pods, NodeWatches watches, DroneServer server)
    {
        (_options, _link, _runtime, _trial, _journal) = basis;
        (_lock, _pods, _watches, _server) = (@lock, pods, watches, server);
        _keeper = new NodeKeeper(_link, DescribeNode, pods.Loop, _options) { TrialProblem = () => _trial.Problem };
        pods.Images.Shared.Changed += _keeper.PostAgain;
        pods.Images.Pulled.Changed += _keeper.PostAgain;
        pods.Plugins.Changed += _keeper.PostAgain;
        _loops = _options.Loops.Start(
        [
            new("pods", pods.Loop.RunAsync) { EndsProcess = true },
            pods.Loop.Pending.Watch,
            new("node-status", _keeper.RunAsync),
            new("runtime-trial", run => _trial.RunAsync(_runtime, pods.Loop, run)) { Deadline = TimeSpan.FromMinutes(10) },
            .. watches.Loops,
            .. pods.Loops,
        ]);
    }

    /// <summary>Number of the drone's own port.</summary>
    public int Port => _server.Port;

    /// <summary>Name of the runtime.</summary>
    public string RuntimeName => _runtime.Name;

    /// <summary>True if the drone has a session, is registered, and its runtime answers.</summary>
    public bool IsReady => _server.IsReady;

    /// <summary>Adds the drone's own observations. Returns null without a session, because another machine may have the name.</summary>
    public NodeSight? Complete(NodeSight sight)
    {
        if (!_pods.Loop.Session.Current.IsGranted) return null;
        _watches.Errors.Served = sight.Pods;
        return sight with
        {
            Manifests = _pods.Loop.ManifestProblems,
            Containers = _watches.Errors.Current,
            Unsaved = _watches.Unsaved.Current,
        };
    }

    /// <summary>Completes with the reason if this drone cannot continue.</summary>
    public Task<Exception> Failure => _options.Loops.Failure;

    /// <summary>
    /// Starts a drone. Does not wait for the queens: known pods continue to run without them.
    /// </summary>
    /// <exception cref="DroneStartException">The directory is in use or damaged, the runtime is not
    /// available, or the port is in use.</exception>
    public static Task<DroneDaemon> StartAsync(DroneOptions options, CancellationToken cancellation)
    {
        options = options with { History = new HistoryFile(options.DataDirectory, options.Log).Open() };
        var link = new HttpQueenLink(HistoryHandler.CreateClient(options), options.Clock) { History = options.History };
        return StartAsync(options, link, cancellation);
    }

    /// <summary>
    /// Like the overload above, with another connection to the queens. The daemon disposes it.
    /// </summary>
    public static async Task<DroneDaemon> StartAsync(DroneOptions options, IQueenLink link, CancellationToken cancellation)
    {
        options = options with { DataDirectory = Path.GetFullPath(options.DataDirectory) };
        // Containers inherit the umask, and their users must pass the folders that the drone creates.
        HostCalls.UseUsualUmask();
        FileStream own = Lock(options.DataDirectory);
        string machineBoot = NodeDescription.MachineBootId;
        string bootId = $"{machineBoot}/{IdentityOf(options.DataDirectory)}";
        var trial = new RuntimeTrial(options);
        IContainerRuntime runtime = await RuntimeSelection.OpenAsync(options, trial, machineBoot, mayBeSilent: true, cancellation);
        await trial.BeginAsync(runtime, cancellation);
        foreach (string note in runtime.Notes) options.Log.RuntimeNote(runtime.Name, note);
        DroneJournal journal = OpenJournal(options, machineBoot);
        var basis = new DroneBase(options, link, runtime, trial, journal);
        var pods = new PodParts(basis, machineBoot, bootId);
        var watches = new NodeWatches(basis, pods);
        DroneServer server = await ListenAsync(basis, pods, watches, cancellation);
        return new DroneDaemon(basis, own, pods, watches, server);
    }

    /// <summary>
    /// Removes everything that a stopped drone has left running, for a machine that leaves the
    /// cluster.
    /// </summary>
    /// <exception cref="DroneStartException">The drone is running, or its runtime does not
    /// answer.</exception>
    public static async Task RemovePodsAsync(DroneOptions options, CancellationToken cancellation)
    {
        await using FileStream own = Lock(options.DataDirectory);
        await using IContainerRuntime runtime = await RuntimeSelection.OpenAsync(
            options, new RuntimeTrial(options), NodeDescription.MachineBootId, mayBeSilent: false, cancellation);
        await PodRemoval.RemoveAllAsync(runtime, options.Log, cancellation);
    }

    public async ValueTask DisposeAsync()
    {
        bool isShutdown = !_options.RemovePodsAtExit && await _options.MachineStops();
        var departure = new NodeDeparture(_pods.Loop, _keeper, _link, _options);
        if (isShutdown) await _pods.Standby.HandOverAsync(departure.ShutDownAsync());
        await _loops.DisposeAsync();
        if (_options.RemovePodsAtExit)
        {
            using var timeout = new CancellationTokenSource(RemovalTimeout);
            if (await PodRemoval.RemoveAllAsync(_runtime, _options.Log, timeout.Token))
            {
                _journal.Append(ShutdownRules.AfterRemoval(_journal.State));
                LogLinker.RemoveAll(_options);
            }
        }
        else
        {
            await departure.AnnounceAbsenceAsync();
        }
        await _server.DisposeAsync();
        await _runtime.DisposeAsync();
        await _link.DisposeAsync();
        _pods.Probes.Dispose();
        _watches.Pressure.Dispose();
        _journal.Dispose();
        await _lock.DisposeAsync();
    }

    private static async Task<DroneServer> ListenAsync(DroneBase basis, PodParts pods, NodeWatches watches, CancellationToken cancellation)
    {
        bool IsReady() => pods.Loop.Session.Current.IsEstablished && pods.Loop.RuntimeWell
            && string.IsNullOrEmpty(basis.Options.Network?.Problem) && basis.Trial.Problem.Length == 0;

        var volumeFigures = new VolumeFigures(pods.Views, pods.Volumes);
        StorageFigures MeasureStorage() =>
            new(DiskCalls.SpaceAt(basis.Options.DataDirectory), DiskCalls.SpaceAt(watches.Pressure.LayersFolder), volumeFigures.Measure());

        DroneOptions options = basis.Options with
        {
            MetricsSources =
                [.. basis.Options.MetricsSources, basis.Options.Loops, pods.Figures, watches.Pressure, volumeFigures, watches.Sizes],
        };
        ImageParts images = pods.Images;
        var node = new ServedNode(
            pods.Views, watches.Meter, pods.Figures.Probes, pods.FormerLogs,
            new ImageEndpoints(basis.Runtime, images.Shared, images.Versions, images.Peers, watches.Pressure),
            new VolumeEndpoints(pods.Volumes.Folders, pods.Volumes.Holders, pods.Standby, images.Peers.Channel, options),
            new SuccessorEndpoint(options, () => pods.Loop.Session.Current.HasSession),
            MeasureStorage, IsReady);
        try
        {
            return await DroneServer.StartAsync(options, basis.Runtime, basis.Link, node, cancellation);
        }
        catch (IOException failure)
        {
            throw new DroneStartException($"the drone cannot listen on {options.Listen}: {failure.Message}", failure);
        }
    }

    private Node DescribeNode(string problem)
    {
        Node described = _pods.Description.Describe(_server.Port, _watches.Health.Current, problem);
        return described with { Status = _pods.Plugins.AddTo(described.Status) };
    }

    private static FileStream Lock(string directory)
    {
        try
        {
            Directory.CreateDirectory(directory);
            // The directory contains secrets.
            File.SetUnixFileMode(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            return new FileStream(Path.Combine(directory, "drone.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException failure) when (failure.HResult == WouldBlock)
        {
            throw new DroneStartException($"another drone uses {directory}; each drone needs its own data directory", failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DroneStartException($"{directory} cannot be written; check its disk and its owner: {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Distinguishes this drone from another with the same name. A cloned disk runs on another
    /// boot, and a second directory has another identity.
    /// </summary>
    private static string IdentityOf(string directory)
    {
        string path = Path.Combine(directory, "identity");
        if (!File.Exists(path)) WholeFiles.Write(path, Guid.NewGuid().ToString("n"), WholeFiles.Public);
        return SystemFile.ReadText(path).Trim();
    }

    private static DroneJournal OpenJournal(DroneOptions options, string machineBoot)
    {
        try
        {
            return DroneJournal.Open(Path.Combine(options.DataDirectory, "journal"), machineBoot, options.Log);
        }
        catch (InvalidDataException failure)
        {
            throw new DroneStartException(
                $"{failure.Message}. To start over, stop this node's pods and remove {Path.Combine(options.DataDirectory, "journal")}",
                failure);
        }
    }
}
