using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary><c>hive history</c> and the timeline of real queens.</summary>
public sealed class HistoryTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private const string Settings = "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {colour: blue}}";

    private const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 1
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec: {containers: [{name: web, image: "hive.io/sample-web:1"}]}
        """;

    private TestCluster Cluster => small.Cluster;

    private static async Task<JsonNode[]> EntriesAsync(TestCluster cluster, string queen)
    {
        using var client = cluster.Kubernetes(queen);
        JsonNode? entries = (await client.GetAsync("/hive/v1/timeline?limit=1000", default)).Body?["entries"];
        return [.. (entries as JsonArray ?? []).OfType<JsonNode>()];
    }

    private static async Task UntilEntriesAsync(TestCluster cluster, string queen, string what, Func<IEnumerable<JsonNode>, bool> holds)
    {
        using var client = cluster.Kubernetes(queen);
        await client.UntilAsync(
            "/hive/v1/timeline?limit=1000", timeline => holds(timeline["entries"]!.AsArray().OfType<JsonNode>()), $"{what} on {queen}");
    }

    private static async Task CompactAsync(TestCluster cluster)
    {
        (await cluster.HiveAsync("kv", "put", "other", "1")).Must();
        (await cluster.EtcdctlAsync(null, "compact", await cluster.RevisionAsync())).Must();
    }

    private async Task<string> HiveAsync(string words) => (await Cluster.HiveAsync(words.Split(' '))).Must().Output;

    private async Task MakeAsync(string space)
    {
        (await Cluster.KubectlAsync("create", "namespace", space)).Must();
        await Cluster.ApplyAsync(space, Settings, Web);
    }

    [Fact]
    public async Task History_says_who_changed_what_and_leaves_out_status_updates()
    {
        await MakeAsync("told");
        (await Cluster.KubectlAsync("scale", "-n", "told", "deployment/web", "--replicas=2")).Must();
        (await Cluster.KubectlAsync("rollout", "status", "-n", "told", "deployment/web")).Must();

        Assert.Collection((await HiveAsync("history -n told deployment/web")).TrimEnd().Split('\n'),
            line => Assert.Matches("^REVISION +TIME +BY +WHAT$", line),
            line => Assert.Matches(@"\d\d:\d\d:\d\d +hive-admin \(kubectl\) +\.spec\.replicas: 1 -> 2$", line),
            line => Assert.Matches("hive-admin .* created$", line),
            line => Assert.StartsWith("(the history begins at revision 1, ", line, StringComparison.Ordinal));
        Assert.Matches("configmap/settings +created[^$]*namespace/told +created", await HiveAsync("history namespace/told --since 1h"));
        Assert.Matches("-n told deployment/web[^$]*became the leader", await HiveAsync("history -A --limit 0"));
        Assert.Contains("no entries", await HiveAsync("history -n told --until 1h"), StringComparison.Ordinal);
        JsonObject json = JsonNode.Parse(await HiveAsync("history -n told deployment/web -o json"))!.AsObject();
        Assert.All((string[])["oldestRevision", "oldestTime", "more", "versions", "entries"], field => Assert.NotNull(json[field]));
        (await Cluster.HiveAsync("history", "-A", "-n", "told")).MustFail("-A shows the whole cluster");

        Func<string[], Task<ToolResult>> editor = await Cluster.UserAsync("told", "edit");
        string seen = (await editor(["history", "-A"])).Must().Output;
        Assert.Contains("deployment/web", seen, StringComparison.Ordinal);
        Assert.DoesNotMatch("node/|leader|rolebinding", seen);
    }

    [Fact]
    public async Task A_crash_has_its_exit_code_and_its_last_lines()
    {
        (await Cluster.KubectlAsync("run", "crash", "--restart=Never", "--image=hive.io/host:1", "--command", "--",
            "sh", "-c", "echo starting; echo no database; exit 3")).Must();
        await Cluster.Client.UntilAsync("/hive/v1/timeline?namespace=default&resource=pods&name=crash",
            timeline => timeline["entries"]!.AsArray().Any(
                entry => $"{entry!["type"]}" == "crashed" && $"{entry}".Contains("no database", StringComparison.Ordinal)),
            "the last lines");
        string history = await HiveAsync("history pod/crash");
        Assert.Contains("| no database", history, StringComparison.Ordinal);
        Assert.Contains("crashed: container crash ended with exit code 3", history, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Get_diff_rollback_and_undelete_reach_back_after_a_compaction()
    {
        await MakeAsync("far");
        string then = await Cluster.RevisionAsync();
        (await Cluster.KubectlAsync("patch", "-n", "far", "configmap/settings", "-p", """{"data":{"colour":"red"}}""")).Must();
        await CompactAsync(Cluster);

        ToolResult old = (await Cluster.HiveAsync("get", "-n", "far", "configmap/settings", "--at", then, "-o", "yaml")).Must();
        Assert.Contains("colour: blue", old.Output, StringComparison.Ordinal);
        Assert.Contains("from the timeline", old.Error, StringComparison.Ordinal);
        Assert.Matches("blue.*red", (await Cluster.HiveAsync("diff", "-n", "far", "--from", then)).Output);
        await HiveAsync($"rollback namespace/far --to {then} --yes");
        Assert.Contains("colour: blue", await HiveAsync("get -n far configmap/settings -o yaml"), StringComparison.Ordinal);

        (await Cluster.KubectlAsync("delete", "namespace", "far")).Must();
        await CompactAsync(Cluster);
        await HiveAsync("undelete namespace far");
        Assert.Contains("colour: blue", await HiveAsync("get -n far configmap/settings -o yaml"), StringComparison.Ordinal);
        (await Cluster.KubectlAsync("rollout", "status", "-n", "far", "deployment/web")).Must();
    }

    [Fact]
    public async Task A_timeline_that_is_left_in_place_outlives_a_restore()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string folder = Path.Combine(cluster.Folder, "queen-1"), saved = Path.Combine(cluster.Folder, "saved.snap");
        (await cluster.KubectlAsync("create", "namespace", "shop")).Must();
        (await cluster.HiveAsync("snapshot", "save", saved)).Must();
        await cluster.ApplyAsync("shop", Settings);
        string then = await cluster.RevisionAsync();
        await cluster.StopAsync("queen-1");
        Directory.Move(folder, folder + ".old");
        Directory.Move(Path.Combine(folder + ".old", "timeline"), Path.Combine(Directory.CreateDirectory(folder).FullName, "timeline"));
        (await cluster.HiveAsync("snapshot", "restore", saved, "--cluster", Path.Combine(cluster.Folder, "cluster.json"))).Must();
        await cluster.LookAgainAsync();
        await cluster.StartAllAsync();

        (await cluster.HiveAsync("get", "-n", "shop", "configmap/settings")).MustFail("not found");
        await cluster.Client.UntilAsync("/hive/v1/timeline?namespace=shop", timeline => timeline["entries"]!.AsArray() is var entries
            && entries.Any(entry => $"{entry!["type"]}" == "gap") && entries.Any(entry => $"{entry!["object"]?["name"]}" == "settings"),
            "the gap and the discarded change");
        Assert.Matches("no record of[^$]*configmap/settings +created", (await cluster.HiveAsync("history", "-n", "shop")).Output);
        (await cluster.HiveAsync("rollback", "-n", "shop", "configmap/settings", "--to", then, "--yes")).Must();
        (await cluster.HiveAsync("get", "-n", "shop", "configmap/settings")).Must();
    }

    [Fact]
    public async Task Every_queen_tells_the_same_night()
    {
        Needs.Root();
        var settings = new JsonObject { ["snapshotEntries"] = 100 };
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, settings, queens: 3, drones: 1);
        cluster.NodeTimeout = ClusterApi.ShortNodeTimeout;
        await cluster.StartAllAsync();
        Task UntilAsync(string queen, string what, Func<JsonNode, bool> isIt) =>
            UntilEntriesAsync(cluster, queen, what, entries => entries.Any(isIt));
        static Func<JsonNode, bool> Is(string type) => entry => $"{entry["type"]}" == type;

        await cluster.ApplyAsync("default", Settings);
        await cluster.KillAsync("drone-1");
        await UntilAsync("queen-1", "the lost node", Is("nodeLost"));
        cluster.Start("drone-1");
        await UntilAsync("queen-1", "the returned node", Is("nodeBack"));
        await cluster.KillAsync("queen-2", "queen-3");
        await UntilAsync("queen-1", "the present outage",
            entry => $"{entry["summary"]}".Contains("still has none", StringComparison.Ordinal));

        cluster.Start("queen-2");
        await cluster.UntilServingAsync("queen-2");
        (await cluster.KubectlAsync("delete", "configmap", "settings")).Must();

        // Snapshots replace the log. So queen-3, which was away, and queen-2, which loses its timeline, need the others.
        string[] segments = [.. cluster.Queens.Take(2)
            .Select(queen => Directory.GetFiles(Path.Combine(cluster.Folder, queen, "journal"), "*.seg").Order().First())];
        await cluster.WriteUntilAsync(() => !segments.Any(File.Exists), "both queens have dropped the start of their logs", 64 * 1024);
        // The leader may still have the dropped entries in its queue of messages for queen-3. A restart empties that.
        await Task.WhenAll(cluster.StopAsync("queen-1"), cluster.StopAsync("queen-2"));
        foreach (string queen in cluster.Queens) cluster.Start(queen);
        await cluster.UntilServingAsync("queen-3");
        await cluster.KillAsync("queen-2");
        Directory.Delete(Path.Combine(cluster.Folder, "queen-2", "timeline"), recursive: true);
        cluster.Start("queen-2");
        foreach (string queen in cluster.Queens)
        {
            await UntilAsync(queen, "the deletion", entry => Is("deleted")(entry) && $"{entry["user"]}" == "hive-admin");
            await UntilAsync(queen, "the ended outage", entry => $"{entry["summary"]}".Contains("queens had no", StringComparison.Ordinal));
            await UntilAsync(queen, "the lost node", Is("nodeLost"));
            await UntilEntriesAsync(cluster, queen, "no gap", entries => !entries.Any(Is("gap")));
            Assert.Single(await EntriesAsync(cluster, queen), entry => Is("created")(entry) && $"{entry["object"]!["name"]}" == "settings");
        }
        await Poll.UntilAsync(() => Regex.IsMatch(cluster.Printed("queen-3", "log"), "The timeline got the revisions .* from https"),
            () => $"queen-3 logs a copy from another queen:\n{cluster.Printed("queen-3", "log")}{cluster.Printed("queen-1", "log")}");
    }
}
