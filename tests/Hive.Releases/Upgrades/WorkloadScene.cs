using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;
using static Hive.Releases.QueenClient;

namespace Hive.Releases.Upgrades;

/// <summary>
/// Workloads of a release that served Kubernetes 1.34 keep their containers through the upgrade, and
/// their manifests are still accepted. The drone goes first, so that earlier queens get its statuses.
/// </summary>
internal static class WorkloadScene
{
    private const string Pods = "/api/v1/namespaces/default/pods";
    private static readonly string[] Kinds = ["Deployment", "StatefulSet", "DaemonSet", "Job"];

    /// <summary>By the workloads' name. The release drops both fields, and Kubernetes 1.36 refuses the second.</summary>
    private static readonly Dictionary<string, string> Fields = new(StringComparer.Ordinal)
    {
        ["plain"] = "",
        ["later"] = "hostnameOverride: mail",
        ["misused"] = "hostnameOverride: not_valid",
    };

    public static async Task RunAsync(TestCluster cluster)
    {
        using var queen = new QueenClient(cluster, cluster.Queens[0]);
        await ApplyAsync(cluster, [.. Fields.Keys]);
        JsonNode running = await queen.UntilAsync(Pods, list => Items(list).Count(Runs) == Kinds.Length * Fields.Count, "all pods run");
        string[] revisions = await RevisionsAsync(queen);

        await UpgradeDroneAsync(cluster, queen);
        foreach (string name in cluster.Queens) await Steps.RestartAsync(cluster, name);
        ToolResult applied = await ApplyAsync(cluster, "plain", "misused");
        await RunProbeAsync(queen, "after-queens");

        Assert.Contains("Kubernetes would refuse", applied.Output + applied.Error, StringComparison.Ordinal);
        Assert.Equal(revisions, await RevisionsAsync(queen));
        Assert.Equal(ContainersOf(running), ContainersOf(await queen.AskAsync($"{Pods}?labelSelector=app")));
        await ApplyAsync(cluster, "later");
        await Poll.UntilAsync(async () => (await RevisionsAsync(queen)).Length == revisions.Length + 3, "the new field is rolled out");
    }

    private static async Task UpgradeDroneAsync(TestCluster cluster, QueenClient queen)
    {
        await cluster.KillAsync(cluster.Drones[0]);
        cluster.Program = Tool.Hive;
        cluster.Start(cluster.Drones[0]);
        await RunProbeAsync(queen, "after-drone");
    }

    /// <summary>A new pod that runs shows that the leader and the drone are at work.</summary>
    private static async Task RunProbeAsync(QueenClient queen, string name)
    {
        await queen.AskAsync(Pods, JsonNode.Parse($$"""
            {"metadata": {"name": "{{name}}"},
             "spec": {"containers": [{"name": "c", "image": "hive.io/sample-web:1", "resources": {"requests": {"cpu": "1m"} } }] } }
            """));
        await queen.UntilAsync($"{Pods}/{name}", Runs, $"{name} runs");
    }

    private static async Task<ToolResult> ApplyAsync(TestCluster cluster, params string[] names)
    {
        string file = Path.Combine(cluster.Folder, "workloads.yaml");
        await File.WriteAllLinesAsync(file, names.SelectMany(name => Kinds.Select(kind => Manifest(kind, name))));
        return (await cluster.HiveAsync("apply", "-f", file)).Must();
    }

    private static string Manifest(string kind, string name)
    {
        bool isJob = kind == "Job";
        string labels = $"{{app: {name}-{kind}}}";
        return $$"""
            ---
            apiVersion: {{(isJob ? "batch" : "apps")}}/v1
            kind: {{kind}}
            metadata: {name: {{name}}}
            spec:
              {{(isJob ? "" : $"selector: {{matchLabels: {labels}}}")}}
              template:
                metadata: {labels: {{labels}}}
                spec:
                  restartPolicy: {{(isJob ? "OnFailure" : "Always")}}
                  containers: [{name: c, image: "hive.io/sample-web:1", resources: {requests: {cpu: 1m} } }]
                  {{Fields[name]}}
            """;
    }

    private static async Task<string[]> RevisionsAsync(QueenClient queen)
    {
        JsonNode sets = await queen.AskAsync("/apis/apps/v1/replicasets");
        JsonNode revisions = await queen.AskAsync("/apis/apps/v1/controllerrevisions");
        return [.. Items(sets).Concat(Items(revisions)).Select(item => $"{item["metadata"]!["name"]}")];
    }

    private static string[] ContainersOf(JsonNode list) =>
        [.. Items(list).Select(pod => $"{pod["status"]!["containerStatuses"]?[0]!["containerID"]}")];

    private static bool Runs(JsonNode pod) => $"{pod["status"]?["phase"]}" == "Running";

    private static IEnumerable<JsonNode> Items(JsonNode list) => list["items"]!.AsArray().OfType<JsonNode>();
}
