using Hive.Configuration;
using Hive.Etcd;
using Hive.Hosting.AsEtcd;
using Hive.Store;
using Xunit;

namespace Hive.Tests.AsEtcd;

/// <summary>Each flag of etcd is honoured, named in a warning, or refused.</summary>
public sealed class EtcdFlagTests : IDisposable
{
    private const string Three = "--initial-cluster=a=http://10.0.0.1:2380,b=http://10.0.0.2:2380,c=http://10.0.0.3:2380";

    private readonly Scratch _scratch = new();

    [Fact]
    public void Flags_have_the_syntax_of_Go_and_variables_fill_the_rest()
    {
        EtcdFlags flags = Read("-name first --name=second --data-dir /d --client-cert-auth --auto-tls=0", "ETCD_SNAPSHOT_COUNT=500",
            "ETCD_NAME=", "ETCD_PEER_AUTO_TLS=True");

        Assert.Equal(("second", "/d", "500", "new"),
            (flags["name"], flags["data-dir"], flags["snapshot-count"], flags["initial-cluster-state"]));
        Assert.Equal((true, false, true), (flags.IsOn("client-cert-auth"), flags.IsOn("auto-tls"), flags.IsOn("peer-auto-tls")));
        Assert.Empty(flags.Warnings);
    }

    [Fact]
    public void Every_unused_flag_is_named_in_one_warning()
    {
        EtcdFlag[] unused = [.. EtcdFlagTable.All.Where(flag => flag.Use == FlagUse.Unused).DistinctBy(flag => flag.Key)];

        string warning = Assert.Single(Read(string.Join(' ', unused.Select(Changed))).Warnings);

        Assert.All(unused, flag => Assert.Contains("--" + flag.Name, warning, StringComparison.Ordinal));
    }

    [Fact]
    public void Refused_flag_is_accepted_only_with_its_default() =>
        Assert.All(EtcdFlagTable.All.Where(flag => flag.Use == FlagUse.Refused), flag =>
        {
            Assert.Empty(Read($"--{flag.Name}={flag.Default}").Warnings);
            Assert.Contains(flag.Note, Assert.Throws<UsageException>(() => Read(Changed(flag))).Message, StringComparison.Ordinal);
        });

    [Theory]
    [InlineData("--nam x", "\"--nam\" is no flag")]
    [InlineData("--auto-tls true", "\"true\" is no flag")]
    [InlineData("--feature-gates=Other=true", "has no gate Other")]
    [InlineData("--feature-gates=InitialCorruptCheck", "needs =true or =false")]
    [InlineData("--watch-progress-notify-interval=soon", "--watch-progress-notify-interval is")]
    [InlineData("--name", "--name needs a value")]
    [InlineData("--auto-tls=yes", "true or false")]
    [InlineData("--client-cert-auth=", "true or false")]
    [InlineData("--log-level=warn", "both --log-level and ETCD_LOG_LEVEL")]
    [InlineData("--log-outputs=/var/log/etcd.log", "standard error")]
    [InlineData("--listen-client-urls=unix:///run/etcd.sock", "is not http://HOST:PORT")]
    [InlineData("--listen-peer-urls=http://10.0.0.1", "is not http://HOST:PORT")]
    [InlineData("--listen-client-urls=http://127.0.0.1:1", "needs --advertise-client-urls")]
    [InlineData("--listen-metrics-urls=https://127.0.0.1:1", "needs --cert-file")]
    [InlineData("--max-request-bytes=10485760", "from 1 to 1572864")]
    [InlineData("--quota-backend-bytes=2GB", "needs a number")]
    [InlineData("--auto-compaction-retention=1d", "a duration")]
    [InlineData("--name=d " + Three, "no member \"d\"")]
    [InlineData("--name=a --initial-advertise-peer-urls=http://10.0.0.9:2380 " + Three, "has http://10.0.0.1:2380 for a")]
    [InlineData("--name=a " + Three + ",d=https://10.0.0.4:2380", "http for all")]
    [InlineData("--name=a " + Three + ",d=http://10.0.0.3:2380", "the same address")]
    public void Mistake_is_named(string words, string problem)
    {
        var refused = Assert.Throws<UsageException>(() =>
        {
            EtcdFlags flags = Read(words, "ETCD_LOG_LEVEL=info");
            _ = (EtcdSettings.Level(flags), EtcdSettings.PeerUrl(flags), Server(flags), EtcdSettings.Member(flags),
                EtcdSettings.History(flags),
                Founding.Of(flags));
        });

        Assert.Contains(problem, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 25, 7, 0)]
    [InlineData("--election-timeout=1000", 100, 7, 0)]
    [InlineData("--election-timeout=5000", 500, 15, 0)]
    [InlineData("--election-timeout=100", 25, 7, 1)]
    [InlineData("--election-timeout=soon", 25, 7, 1)]
    public void Election_timeout_is_used_or_causes_a_warning(string words, int ticks, int requestSeconds, int warnings)
    {
        EtcdFlags flags = Read(words);

        Queen.QueenLimits limits = EtcdSettings.Member(flags)(new() { Disk = null!, Cluster = default, Self = default }).Limits;

        Assert.Equal((ticks, TimeSpan.FromSeconds(requestSeconds)), (limits.ElectionTicks, limits.RequestTimeout));
        Assert.Equal(warnings, flags.Warnings.Count);
    }

    [Fact]
    public void Limits_tokens_and_history_follow_their_flags()
    {
        EtcdServerOptions server = Server(Read("--max-txn-ops=1000 --max-request-bytes=4096 --max-concurrent-streams=4294967295 "
            + "--auth-token=jwt,ttl=10m --experimental-watch-progress-notify-interval=5s"));

        Assert.Equal((1000, 4096, new EtcdLimits().StreamsPerConnection, TimeSpan.FromSeconds(5)), (server.Limits.TransactionOperations,
            server.Limits.RequestBytes, server.Limits.StreamsPerConnection, server.Limits.WatchProgressInterval));
        Assert.Equal((AuthTokenKind.Jwt, TimeSpan.FromMinutes(10)), (server.AuthToken, server.AuthTokenLife));
        Assert.Equal(Retention.Unbounded, EtcdSettings.History(Read("")));
        Assert.Equal(TimeSpan.FromHours(8), EtcdSettings.History(Read("--auto-compaction-retention=8")).Age);
        Assert.Equal(TimeSpan.FromMinutes(5), EtcdSettings.History(Read("--auto-compaction-retention=5m")).Age);
        Assert.Equal(9, EtcdSettings.History(Read("--auto-compaction-mode=revision --auto-compaction-retention=9")).Revisions);
    }

    [Fact]
    public void Flags_that_kubeadm_gives_etcd_3_6_are_taken()
    {
        EtcdFlags flags = Read("--feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s");

        Assert.Equal(TimeSpan.FromSeconds(5), Server(flags).Limits.WatchProgressInterval);
        Assert.Contains("the gate InitialCorruptCheck", Assert.Single(flags.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Variables_that_earlier_releases_passed_over_stop_no_member()
    {
        EtcdFlags flags = Read(
            "--experimental-watch-progress-notify-interval=5s", "ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL=9s", "ETCD_FEATURE_GATES=Other");

        Assert.Equal(("5s", 2), (flags["watch-progress-notify-interval"], flags.Warnings.Count));
    }

    [Fact]
    public void Discovery_stops_only_a_member_that_would_found_a_cluster_alone()
    {
        const string Variable = "ETCD_DISCOVERY_ENDPOINTS=http://127.0.0.1:1";
        string data = _scratch["data"];

        Assert.Throws<UsageException>(() => Read($"--data-dir={data}", Variable));
        Assert.Single(Read($"--data-dir={data} --initial-cluster=default=http://localhost:2380", Variable).Warnings);
        Directory.CreateDirectory(MemberIdentity.FolderIn(data));
        Assert.Single(Read($"--data-dir={data}", Variable).Warnings);
    }

    [Theory]
    [InlineData("ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL=5")]
    [InlineData("ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION=yes")]
    public void Malformed_variable_with_a_name_of_etcd_3_6_only_gets_a_warning(string variable)
    {
        EtcdFlags flags = Read("--name=default", variable);

        Assert.Equal(Server(Read("--name=default")).Limits.WatchProgressInterval, Server(flags).Limits.WatchProgressInterval);
        Assert.False(flags.IsOn("peer-skip-client-san-verification"));
        Assert.Contains("no valid value", Assert.Single(flags.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Configuration_file_of_etcd_3_6_is_read_unless_it_needs_discovery()
    {
        string file = _scratch["etcd.yml"];
        File.WriteAllText(file, """
            watch-progress-notify-interval: 5000000000
            peer-transport-security: {skip-client-san-verification: true}
            """);

        EtcdFlags flags = Read($"--config-file={file}");

        Assert.Equal(TimeSpan.FromSeconds(5), Server(flags).Limits.WatchProgressInterval);
        Assert.True(flags.IsOn("experimental-peer-skip-client-san-verification"));
        File.WriteAllText(file, "discovery-config: {token: a, client: {endpoints: [b]}}");
        var refused = Assert.Throws<UsageException>(() => Read($"--config-file={file}"));
        Assert.Contains("no discovery", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Configuration_file_replaces_flags_and_variables()
    {
        File.WriteAllText(_scratch["etcd.yml"], """
            name: 'from-file'
            discovery:
            proxy: 'off'
            quota-backend-bytes: 8589934592
            log-outputs: [stderr]
            peer-transport-security:
              client-cert-auth: true
              allowed-cn: [a, b]
              alowed-hostname: c
            """);

        EtcdFlags flags = Read($"--config-file {_scratch["etcd.yml"]} --data-dir /d", "ETCD_NAME=from-variable");

        Assert.Equal(("from-file", "", "a,b", true),
            (flags["name"], flags["data-dir"], flags["peer-cert-allowed-cn"], flags.IsOn("peer-client-cert-auth")));
        Assert.Equal((8L << 30, "stderr"), (EtcdSettings.Quota(flags), flags["log-outputs"]));
        Assert.Collection(flags.Warnings, first => Assert.EndsWith("replaces --data-dir, ETCD_NAME", first, StringComparison.Ordinal),
            second => Assert.StartsWith("peer-transport-security.alowed-hostname", second, StringComparison.Ordinal));
    }

    [Fact]
    public void Members_agree_on_their_cluster_unless_token_or_snapshot_differ()
    {
        MemberIdentity first = Founding.Of(Read("--name=a " + Three));
        MemberIdentity second = Founding.Of(
            Read("--name=b --initial-cluster=c=http://10.0.0.3:2380,b=http://10.0.0.2:2380,a=http://10.0.0.1:2380"));

        Assert.Equal(first.Cluster, second.Cluster);
        Assert.Equal(first.Founders, second.Founders);
        Assert.NotEqual(first.Member, second.Member);
        Assert.NotEqual(first.Cluster, Founding.Of(Read("--name=a --initial-cluster-token=other " + Three)).Cluster);
        Assert.NotEqual(first.Cluster, Founding.Of(Read("--name=a " + Three), restored: 1).Cluster);
    }

    [Fact]
    public void Identity_of_level_3_is_read_and_a_later_or_damaged_one_is_refused()
    {
        const string Sample =
            """{"level":3,"cluster":"1f","member":"2e","founders":[{"id":"2e","name":"a","peer":"http://10.0.0.1:2380"}]}""";
        MemberIdentity? Load(string text)
        {
            File.WriteAllText(_scratch["member.json"], text);
            return MemberIdentity.Load(_scratch[""]);
        }

        Assert.Equal(("1f", new Founder("2e", "a", "http://10.0.0.1:2380")), (Load(Sample)!.Cluster, Load(Sample)!.Founders.Single()));
        Assert.Contains("later version", Assert.Throws<UsageException>(() => Load("""{"level":99}""")).Message, StringComparison.Ordinal);
        Assert.All(["", "null", """{"level":3}""", Sample.Replace("1f", "zz", StringComparison.Ordinal)],
            text => Assert.Contains("is damaged", Assert.Throws<UsageException>(() => Load(text)).Message, StringComparison.Ordinal));
    }

    public void Dispose() => _scratch.Dispose();

    private static string Changed(EtcdFlag flag) => $"--{flag.Name}={flag.Default switch { "true" => "false", "1" => "2", _ => "1" }}";

    private static EtcdFlags Read(string words, params string[] variables) => EtcdFlags.Read(
        words.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            variables.Select(one => one.Split('=')).ToDictionary(one => one[0], one => one[1]));

    private EtcdServerOptions Server(EtcdFlags flags) => EtcdSettings.Server(flags, new EtcdTls(flags, _scratch["data"], Assert.Fail));
}
