using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Alerting;

/// <summary>Debian's Alertmanager and aiosmtpd as receivers. <c>HIVE_CHURN_SECONDS</c> sets the length of the churn.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class DeadNodeAlertTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Churn_sends_nothing_and_a_dead_node_with_30_pods_sends_one_message_and_one_for_its_return()
    {
        Needs.Installed("prometheus-alertmanager", "/usr/lib/python3/dist-packages/aiosmtpd");
        await using var paged = new Hook();
        await using TestCluster cluster = await TestCluster.StartAsync(drones: 1, nodeTimeout: ClusterApi.ShortNodeTimeout);
        await Churn.DeployAsync(cluster.Client, "web", 30);
        IReadOnlyList<int> ports = FreePorts.Take(3);
        await using Running manager = await StartAlertmanagerAsync(cluster, ports[0], paged);
        await using var smtp = new Running(Tool.Start("/usr/bin/python3",
            [Path.Combine(Tool.Repository, "tests/Hive.EndToEnd/Alerting/mail-server.py"), $"{cluster.Pki}/queen-1.crt",
                $"{cluster.Pki}/queen-1.key", $"{ports[1]}", $"{ports[2]}"]));
        await smtp.UntilAsync(lines => lines.Contains("ready"));
        await AddMailAsync(cluster, ports[1], ports[2]);
        (await cluster.HiveAsync("alert", "add", "alertmanager", $"http://127.0.0.1:{ports[0]}")).Must();
        string[] Mails() => [.. smtp.Lines.Where(line => line.StartsWith("mail | ops@", StringComparison.Ordinal))];

        int seconds = int.Parse(Environment.GetEnvironmentVariable("HIVE_CHURN_SECONDS") ?? "5", CultureInfo.InvariantCulture);
        output.WriteLine($"{await new Churn(cluster).RunAsync(TimeSpan.FromSeconds(seconds))} steps of churn");
        await cluster.Client.UntilAsync($"{ClusterApi.Core}/pods", pods => pods.Items().Count() == 30, "the churn's pods are gone");
        Assert.True(Mails().Length + paged.Requests.Length == 0, string.Join('\n', Mails()));

        await cluster.Client.UntilAsync("/hive/v1/facts",
            facts => facts["disks"]!.AsArray().Concat(facts["certificates"]!.AsArray()).Count(one => $"{one!["kind"]}" == "node") == 2,
            "the node's disk and certificate are known");

        DateTimeOffset death = DateTimeOffset.UtcNow;
        await cluster.KillAsync("drone-1");
        try
        {
            // On a busy machine, the minute counts from the moment at which the queens miss the node.
            await cluster.Client.UntilNodeIsNotReadyAsync("drone-1");
            await Poll.UntilAsync(() => Mails().Length > 0 && paged.Requests.Length > 0, "both are told", TimeSpan.FromMinutes(1));
            output.WriteLine($"told {(DateTimeOffset.UtcNow - death).TotalSeconds:0} s after the death: {Mails()[0]}");
            await cluster.Client.UntilAsync("/hive/v1/alerts", all => all["alerts"]![0]!["told"]!.AsArray().Count == 2, "that is stored");
            await MoveLeaderAsync(cluster);
        }
        finally
        {
            cluster.Start("drone-1");
        }
        await Poll.UntilAsync(() => Mails().Length > 1 && paged.Requests.Length > 1, "both are told of the return");

        Assert.Collection(Mails(),
            mail => Assert.Matches("node/drone-1: not ready.*cause: node drone-1 does not answer.*30 pods, deployment/web", mail),
            mail => Assert.Contains("Resolved: node/drone-1", mail, StringComparison.Ordinal));
        Assert.Equal(["firing node/drone-1", "resolved node/drone-1"],
            paged.Alerts.Select(one => $"{one["status"]} {one["labels"]!["object"]}"));
    }

    /// <summary>On a busy machine, a restart of the leader could last long enough for a message of its own.</summary>
    private static async Task MoveLeaderAsync(TestCluster cluster)
    {
        var (leader, move) = await Leadership.ObserveAsync(cluster, MoveAsync, seen => seen.Result.ExitCode == 0);
        Assert.True(leader != move.Old, $"{leader} still leads: {move.Result.All}");

        async Task<(string Old, ToolResult Result)> MoveAsync(string old)
        {
            using EtcdClient next = cluster.Etcd(cluster.Queens.First(queen => queen != old));
            (JsonObject? status, _) = await next.StatusAsync(CancellationToken.None);
            ulong id = ulong.Parse($"{status!["header"]!["member_id"]}", CultureInfo.InvariantCulture);
            return (old, await cluster.EtcdctlAsync(old, "move-leader", $"{id:x}"));
        }
    }

    /// <summary>Tries TLS from the start, an unknown authority and a wrong password, and leaves a receiver with STARTTLS.</summary>
    private static async Task AddMailAsync(TestCluster cluster, int startTls, int tls)
    {
        string[] trust = ["--authority", $"{cluster.Pki}/ca.crt"];
        async Task AddAsync(string url, string to, string[] more) =>
            (await cluster.HiveAsync(["alert", "add", "mail", url, "--replace", "--to", to, .. more])).Must();
        async Task<string> TryAsync(string password, string[] more)
        {
            await AddAsync($"smtps://ada%40example.test:{password}@127.0.0.1:{tls}", "trial@example.test", more);
            return (await cluster.HiveAsync("alert", "test")).All;
        }
        Assert.StartsWith("exit code 1\nmail: FAILED: TLS fails", await TryAsync("sesame", []), StringComparison.Ordinal);
        Assert.StartsWith("exit code 1\nmail: FAILED: it refuses the user", await TryAsync("wrong", trust), StringComparison.Ordinal);
        Assert.StartsWith("exit code 0\nmail: accepted", await TryAsync("sesame", trust), StringComparison.Ordinal);
        await AddAsync($"smtp://ada%40example.test:sesame@127.0.0.1:{startTls}", "ops@example.test", trust);
    }

    /// <summary>It groups nothing, so each alert of Hive becomes a message.</summary>
    private static async Task<Running> StartAlertmanagerAsync(TestCluster cluster, int port, Hook paged)
    {
        string file = Path.Combine(cluster.Folder, "alertmanager.yaml");
        await File.WriteAllTextAsync(file, $$"""
            route: {receiver: hook, group_by: ['...'], group_wait: 0s, group_interval: 1s}
            receivers: [{name: hook, webhook_configs: [{url: '{{paged.Url}}'}]}]
            """);
        return new Running(Tool.Start("prometheus-alertmanager", [$"--config.file={file}", $"--storage.path={cluster.Folder}/alertmanager",
            $"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address="]));
    }
}
