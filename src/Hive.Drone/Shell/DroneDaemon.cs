using System.Net;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Serving;
using Hive.Drone.Session;
using Hive.Drone.Variables;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>A drone cannot start. The message explains why, and what to do.</summary>
public sealed class DroneStartException(string message, Exception? inner = null) : Exception(message, inner);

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

    private readonly IContainerRuntime _runtime;
    private readonly IQueenLink _link;
    private readonly ProbeRunner _probes;
    private readonly DroneJournal _journal;
    private readonly DroneServer _server;
    private readonly DroneLoop _loop;
    private readonly FileStream _lock;
    private readonly DroneOptions _options;
    private readonly NodeKeeper _keeper;
    private readonly LoopGroup _loops;
    private readonly StandbyVolumes _standby;
    private readonly PressureWatch _pressure;

    private DroneDaemon(
        DroneOptions options, IContainerRuntime runtime, IQueenLink link, ProbeRunner probes, DroneJournal journal,
        DroneServer server, DroneLoop loop,
        EventSender events, NodeKeeper keeper, UsageMeter meter, HealthWatch health, LogLinker logs, DevicePlugins plugins,
        CsiVolumes csi, ClaimFolders claims, RuntimeTrial trial, PressureWatch pressure, RecordedImages images, FormerLogs former,
        VolumeSizes sizes, DeviceKeeper devices, FileStream @lock)
    {
        (_runtime, _link, _probes, _journal, _server, _loop, _lock, _options) =
            (runtime, link, probes, journal, server, loop, @lock, options);
        server.Pods = () => loop.View;
        server.Figures = () => meter.Figures;
        _keeper = keeper;
        _pressure = pressure;
        _standby = claims.Standby!;
        server.IsReady = () => loop.Session.Current.IsEstablished && loop.RuntimeWell
            && string.IsNullOrEmpty(options.Network?.Problem) && trial.Problem.Length == 0;
        _loops = options.Loops.Start(
        [
            new("pods", loop.RunAsync) { EndsProcess = true },
            loop.Pending.Watch,
            new("node-status", keeper.RunAsync),
            new("runtime-trial", run => trial.RunAsync(runtime, loop, run)) { Deadline = TimeSpan.FromMinutes(10) },
            new("usage-meter", meter.RunAsync),
            new("node-pressure", pressure.RunAsync) { Deadline = TimeSpan.FromMinutes(10) },
            new("node-health", health.RunAsync),
            new("log-links", logs.RunAsync),
            BackgroundLoop.Every("log-sweep", FormerLogs.SweepEvery, run => Task.Run(former.Sweep, run.Cancellation)),
            new("device-plugins", plugins.RunAsync) { EndsProcess = true },
            new("device-health", new DeviceHealthWatch(plugins, devices, loop).RunAsync),
            .. csi.Loops,
            new("volume-sweep", run => claims.SweepAsync(options.Log).WaitAsync(run.Cancellation)) { Deadline = TimeSpan.FromHours(1) },
            images.Sweep,
            sizes.Loop,
            _standby.Loop,
            new("pod-events", events.RunAsync),
        ]);
    }

    /// <summary>Number of the drone's own port.</summary>
    public int Port => _server.Port;

    /// <summary>Name of the runtime.</summary>
    public string RuntimeName => _runtime.Name;

    /// <summary>True if the drone has a session, is registered, and its runtime answers.</summary>
    public bool IsReady => _server.IsReady();

    /// <summary>Adds the drone's own observations. Returns null without a session, because another machine may have the name.</summary>
    public NodeSight? Complete(NodeSight sight) =>
        _loop.Session.Current.IsGranted ? sight with { Manifests = _loop.ManifestProblems } : null;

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
        var shared = new SharedImages(Path.Combine(options.DataDirectory, "shared-images"));
        var peers = new ImagePeers(runtime, shared, link, options);
        string pushedFolder = Path.Combine(options.DataDirectory, "pushed");
        var versions = new PushedVersions(pushedFolder, runtime, shared, options.Clock);
        var recorded = new RecordedImages(versions, peers, link, options);
        var description = new NodeDescription(options, runtime, shared);
        NodeRoom room = description.Room();
        var facts = new NodeFacts(options.NodeName, description.HostAddress, runtime.Name)
        {
            Room = room,
            AllowedSysctls = options.AllowedSysctls,
        };
        var deadline = new DeadlineFile(Path.Combine(options.DataDirectory, "deadline"), machineBoot, options.Log);
        var node = new DroneNode(facts, journal.State, deadline.Read(),
            new DroneNow(HostClock.Now(), new WallTime(DateTime.UtcNow.Ticks)));
        PodFacts Facts() => new("", description.HostAddress, options.NodeName, room.MilliCpu, room.Memory, room.Storage);
        var sources = new ObjectSources(link, Facts, options.KnownServices);
        var pulled = new PulledImages(Path.Combine(options.DataDirectory, "images"), runtime);
        var privateImages = PrivateImages.Attach(Path.Combine(options.DataDirectory, "private-images"), runtime, pulled);
        var events = new EventSender(link, options.NodeName, options.Clock);
        var images = new ImageFetcher(
            runtime, sources, pulled, privateImages, recorded, peers, new PullEvents(runtime.PullProgressOf, events.Send, options.Clock));
        var imageVolumes = new ImageVolumes(runtime, images, events.Send);
        ThawGuard.Recover(ClaimSnapshots.FreezeRecordsIn(options.DataDirectory));
        var csi = new CsiVolumes(link, options);
        var volumes = new VolumeKeeper(options.DataDirectory, sources, link, csi, options.Clock, room.Memory, imageVolumes);
        var mounts = new ContainerMounts(volumes, new SubPathMounts(volumes, runtime.SharesFiles), options.ClusterDns, options.Settings);
        var specs = new ContainerSpecs(
            runtime, mounts, sources, new RuntimeHandlers(link), deadline.Path, Path.Combine(options.DataDirectory, "seccomp"),
            description.MemoryBytes, options.Settings);
        var probes = new ProbeRunner(runtime, volumes.Folders.Snapshots.Pauses, mounts.KeptObjectsOf);
        var sandboxes = new PodSandboxes(runtime, options.Network);
        var figures = new RuntimeFigures();
        var plugins = new DevicePlugins(options);
        var devices = new DeviceKeeper(plugins, volumes.PodDirectory);
        var former = new FormerLogs(runtime, options);
        var carrier = new OrderCarrier(
            runtime, sandboxes, volumes, specs, images, probes, devices, figures, description.HostAddress, former);
        var identity = new MachineIdentity(bootId, description.HostAddress.Primary, MachineAddress.HardwareOf(MachineAddress.Of(options)));
        var machine = new LocalMachine(identity, journal, deadline, runtime, sandboxes, carrier, figures, options);
        var loop = new DroneLoop(node, machine, link, events.Send, options);
        sandboxes.Pods = () => loop.View;
        former.Pods = () => loop.View;
        devices.Pods = () => loop.View;
        versions.Pods = () => loop.View;
        pulled.Pods = () => loop.View;
        volumes.Holders.Pods = () => loop.View;
        var standby = StandbyVolumes.Attach(volumes, loop, peers.Channel, link, options);
        var paths = new KnownPaths(runtime);
        var meter = new UsageMeter(loop, options.Clock);
        var census = new DiskCensus(volumes, paths, meter, pushedFolder);
        var spare = new SpareFiles(loop, pulled, recorded, census, runtime, options.Clock);
        var pressure = new PressureWatch(loop, meter, volumes, spare, census, paths, runtime, options);
        versions.MakeRoomAsync = pressure.MakeRoomAsync;
        var health = new HealthWatch(loop, pressure, journal, sandboxes.Failures, options);
        var sizes = new VolumeSizes(volumes.Folders, options.Clock);
        options = options with
        {
            MetricsSources = [.. options.MetricsSources, options.Loops, figures, pressure, new VolumeFigures(() => loop.View, volumes)],
        };
        options = options with { MetricsSources = [.. options.MetricsSources, sizes] };
        DroneServer server;
        try
        {
            server = await DroneServer.StartAsync(options, runtime, link, new ImageEndpoints(runtime, shared, versions, peers),
                new VolumeEndpoints(volumes.Folders, volumes.Holders, standby, peers.Channel, options), cancellation);
        }
        catch (IOException failure)
        {
            throw new DroneStartException($"the drone cannot listen on {options.Listen}: {failure.Message}", failure);
        }
        Node Describe(string problem)
        {
            Node described = description.Describe(server.Port, health.Current, problem);
            return described with { Status = plugins.AddTo(described.Status) };
        }

        var keeper = new NodeKeeper(link, Describe, loop, options) { TrialProblem = () => trial.Problem };
        shared.Changed += keeper.PostAgain;
        plugins.Changed += keeper.PostAgain;
        server.FormerLogs = former;
        server.Probes = figures.Probes;
        return new DroneDaemon(options, runtime, link, probes, journal, server, loop, events, keeper, meter, health,
            new LogLinker(loop, figures, paths, options), plugins, csi, volumes.Folders, trial, pressure, recorded, former, sizes,
            devices, own);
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
        var departure = new NodeDeparture(_loop, _keeper, _link, _options);
        if (isShutdown) await _standby.HandOverAsync(departure.ShutDownAsync());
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
        _probes.Dispose();
        _pressure.Dispose();
        _journal.Dispose();
        await _lock.DisposeAsync();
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
