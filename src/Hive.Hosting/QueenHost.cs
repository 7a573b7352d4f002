using System.Collections.Immutable;
using System.Net;
using Hive.Backups;
using Hive.Configuration;
using Hive.Etcd;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// A queen of a cluster file: the store (<see cref="StoreHost"/>), Kubernetes on top of it
/// (<see cref="KubernetesHost"/>) unless the cluster is only a store, and the care for its certificates.
/// The parts start in this order and stop in reverse.
/// </summary>
internal sealed class QueenHost : IAsyncDisposable
{
    private readonly StoreHost _store;
    private readonly KubernetesHost? _kubernetes;
    private readonly ILogger _log;
    private AuditFile? _audit;
    private LoopGroup? _loops;

    private QueenHost(StoreHost store, KubernetesHost? kubernetes, ILogger log) =>
        (_store, _kubernetes, _log) = (store, kubernetes, log);

    /// <summary>Completes with the reason if this queen cannot continue.</summary>
    public Task<Exception> Failure => field ??= Task.WhenAny(_store.Failure.Task, _store.Loops.Failure).Unwrap();

    /// <summary>
    /// Opens the state in <paramref name="dataFolder"/> and starts to serve. Returns when the ports
    /// are open, even if there is no leader yet.
    /// </summary>
    /// <param name="listenOn">Where both APIs accept TLS. Default: the addresses that the queen announces.</param>
    /// <param name="loops">Default: a supervisor that writes to the log.</param>
    /// <exception cref="UsageException">A certificate is missing, or a port is in use.</exception>
    /// <exception cref="QueenStartException">The state on disk cannot be opened. The message
    /// explains why.</exception>
    public static async Task<QueenHost> StartAsync(
        ClusterFile cluster, QueenEntry self, string dataFolder, ILoggerFactory loggers, CancellationToken cancellation,
        IPAddress? listenOn = null, LoopSupervisor? loops = null)
    {
        ILogger log = loggers.CreateLogger("queen");
        CertificateFolder certificates = await MemberCertificate.PrepareAsync(cluster, self, log, cancellation);
        var tls = new TlsIdentity(certificates.Load(self.Name), new CertificateTrust(certificates.LoadAuthority()));
        KubernetesHost? kubernetes = cluster.StoreOnly ? null : new KubernetesHost(cluster, self, dataFolder, certificates, tls, loggers);
        var host = new QueenHost(new StoreHost(dataFolder, log, loops ?? LoopLog.NewSupervisor(log)), kubernetes, log);
        try
        {
            await host.OpenAsync(cluster, self, dataFolder, tls, loggers, listenOn, cancellation);
            return host;
        }
        catch
        {
            await host.CloseAsync();
            throw;
        }
    }

    /// <inheritdoc cref="StoreHost.CatchUpAsync"/>
    public Task CatchUpAsync(TimeSpan timeout, CancellationToken cancellation) => _store.CatchUpAsync(timeout, cancellation);

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        _log.Stopped();
    }

    private async Task OpenAsync(
        ClusterFile cluster, QueenEntry self, string dataFolder, TlsIdentity tls, ILoggerFactory loggers, IPAddress? listenOn,
        CancellationToken cancellation)
    {
        IPEndPoint Bound(string announced) => new(listenOn ?? IPEndPoint.Parse(announced).Address, IPEndPoint.Parse(announced).Port);
        await ListenAddresses.WaitUntilFreeAsync(self.Name, self.Listens, ListenAddresses.Timeout, cancellation);
        SharedAddress? shared = ApiAddressKeeper.Open(cluster, self);
        if (cluster.Audit || cluster.AuditPolicy is not null) _audit = new AuditFile(Path.Combine(cluster.DataFolder, "audit", self.Name));
        var snapshots = new SnapshotKeeper(
            SnapshotFolder.Of(cluster, self), InstalledPaths.Contains(dataFolder), loggers.CreateLogger("backup"));
        var member = new MemberFigures([dataFolder], tls.Own);
        IMetricsSource[] figures = _kubernetes is null
            ? [new ProcessFigures(), member, snapshots]
            : [_kubernetes.Reporter, new ProcessFigures(), member, snapshots, _kubernetes.Backups, _kubernetes.Timeline];
        var etcd = new EtcdServerOptions
        {
            Listen = [new EtcdEndpoint(Bound(self.Etcd), Tls: true),
                .. self.EtcdPlain is { } plain ? [new EtcdEndpoint(IPEndPoint.Parse(plain), Tls: false)] : Array.Empty<EtcdEndpoint>()],
            ServerCertificate = tls.Own,
            ClientTrust = tls.Trust,
            AcceptsPasswords = cluster.EtcdPasswords,
            Audit = _audit,
            MetricsSources = figures,
            Loggers = loggers,
        };
        QueenOptions queen = MemoryBudget.OfProcess().Fit(OptionsOf(cluster, self, dataFolder, tls), cluster.StoreQuotaBytes);
        await _store.StartAsync(_kubernetes is null ? queen with { Decoded = null } : queen, etcd, cancellation);
        CertificateFolder certificates = ClusterCertificates.FolderOf(cluster);
        var renewal = new CertificateRenewal(
            tls.Own, new QueenCertificate(cluster, self.Name, TimeProvider.System), TimeProvider.System, _log.CertificateNotRenewed);
        _loops = _store.Loops.Start(
        [
            .. _kubernetes is null ? [] : await _kubernetes.StartAsync(_store, Bound(self.Home), shared, _audit, figures, cancellation),
            new("warm-up", new WarmUp(_store.Queen, self, tls.Own, certificates.LoadAuthority(), _log).RunAsync),
            new("certificate-renewal", renewal.RunAsync),
            new("client-files", new ClientFiles(new CurrentCluster(cluster, _store.Queen), self, certificates, _log).RunAsync),
            new("snapshots", run => snapshots.RunAsync(_store.Queen, run)) { Deadline = TimeSpan.FromHours(1) },
            new("idle-memory", IdleCollector.RunAsync),
        ]);
    }

    private async Task CloseAsync()
    {
        if (_loops is not null) await _loops.DisposeAsync();
        if (_kubernetes is not null) await _kubernetes.DisposeAsync();
        await _store.StopAsync(_kubernetes?.Server);
        if (_kubernetes is not null) await _kubernetes.Timeline.DisposeAsync();
        _audit?.Dispose();
        await _store.DisposeAsync();
    }

    private QueenOptions OptionsOf(ClusterFile cluster, QueenEntry self, string dataFolder, TlsIdentity tls) => new()
    {
        Disk = new LinuxDisk(dataFolder),
        Mark = QueenMark.PlaceOf(cluster, self, line => _log.LogWarning("{Line}", line)),
        Cluster = cluster.Id,
        Family = (cluster with { RestoredAs = null }).Id,
        Self = self.Id,
        Name = self.Name,
        Limits = cluster.Limits,
        ClientUrls = ["https://" + self.Etcd],
        // Without a port, publish no peer address. This also removes one that an older version has published.
        PeerUrls = self.HasPeerPort ? default : [],
        PeerAddresses = cluster.Queens.Where(queen => queen.HasPeerPort).ToImmutableDictionary(queen => queen.Id, queen => queen.Peer),
        InitialMembers = self.Joins
            ? []
            : [.. cluster.Founders.Select(entry => entry.ToMember())],
        // A queen without a port (`hive dev`) is always the only member.
        PeerListen = self.HasPeerPort ? IPEndPoint.Parse(self.Peer) : null,
        Tls = tls,
        Tap = _kubernetes?.Timeline.Tap,
        HeldLevel = at => _kubernetes?.HeldLevel(at),
        AwaitsApi = _kubernetes is not null,
        ReadsByLease = cluster.ReadsByLease,
    };
}
