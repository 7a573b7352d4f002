using System.Net;
using System.Security.Cryptography;
using Hive.Api.Limits;
using Hive.Api;
using Hive.Api.Auditing;
using Hive.Api.History;
using Hive.Backups;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Control;
using Hive.Control.Controllers;
using Hive.Control.Shell;
using Hive.Features;
using Hive.Features.Upgrades;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// What a queen runs on top of its store: the Kubernetes API server, and the control plane, which
/// works while the queen leads.
/// </summary>
/// <param name="tls">The queen's own certificate and trust.</param>
/// <exception cref="UsageException">The keys for Secrets or the audit policy cannot be read.</exception>
internal sealed class KubernetesHost(
    ClusterFile cluster, QueenEntry self, string dataFolder, CertificateFolder certificates, TlsIdentity tls, ILoggerFactory loggers)
    : IAsyncDisposable
{
    /// <summary>Time-out for requests of the control plane to its own API server.</summary>
    private static readonly TimeSpan OwnApiTimeout = TimeSpan.FromSeconds(10);

    private readonly StorageCodec _storage = LoadKeys(certificates);
    private readonly AuditPolicy _policy = cluster.AuditPolicyFile is { } file ? LoadPolicy(file) : AuditPolicy.Default;
    private readonly string _alertFile = Path.Combine(dataFolder, "alerts.json");
    private readonly string _upgradeFolder = Path.Combine(dataFolder, "upgrade");
    private readonly bool _isInstalled = InstalledPaths.Contains(dataFolder);
    private readonly UpgradeSeal _upgradeSeal = new(LoadAccountsKey(certificates), cluster.Id);
    private ControlLoop? _control;
    private HttpClient? _ownApi;

    /// <summary>The figures of the control plane.</summary>
    public ControlReporter Reporter { get; } = new(loggers.CreateLogger("control"));

    /// <summary>Makes the backups to the repository, and has their figures.</summary>
    public BackupKeeper Backups => field ??= new BackupKeeper(
        cluster, self, _storage, OwnCredentials, loggers.CreateLogger("backup"));

    /// <summary>It must follow the store from its start until its end, so the owner of this host disposes it.</summary>
    public TimelineKeeper Timeline { get; } =
        new(Path.Combine(dataFolder, TimelineKeeper.FolderName), cluster.Name, loggers.CreateLogger("timeline"));

    /// <summary>Null before the start.</summary>
    public ApiServer? Server { get; private set; }

    private ClientCredentials OwnCredentials => new(certificates.LoadAuthority(), tls.Own);

    /// <summary>The level is also held while this machine may still go back, as after an upgrade was abandoned during its trial.</summary>
    public FormatLevel? HeldLevel(StoreSnapshot at)
    {
        if (_upgradeSeal.Read(at) is { } upgrade && upgrade.IsUnfinished()) return (FormatLevel)upgrade.Level;
        return _isInstalled && File.Exists(InstalledPaths.UpgradeState) ? FormatLevel.First : null;
    }

    /// <summary>Starts the API server and the control plane.</summary>
    /// <param name="shared">The address that the leader holds. Null for none.</param>
    /// <returns>The loops that must run beside them until the stop.</returns>
    /// <exception cref="UsageException">The port is in use.</exception>
    public async Task<BackgroundLoop[]> StartAsync(
        StoreHost store, IPEndPoint listen, SharedAddress? shared, AuditFile? audit, IReadOnlyList<IMetricsSource> figures,
        CancellationToken cancellation)
    {
        QueenServer queen = store.Queen;
        queen.Store.ReportedKeys = ObjectKey.MayBe;
        Timeline.Start(queen, _storage);
        DecodedObjects objects = MemoryBudget.OfProcess().NewDecodedObjects();
        ApiServerOptions options = OptionsOf(new CurrentCluster(cluster, queen), listen, store.Descriptors) with
        {
            Objects = objects,
            MetricsSources = [.. figures, store.Loops],
            Loops = store.Loops,
            Features = new StandardFeatures(FeaturesOf(queen)),
            Audit = audit,
            Timeline = Timeline,
        };
        try
        {
            Server = await ApiServer.StartAsync(queen, options, cancellation);
        }
        catch (IOException refused)
        {
            throw new UsageException($"{self.Name} cannot listen: {refused.Message}");
        }
        queen.ApiOpened();
        _ownApi = new HttpClient(ClientHandlers.Create(OwnCredentials))
        {
            BaseAddress = new Uri($"https://{self.Api}"),
            Timeout = OwnApiTimeout,
        };
        _control = new ControlLoop(new QueenControlHost(queen, Server, _ownApi), Controllers(), ControlLimits.Default, Reporter, objects);
        _control.Start();
        ILogger log = loggers.CreateLogger("queen");
        var keys = new EncryptionKeyCheck(queen, _storage, ClusterCertificates.KeyFileOf(certificates), store.Failure);
        var gaps = new GapFiller(Timeline, queen, _storage, _ownApi, () => OtherQueens(queen), TimeProvider.System);
        return
        [
            new("controllers", run => WatchAsync(_control, run)) { EndsProcess = true },
            new("api-announcement", new QueenAnnouncement(queen, self, certificates, log).RunAsync),
            new("authority-exchange", new AuthorityExchange(queen, cluster).RunAsync),
            new("encryption-keys", keys.RunAsync),
            new("api-address", new ApiAddressKeeper(queen, shared, log).RunAsync),
            new CertificateNameKeeper(queen, cluster, self.Name, tls.Own, log).Loop,
            new("timeline-gaps", gaps.RunAsync) { Deadline = TimeSpan.FromHours(1) },
            new("backup-watch", run => Backups.WatchAsync(queen, run)) { Deadline = TimeSpan.FromMinutes(30) },
            new("backups", run => Backups.RunAsync(queen, run)) { Deadline = TimeSpan.FromMinutes(10) },
        ];
    }

    /// <summary>Stops the control plane. <see cref="Server"/> goes on until the store has handed over its leadership.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_control is not null) await _control.DisposeAsync();
        _ownApi?.Dispose();
    }

    internal static AuditPolicy LoadPolicy(string file)
    {
        try
        {
            return AuditPolicy.Parse(UserFile.Read(file), out string problem)
                ?? throw new UsageException($"the audit policy {file} cannot be used: {problem}");
        }
        catch (UserFileException unreadable)
        {
            throw new UsageException($"the audit policy {file} cannot be read: {unreadable.Reason}");
        }
    }

    /// <summary>The control plane has its own thread. This shows an exception or a hang of that thread to the supervisor.</summary>
    private static async Task WatchAsync(ControlLoop control, LoopRun run)
    {
        while (!control.Completion.IsCompleted)
        {
            Task pause = Task.Delay(Beat.UntilNext(LoopLimits.CheckEvery, TimeProvider.System), run.Cancellation);
            await run.IdleAsync(Task.WhenAny(control.Completion, pause));
            await control.PingAsync().WaitAsync(run.Cancellation);
        }
        await control.Completion;
    }

    private static ECDsa LoadAccountsKey(CertificateFolder certificates)
    {
        ECDsa accounts = ECDsa.Create();
        accounts.ImportFromPem(SystemFile.ReadText(certificates.KeyFile(ClusterCertificates.ServiceAccounts)));
        return accounts;
    }

    private static StorageCodec LoadKeys(CertificateFolder certificates)
    {
        try
        {
            return new StorageCodec(ClusterCertificates.KeyFileOf(certificates).Load(), new RecentParts());
        }
        catch (Exception damaged) when (damaged is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"the keys that encrypt Secrets cannot be read: {damaged.Message}");
        }
    }

    private string[] OtherQueens(IQueen queen) =>
        [.. new CurrentCluster(cluster, queen).Read().Cluster.Queens.Where(other => other.Id != self.Id)
            .Select(other => $"https://{other.Api}")];

    private ControllerCatalog Controllers() =>
        StandardControllers.Create(ControlLimits.Default, cluster.ServiceRanges, cluster.LoadBalancers, cluster.PodRanges, _storage,
            MachineUseOf(cluster));

    private static MachineUse MachineUseOf(ClusterFile cluster)
    {
        IEnumerable<string> listens = cluster.Queens.SelectMany(queen => queen.Listens).Concat(cluster.Drones.Select(one => one.Listen));
        return new MachineUse([.. listens.Select(address => IPEndPoint.TryParse(address, out IPEndPoint? at) ? at.Port : 0)],
            IPEndPoint.TryParse(cluster.ApiAddress ?? "", out IPEndPoint? shared) ? [$"{shared.Address}"] : []);
    }

    private ApiServerOptions OptionsOf(CurrentCluster current, IPEndPoint listen, DescriptorBudget descriptors)
    {
        ApiLimits limits = MemoryBudget.OfProcess().Fit(new ApiLimits());
        var signer = new ClusterSigner(cluster, certificates, TimeProvider.System);
        return new ApiServerOptions
        {
            Listen = listen,
            SharedListen = cluster.ApiAddress is { } shared ? IPEndPoint.Parse(shared) : null,
            Tls = tls,
            Signer = signer,
            GrantQueen = () => signer.GrantQueen(current.Read().Cluster),
            ServiceAccountKey = LoadAccountsKey(certificates),
            QueenUrls = () => [.. current.Read().Cluster.Queens.Select(queen => "https://" + queen.Api)],
            ClusterFile = () => (current.Read().Cluster with { Data = ".", Drones = [], AuditPolicy = null }).ToJson(),
            ServiceRanges = cluster.ServiceRanges,
            Limits = limits with { Connections = Math.Min(limits.Connections, descriptors.Api) },
            Rehearsals = new Rehearsals(Controllers),
            Storage = _storage,
            AuditPolicy = _policy,
            KeyFile = ClusterCertificates.KeyFileOf(certificates),
            Log = loggers,
        };
    }

    private FeatureOptions FeaturesOf(IQueen queen) => new()
    {
        Backups = () => BackupKeeper.FactsOf(queen),
        OpenSite = new LeaderSites(queen, new Uri($"https://{self.Api}"), OwnCredentials, Backups).Open,
        UpgradeFolder = _upgradeFolder,
        UpgradeWanted = () =>
        {
            if (_isInstalled) UpgradeCall.Ring(loggers.CreateLogger("queen"));
        },
        ClusterName = cluster.Name,
        AlertFile = _alertFile,
        IngressHttpPort = cluster.Ingress.Http,
    };
}
