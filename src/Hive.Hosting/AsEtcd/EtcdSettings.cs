using Hive.Configuration;
using Hive.Etcd;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting.AsEtcd;

/// <summary>Converts etcd's flags to the options of a member. A wrong value gives a <see cref="UsageException"/>.</summary>
internal static class EtcdSettings
{
    public static string DataDir(EtcdFlags flags) => Path.GetFullPath(flags.Has("data-dir") ? flags["data-dir"] : flags["name"] + ".etcd");

    /// <summary>Null for the default. etcd takes a negative number for no quota, but memory always has an end.</summary>
    public static long? Quota(EtcdFlags flags) => flags.Number("quota-backend-bytes", long.MinValue, long.MaxValue) <= 0
        ? null
        : flags.Number("quota-backend-bytes", ClusterFileRules.SmallestStoreQuota, ClusterFileRules.LargestStoreQuota);

    public static bool Joins(EtcdFlags flags) => flags["initial-cluster-state"] switch
    {
        "new" => false,
        "existing" => true,
        _ => throw flags.Wrong("initial-cluster-state", "it needs new or existing"),
    };

    public static LogLevel Level(EtcdFlags flags)
    {
        if (flags.List("log-outputs").Any(output => output is not ("default" or "stderr" or "stdout" or "systemd/journal")))
        {
            throw flags.Wrong("log-outputs", "Hive logs to standard error; let the service manager write the file");
        }
        return flags["log-level"].ToUpperInvariant() switch
        {
            "DEBUG" => LogLevel.Debug,
            "INFO" => LogLevel.Information,
            "WARN" => LogLevel.Warning,
            "ERROR" => LogLevel.Error,
            "DPANIC" or "PANIC" or "FATAL" => LogLevel.Critical,
            _ => throw flags.Wrong("log-level", "it needs debug, info, warn, error, panic or fatal"),
        };
    }

    public static Retention History(EtcdFlags flags)
    {
        const string Flag = "auto-compaction-retention";
        if (flags["auto-compaction-mode"] == "revision") return Retention.Unbounded with { Revisions = flags.Number(Flag, 0, 1L << 60) };
        if (flags["auto-compaction-mode"] != "periodic") throw flags.Wrong("auto-compaction-mode", "it needs periodic or revision");
        TimeSpan age = flags.Span(Flag, flags[Flag].All(char.IsAsciiDigit) ? flags[Flag] + "h" : null);
        return age > TimeSpan.Zero && age < Retention.Unbounded.Age ? Retention.Unbounded with { Age = age } : Retention.Unbounded;
    }

    public static EtcdUrl PeerUrl(EtcdFlags flags)
    {
        EtcdUrl[] urls = EtcdUrl.ListOf(flags, "listen-peer-urls");
        EtcdUrl used = urls.Length > 0 ? EtcdUrl.ForPeers(urls) : throw flags.Wrong("listen-peer-urls", "it needs an address");
        if (urls.Length > 1) flags.Warnings.Add($"of the addresses in --listen-peer-urls, Hive listens only on {used}");
        return used;
    }

    /// <summary>Reads the flags at once. The function completes options that say who the member is.</summary>
    public static Func<QueenOptions, QueenOptions> Member(EtcdFlags flags)
    {
        if (flags.Has("listen-client-urls") && !flags.Has("advertise-client-urls"))
        {
            throw new UsageException("--listen-client-urls needs --advertise-client-urls, where clients reach this member");
        }
        EtcdUrl[] clients = EtcdUrl.ListOf(flags, flags.Has("advertise-client-urls") ? "advertise-client-urls" : "listen-client-urls");
        EtcdUrl[] peers = EtcdUrl.ListOf(flags, "initial-advertise-peer-urls");
        QueenLimits limits = ClusterFile.LimitsWith(
            (int)flags.Number("snapshot-count", ClusterFileRules.FewestSnapshotEntries, int.MaxValue));
        limits = ElectionFlag.Apply(flags, limits);
        var memory = MemoryBudget.OfProcess();
        long? quota = Quota(flags);
        if (quota > memory.StoreQuota)
        {
            flags.Warnings.Add($"the quota is {quota >> 20} MiB, but Hive keeps the store in memory, and this machine has room for "
                + $"{memory.StoreQuota >> 20} MiB. Lower --quota-backend-bytes, or a growing store may end the process");
        }
        return options => memory.Fit(options with
        {
            Name = flags["name"],
            ClientUrls = [.. clients.Select(url => $"{url}")],
            PeerAdvertise = peers.Length > 0 ? $"{EtcdUrl.ForPeers(peers)}" : null,
            Limits = limits,
        }, quota) with
        { Decoded = null };
    }

    public static EtcdServerOptions Server(EtcdFlags flags, EtcdTls tls)
    {
        EtcdUrl[] clients = [.. EtcdUrl.ListOf(flags, "listen-client-urls").Concat(EtcdUrl.ListOf(flags, "listen-client-http-urls"))];
        EtcdUrl[] pages = EtcdUrl.ListOf(flags, "listen-metrics-urls");
        if (clients.Length == 0) throw flags.Wrong("listen-client-urls", "it needs an address");
        string[] token = flags.List("auth-token");
        if (token is not (["simple"] or ["jwt", ..])) throw flags.Wrong("auth-token", "it needs simple or jwt");
        string? life = token.LastOrDefault(option => option.StartsWith("ttl=", StringComparison.Ordinal))?["ttl=".Length..];
        if (token.Length > (life is null ? 1 : 2)) flags.Warnings.Add("the keys in --auth-token have no effect: the cluster has its own");
        return new EtcdServerOptions
        {
            Listen = [.. clients.Select(url => new EtcdEndpoint(url.ToListenOn(), url.IsTls))
                .Concat(pages.Select(url => new EtcdEndpoint(url.ToListenOn(), url.IsTls) { IsOnlyForPages = true })).Distinct()],
            AllowCleartextBeyondLoopback = true,
            Foreign = tls.ForClients([.. clients, .. pages.Where(url => url.IsTls)]),
            CertificatesNameUsers = flags.IsOn("client-cert-auth"),
            AuthToken = token[0] == "jwt" ? AuthTokenKind.Jwt : AuthTokenKind.Simple,
            AuthTokenLife = life is null
                ? TimeSpan.FromSeconds(flags.Number("auth-token-ttl", 1, int.MaxValue))
                : flags.Span("auth-token", life),
            Limits = Limits(flags),
        };
    }

    private static EtcdLimits Limits(EtcdFlags flags)
    {
        const string Streams = "max-concurrent-streams", Progress = EtcdFlagTable.WatchProgress;
        var usual = new EtcdLimits();
        // etcd's shortest interval.
        TimeSpan shortest = TimeSpan.FromMilliseconds(100), progress = flags.Has(Progress) ? flags.Span(Progress) : TimeSpan.Zero;
        long streams = flags.Has(Streams) ? flags.Number(Streams, 0, uint.MaxValue) : 0;
        return usual with
        {
            RequestBytes = (int)flags.Number("max-request-bytes", 1, usual.RequestBytes),
            TransactionOperations = (int)flags.Number("max-txn-ops", 1, StoreLimits.OperationsPerTransaction),
            StreamsPerConnection = streams > 0 ? (int)Math.Min(streams, usual.StreamsPerConnection) : usual.StreamsPerConnection,
            WatchProgressInterval = progress == TimeSpan.Zero ? usual.WatchProgressInterval : progress < shortest ? shortest : progress,
        };
    }
}
