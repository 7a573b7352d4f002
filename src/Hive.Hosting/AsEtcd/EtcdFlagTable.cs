using static Hive.Hosting.AsEtcd.FlagUse;

namespace Hive.Hosting.AsEtcd;

/// <summary>All flags of etcd 3.5 and 3.6. The parser and the reference page follow this table.</summary>
internal static class EtcdFlagTable
{
    private const string Experimental = "experimental-";

    public const string WatchProgress = "experimental-watch-progress-notify-interval";

    /// <summary>Flags that etcd 3.6 takes with and without the prefix <c>experimental-</c>.</summary>
    private static readonly string[] Renamed =
    [
        "bootstrap-defrag-threshold-megabytes", "compact-hash-check-time", "compaction-batch-limit", "compaction-sleep-interval",
        "corrupt-check-time", "distributed-tracing-address", "distributed-tracing-instance-id", "distributed-tracing-sampling-rate",
        "distributed-tracing-service-name", "downgrade-check-time", "enable-distributed-tracing", "memory-mlock",
        "peer-skip-client-san-verification", "snapshot-catchup-entries", "warning-apply-duration", "warning-unary-request-duration",
        "watch-progress-notify-interval",
    ];

    /// <summary>Each entry has the form <c>name=default</c>, or <c>name</c> if the default is empty.</summary>
    public static IReadOnlyList<EtcdFlag> All { get; } =
    [
        .. Of(Honoured, "", "name=default", "config-file", "version=false", "initial-cluster", "initial-cluster-state=new",
            "initial-cluster-token=etcd-cluster", "advertise-client-urls", "auth-token-ttl=300", "log-level=info", WatchProgress),
        .. Of(Honoured, "Hive's files are in its subfolder `hive`", "data-dir"),
        .. Of(Honoured, "`http` and `https`, no Unix sockets", "listen-client-urls=http://localhost:2379", "listen-metrics-urls"),
        .. Of(Honoured, "these addresses and those of `--listen-client-urls` all serve both gRPC and HTTP", "listen-client-http-urls"),
        .. Of(Honoured, "one address is used: the first that is not on loopback. All members need the same scheme",
            "listen-peer-urls=http://localhost:2380", "initial-advertise-peer-urls"),
        .. Of(Honoured, "250 to 50000 ms. Without the flag, Hive adapts it between 250 and 1000 ms. A broken connection to the leader "
            + "starts an election at once", "election-timeout=1000"),
        .. Of(Honoured, "also raises the revision and compacts the history, so that watchers list again", "force-new-cluster=false"),
        .. Of(Honoured, "at least 100", "snapshot-count=100000"),
        .. Of(Honoured, "the store's quota in memory, at least 8 MiB. By default it is almost a quarter of the memory",
            "quota-backend-bytes=0"),
        .. Of(Honoured, "at most 16384", "max-txn-ops=128"),
        .. Of(Honoured, "a value above 100000 counts as 100000, which is also the default", "max-concurrent-streams"),
        .. Of(Honoured, "at most etcd's default", "max-request-bytes=1572864"),
        .. Of(Honoured, "the leader's values count. History is also compacted if it does not fit the quota",
            "auto-compaction-mode=periodic", "auto-compaction-retention=0"),
        .. Of(Honoured, "RSA or ECDSA. Changed files are read again", "cert-file", "key-file", "peer-cert-file", "peer-key-file",
            "peer-client-cert-file", "peer-client-key-file"),
        .. Of(Honoured, "the file must contain at least one root", "trusted-ca-file", "peer-trusted-ca-file"),
        .. Of(Honoured, "", "client-cert-auth=false", "client-cert-allowed-hostname", "peer-client-cert-auth=false", "peer-cert-allowed-cn",
            "peer-cert-allowed-hostname", "experimental-peer-skip-client-san-verification=false", "auto-tls=false", "peer-auto-tls=false",
            "self-signed-cert-validity=1", "cipher-suites", "tls-min-version=TLS1.2", "tls-max-version"),
        .. Of(Honoured, "`simple` or `jwt`. Of the options of `jwt`, only `ttl` counts, because the cluster has a key of its own",
            "auth-token=simple"),
        .. Of(Honoured, "`default`, `stderr`, `stdout` and `systemd/journal` all mean standard error. Files are refused",
            "log-outputs=default"),
        .. Of(Honoured, "each gate is checked, and then treated like the switch of etcd 3.5 that it replaces", EtcdFeatureGates.Flag),

        .. Of(Unused, "Hive sends a heartbeat every 50 ms, and has its own limits for connections", "heartbeat-interval=100",
            "initial-election-tick-advance=true", "raft-read-timeout=5s", "raft-write-timeout=5s"),
        .. Of(Unused, "Hive has no bbolt database", "backend-batch-interval", "backend-batch-limit=0", "backend-bbolt-freelist-type=map",
            "experimental-backend-bbolt-freelist-type", "experimental-bootstrap-defrag-threshold-megabytes=0",
            "experimental-memory-mlock=false", "experimental-stop-grpc-service-on-defrag=false",
            "experimental-txn-mode-write-with-shared-buffer=true", "experimental-compaction-batch-limit=1000",
            "experimental-compaction-sleep-interval=10ms", "experimental-warning-apply-duration=100ms"),
        .. Of(Unused, "the journal is in the data folder, is always synced, and is trimmed by Hive", "wal-dir", "max-wals=5",
            "max-snapshots=5", "experimental-snapshot-catchup-entries=5000", "unsafe-no-fsync=false"),
        .. Of(Unused, "members always compare their states", "experimental-initial-corrupt-check=false",
            "experimental-corrupt-check-time=0s", "experimental-compact-hash-check-enabled=false",
            "experimental-compact-hash-check-time=1m"),
        .. Of(Unused, "a new leader gives the full time only to leases that were renewed, or that last at most 120 s",
            "experimental-enable-lease-checkpoint=false", "experimental-enable-lease-checkpoint-persist=false"),
        .. Of(Unused, "elections always have a pre-vote, and a new member votes only when it has caught up", "pre-vote=true",
            "strict-reconfig-check=true"),
        .. Of(Unused, "Hive pings a client after a minute of silence, and always allows the reuse of an address",
            "grpc-keepalive-min-time=5s", "grpc-keepalive-interval=2h", "grpc-keepalive-timeout=20s", "socket-reuse-address=false"),
        .. Of(Unused, "new passwords are hashed with PBKDF2", "bcrypt-cost=10"),
        .. Of(Unused, "the JSON gateway opens no connection of its own", "client-cert-file", "client-key-file"),
        .. Of(Unused, "Hive has one form of logs and metrics, and no profiler of Go", "logger=zap", "metrics=basic", "enable-pprof=false",
            "log-format=json", "experimental-warning-unary-request-duration=300ms"),
        .. Of(Unused, "Hive traces no etcd calls", "experimental-enable-distributed-tracing=false"),
        .. Of(Unused, "Hive limits only the number of all members", "max-learners=1"),
        .. Of(Unused, "Hive has no discovery", "discovery-token",
            "discovery-dial-timeout=2s", "discovery-request-timeout=5s", "discovery-keepalive-time=2s", "discovery-keepalive-timeout=6s",
            "discovery-insecure-transport=true", "discovery-insecure-skip-tls-verify=false", "discovery-cert", "discovery-key",
            "discovery-cacert", "discovery-user", "discovery-password"),
        .. Of(Unused, "it belongs to a feature that Hive does not have", "discovery-fallback=proxy", "discovery-proxy",
            "discovery-srv-name",
            "proxy-failure-wait=5000", "proxy-refresh-interval=30000", "proxy-dial-timeout=1000", "proxy-write-timeout=5000",
            "proxy-read-timeout=0", "v2-deprecation=not-yet", "log-rotation-config-json", "experimental-downgrade-check-time",
            "experimental-distributed-tracing-address", "experimental-distributed-tracing-service-name",
            "experimental-distributed-tracing-instance-id", "experimental-distributed-tracing-sampling-rate"),

        .. Of(Refused, "Hive has no discovery; list the members in `--initial-cluster`", "discovery", "discovery-srv",
            "discovery-endpoints"),
        .. Of(Refused, "Hive does not serve the v2 API; move its clients to v3", "enable-v2=false", "experimental-enable-v2v3",
            "proxy=off"),
        .. Of(Refused, "Hive reads no revocation lists; replace the authority instead", "client-crl-file", "peer-crl-file"),
        .. Of(Refused, "Hive refuses all requests of web pages; remove the flag", "cors=*", "host-whitelist=*"),
        .. Of(Refused, "the JSON gateway is always on, with the same checks as gRPC; remove the flag", "enable-grpc-gateway=true"),
        .. Of(Refused, "Hive does not share its ports; remove the flag", "socket-reuse-port=false"),
        .. Of(Refused, "Hive logs to standard error; let the service manager rotate it", "enable-log-rotation=false"),
    ];

    /// <summary>Null if etcd has no such flag.</summary>
    public static EtcdFlag? Find(string name) => All.FirstOrDefault(flag => flag.Name == name);

    private static IEnumerable<EtcdFlag> Of(FlagUse use, string note, params string[] flags) =>
        flags.Select(flag => flag.Split('=')).Select(parts => new EtcdFlag(parts[0], parts.ElementAtOrDefault(1) ?? "", use, note))
            .SelectMany(WithNewName);

    private static EtcdFlag[] WithNewName(EtcdFlag flag) =>
        Array.Find(Renamed, name => Experimental + name == flag.Name) is { } renamed ? [flag with { Name = renamed }, flag] : [flag];

    /// <summary>The flags that <c>hive snapshot restore</c> takes too.</summary>
    public static readonly string[] OfRestore =
        ["data-dir", "name", "initial-cluster", "initial-cluster-token", "initial-advertise-peer-urls", "quota-backend-bytes"];
}
