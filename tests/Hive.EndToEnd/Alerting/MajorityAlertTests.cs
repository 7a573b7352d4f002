using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Alerting;

public sealed class MajorityAlertTests
{
    [Fact]
    public async Task Queen_that_starts_without_a_majority_tells_that_and_the_recovery_and_keeps_the_addresses_secret()
    {
        await using Hook hook = new(), beats = new(), broken = new("500 Internal Server Error");
        await using TestCluster cluster = await TestCluster.StartAsync();
        await RefuseOthersAsync(cluster, hook);
        (await cluster.HiveAsync("alert", "add", "webhook", hook.Url)).Must();
        (await cluster.HiveAsync("alert", "add", "heartbeat", beats.Url)).Must();
        (await cluster.HiveAsync("alert", "add", "heartbeat", broken.Url)).MustFail("--replace");
        (await cluster.HiveAsync("alert", "add", "heartbeat", broken.Url, "--name", "broken")).Must();
        await SilenceAsync(cluster);
        await cluster.Client.UntilSaysAsync("/hive/v1/why", "it answers 500");
        await CheckFactsAsync(cluster);
        await Poll.UntilAsync(() => beats.Requests.Length > 0, "a heartbeat has arrived");
        Assert.StartsWith("GET /sesame ", beats.Requests[0], StringComparison.Ordinal);
        (await cluster.HiveAsync("alert", "remove", "broken")).Must();
        await Poll.UntilAsync(() => File.Exists(Path.Combine(cluster.Folder, "queen-2", "alerts.json")), "queen-2 has the receivers");

        await cluster.KillAsync([.. cluster.Queens]);
        cluster.Start("queen-2");
        JsonNode[] Told() => [.. hook.Alerts.Where(one => $"{one["rule"]}" == "no-majority")];
        await Poll.UntilAsync(() => Told().Length > 0, "the loss is told");
        cluster.Start("queen-1");
        await cluster.UntilServingAsync("queen-1");
        foreach (string command in (string[])["why", "status", "doctor"])
        {
            Assert.Matches("(?s)queen-3 https:.*Start it, or check its machine", (await cluster.HiveAsync(command)).All);
        }
        await Poll.UntilAsync(() => Told().Length > 1, "the recovery is told");

        Assert.Equal(["firing", "resolved"], Told().Select(one => $"{one["status"]}"));
        Assert.Contains("queen-1: not answering; queen-2: no leader", $"{Told()[0]["cause"]}", StringComparison.Ordinal);
        Assert.Equal("", (await Tool.RunAsync("grep", ["-rl", "sesame", cluster.Folder])).Output);
    }

    private static async Task CheckFactsAsync(TestCluster cluster)
    {
        JsonNode facts = await cluster.Client.UntilAsync("/hive/v1/facts", all => all["disks"]!.AsArray().Count == 3, "3 disks are known");
        Assert.All(facts["disks"]!.AsArray(), disk => Assert.InRange((long)disk!["available"]!, 1, (long)disk["capacity"]!));
        Assert.Equal(["authority", .. cluster.Queens], facts["certificates"]!.AsArray().Select(one => $"{one!["name"]}"));
        string told = (await cluster.KubectlAsync("get", "--raw", "/hive/v1/why", "--as=ada")).Must().Output;
        Assert.DoesNotContain("receiver-fails", told, StringComparison.Ordinal);
    }

    private static async Task RefuseOthersAsync(TestCluster cluster, Hook hook)
    {
        await cluster.Client.UntilExistsAsync("/api/v1/namespaces/kube-system");
        string[] create = ["-n", "kube-system", "create"], secret = [.. create, "secret", "generic", "hive-alerts", "--from-literal"];
        (await cluster.KubectlAsync([.. create, "rolebinding", "ada", "--clusterrole=edit", "--user=ada"])).Must();
        (await cluster.KubectlAsync([.. secret, $$"""a={"kind":"webhook","url":"{{hook.Url}}"}""", "--as=ada"])).MustFail("only those who");
        (await cluster.KubectlAsync([.. secret, $"a={hook.Url}"])).MustFail("must be a JSON object");
    }

    private static async Task SilenceAsync(TestCluster cluster)
    {
        (await cluster.HiveAsync("alert", "silence", "--for", "ever")).MustFail("needs a duration");
        (await cluster.HiveAsync("alert", "silence", "-n", "", "--for", "1h")).MustFail("--namespace is empty");
        (await cluster.HiveAsync("alert", "add", "webhook", "http://127.0.0.1:1", "--token-file", "/dev/null")).MustFail("is empty");
        ToolResult misspelt = await cluster.HiveAsync("alert", "silence", "-n", "defualt", "--rule", "Crash", "--for", "1h");
        Assert.Matches("(?s)Did you mean crash.*Did you mean default", misspelt.Must().All);
        (await cluster.HiveAsync("alert", "unsilence", misspelt.Output.Split("unsilence ")[1][..8])).Must();
        string told = (await cluster.HiveAsync("alert", "silence", "deploy/web", "--for", "1h")).Must().Output;
        Assert.Contains("deployment/web in default", (await cluster.HiveAsync("alert", "list")).Output, StringComparison.Ordinal);
        string[] end = told.Split('`')[1].Split(' ')[1..];
        (await cluster.HiveAsync(end)).Must();
        (await cluster.HiveAsync(end)).MustFail("not found");
    }
}
