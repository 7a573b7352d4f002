using System.Net;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Network;
using Hive.Network.Keepers;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Hosting;

/// <summary>A complete drone: the agent that runs pods, and the node's network.</summary>
internal sealed class DroneHost : IAsyncDisposable
{
    private readonly ILogger _log;
    private readonly DroneDaemon _drone;
    private readonly NodeNetwork _network;
    private readonly bool _removeAtExit;
    private readonly KubernetesClient _client;
    private readonly LoopGroup _loops;

    private DroneHost(ILogger log, DroneDaemon drone, NodeNetwork network, KubernetesClient client, LoopGroup loops, bool removeAtExit)
    {
        _log = log;
        _drone = drone;
        _network = network;
        _removeAtExit = removeAtExit;
        _client = client;
        _loops = loops;
    }

    /// <summary>Completes with the reason if this drone cannot continue.</summary>
    public Task<Exception> Failure => _drone.Failure;

    /// <summary>
    /// Starts agent and network. Does not wait for the queens: existing pods continue to run
    /// without them.
    /// </summary>
    /// <param name="loops">Default: a supervisor that writes to the log.</param>
    /// <exception cref="UsageException">The certificate is missing, the port is in use, or the
    /// runtime is not available.</exception>
    public static async Task<DroneHost> StartAsync(
        ClusterFile cluster, DroneEntry self, string dataFolder, bool removePodsAtExit, ILoggerFactory loggers,
        Action<string> printTask, CancellationToken cancellation, LoopSupervisor? loops = null)
    {
        await MemberCertificate.PrepareAsync(cluster, self, loggers.CreateLogger("drone"), cancellation);
        var queens = new KnownQueens(cluster, dataFolder, loggers.CreateLogger("drone"));
        var news = new RenewalNews(TimeProvider.System);
        var settings = new KnownSettings(dataFolder, news, TimeProvider.System, loggers.CreateLogger("drone"));
        DroneOptions options = OptionsOf(cluster, self, dataFolder, loggers.CreateLogger("drone")) with
        {
            PrintTask = printTask,
            RemovePodsAtExit = removePodsAtExit,
            Queens = queens.Addresses,
            LearnQueens = queens.Learn,
            History = new HistoryFile(dataFolder, loggers.CreateLogger("drone")).Open(),
            Settings = () => settings.Current,
            Loops = loops ?? LoopLog.NewSupervisor(loggers.CreateLogger("drone")),
        };
        await ListenAddresses.WaitUntilFreeAsync(self.Name, [self.Listen], ListenAddresses.Timeout, cancellation);
        // Agent and network share one connection.
        KubernetesClient client = HistoryHandler.CreateClient(options, first: Random.Shared.Next(options.Queens.Known.Count));
        NodeNetwork? network = null;
        try
        {
            network = await NodeNetwork.StartAsync(client, NetworkOf(cluster, options, loggers.CreateLogger("network")) with
            {
                QueensSeen = queens.Learn,
                AreSettingsHeard = () => settings.IsHeard,
                AreSettingsRefused = () => settings.IsRefused,
                Standing = NameStanding.Asking,
            }, cancellation);
            var link = new HttpQueenLink(client, options.Clock, ownsClient: false) { Renewed = news.Hear, History = options.History };
            DroneDaemon drone = await DroneDaemon.StartAsync(options with
            {
                Network = network.Pods,
                ClusterDns = network.FindClusterDns,
                Obstacle = network.Obstacle,
                SessionChanged = network.SessionChanged,
                KnownAddress = network.KnownAddress,
                KnownServices = network.ServicesOf
            }, link, cancellation);
            var renewal = new CertificateRenewal(options.Certificate,
                new DroneCertificate(ClusterCertificates.FolderOf(cluster), self.Name, client), TimeProvider.System,
                options.Log.CertificateNotRenewed);
            var sights = new SightSender(client.Pool, self.Name, () => drone.Complete(network.Sight), options.Clock);
            BackgroundLoop upgrades = UpgradeCall.Loop(news, client, self.Name, () => UpgradeCall.Ring(options.Log));
            LoopGroup started = options.Loops.Start(
            [
                new("certificate-renewal", renewal.RunAsync),
                new("settings", run => settings.FollowAsync(client, network.SettingsChanged, run)),
                new("queen-callbacks", new QueenCallbacks(options, network.IsBehindNat).RunAsync),
                SpareConnection.Loop(client.Pool),
                new("route-reports", sights.RunAsync),
                new("idle-memory", IdleCollector.RunAsync),
                .. IsInstalled(dataFolder) ? [upgrades] : Array.Empty<BackgroundLoop>(),
            ]);
            return new DroneHost(options.Log, drone, network, client, started, removePodsAtExit);
        }
        catch (Exception refused)
        {
            if (network is not null) await network.DisposeAsync();
            client.Dispose();
            if (refused is DroneStartException) throw new UsageException($"{self.Name} cannot start: {refused.Message}");
            throw;
        }
    }

    /// <summary>Removes everything that a stopped drone has left running.</summary>
    /// <exception cref="UsageException">The drone is running, or its runtime does not answer.</exception>
    public static async Task RemovePodsAsync(ClusterFile cluster, DroneEntry self, string dataFolder, CancellationToken cancellation)
    {
        try
        {
            DroneOptions options = OptionsOf(cluster, self, dataFolder, NullLogger.Instance);
            await DroneDaemon.RemovePodsAsync(options, cancellation);
            await NodeNetwork.RemoveLeftoversAsync(NetworkOf(cluster, options, NullLogger.Instance), cancellation);
        }
        catch (DroneStartException refused)
        {
            throw new UsageException($"the pods of {self.Name} cannot be removed: {refused.Message}");
        }
    }

    /// <inheritdoc cref="NodeNetwork.EndTunnel"/>
    public static void EndTunnel(ClusterFile cluster, DroneEntry self, string dataFolder) =>
        NodeNetwork.EndTunnel(NetworkOf(cluster, OptionsOf(cluster, self, dataFolder, NullLogger.Instance), NullLogger.Instance));

    /// <summary>Stops the network last, because pods may need it while they stop.</summary>
    public async ValueTask DisposeAsync()
    {
        await _network.HandOverAsync();
        await _loops.DisposeAsync();
        await _drone.DisposeAsync();
        if (_removeAtExit) await _network.RemoveAsync();
        await _network.DisposeAsync();
        _client.Dispose();
        _log.Stopped();
    }

    private static NodeNetworkOptions NetworkOf(ClusterFile cluster, DroneOptions options, ILogger log) => new()
    {
        Node = options.NodeName,
        Cluster = new ClusterIdentityFile(options.DataDirectory, options.Authority).Read(),
        Address = MachineAddress.Of(options),
        ServiceRanges = cluster.ServiceRanges,
        DataDirectory = options.DataDirectory,
        PodRanges = [.. cluster.PodRanges.All],
        Queens = () => options.Queens.Known,
        DronePort = options.Listen.Port,
        MemberPorts = [options.Listen.Port, .. cluster.Queens.SelectMany(queen => queen.Listens).Select(at => IPEndPoint.Parse(at).Port)],
        MemberAddresses = [.. cluster.Queens.SelectMany(queen => queen.Listens).Append(cluster.ApiAddress ?? "")
            .Select(at => IPEndPoint.TryParse(at, out IPEndPoint? parsed) ? parsed.Address : null).OfType<IPAddress>()],
        Ingress = cluster.Ingress,
        Settings = options.Settings,
        Loops = options.Loops,
        Log = log,
    };

    private static DroneOptions OptionsOf(ClusterFile cluster, DroneEntry self, string dataFolder, ILogger log)
    {
        CertificateFolder certificates = ClusterCertificates.FolderOf(cluster);
        MemberCertificate.Check(certificates, self);
        return new DroneOptions
        {
            NodeName = self.Name,
            Queens = new QueenAddresses(cluster.Queens.Select(q => new Uri("https://" + q.Api))),
            Certificate = certificates.Load(self.Name),
            Authority = certificates.LoadAuthority(),
            Listen = IPEndPoint.Parse(self.Listen),
            DataDirectory = dataFolder,
            Runtime = RuntimeNames.Find(self.Runtime) ?? RuntimeChoice.Auto,
            DockerSocket = self.Socket ?? RuntimeCatalog.DockerSocket,
            ContainerdSocket = self.Socket ?? RuntimeCatalog.ContainerdSocket,
            IsDualStack = cluster.PodRanges.IsDualStack,
            Labels = StringMap.FromPairs(self.Labels),
            Taints = [.. (self.Taints ?? []).Select(WrittenTaint.Read).OfType<Taint>()],
            VarFolder = self.VarFolder ?? (IsInstalled(dataFolder) ? "/var" : null),
            AllowedSysctls = self.AllowedSysctls ?? [],
            Log = log,
            MetricsSources = [new ProcessFigures(), new MemberFigures([dataFolder, Path.Combine(dataFolder, "claims")])],
        };
    }

    /// <summary>A drone that was only started for a trial leaves the machine's folders alone.</summary>
    private static bool IsInstalled(string dataFolder) =>
        Environment.IsPrivilegedProcess && InstalledPaths.Contains(dataFolder);
}
