using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Composing;

/// <summary>The volumes of a Compose project on two nodes.</summary>
public sealed class PlacementTests
{
    private const string Sleeper = "image: hive.io/host:1, command: sleep 600, stop_signal: SIGKILL";

    [Fact]
    public async Task Services_that_share_a_volume_get_one_node_and_no_apply_strands_them()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 2);
        Task<ToolResult> ApplyAsync(string services) => Tool.RunAsync(
            Tool.Hive, ["--profile", $"{cluster.Folder}/client.json", .. "apply -n shop -f - --wait --settle 0s".Split(' ')],
            input: $"name: shop\nservices:\n{services}\nvolumes: {{queue: , uploads: , rows: , dumps: }}", folder: cluster.Folder);
        static string Service(string name, string volumes, string more = "") =>
            $"  {name}: {{{Sleeper}, volumes: [{string.Join(", ", volumes.Split(' ').Select(Mount))}], {more}}}\n";
        static string Mount(string volume) => $"'{volume}:/mnt/{volume}:nocopy'";

        // Only the last service chooses a node, and the first one binds a claim of their group before it starts.
        string group = Service("worker", "queue") + Service("web", "queue uploads", "depends_on: [worker], x-hive: {node: NODE}");
        string other = Service("db", "rows", "x-hive: {node: drone-1}");
        (await ApplyAsync(group.Replace("NODE", "drone-2", StringComparison.Ordinal) + other)).Must();

        string apart = Service("worker", "queue") + Service("web", "queue uploads") + Service("db", "rows");
        (await ApplyAsync(apart)).Must();
        string[] pods = await ListPodsAsync(cluster);

        string joined = Service("worker", "queue") + Service("web", "queue uploads dumps") + Service("db", "rows dumps");
        ToolResult refusal = await ApplyAsync(joined);
        refusal.MustFail("nothing was changed");
        Assert.Equal(pods, await ListPodsAsync(cluster));

        string move = Regex.Match(refusal.Error, "`hive (volume move [^`]+)`").Groups[1].Value;
        (await cluster.HiveAsync(move.Split(' '))).Must();
        (await ApplyAsync(joined)).Must();
    }

    private static async Task<string[]> ListPodsAsync(TestCluster cluster)
    {
        JsonObject list = (await cluster.Client.GetAsync("/api/v1/namespaces/shop/pods", default)).Body!;
        return [.. list.Items().Where(pod => pod["metadata"]!["deletionTimestamp"] is null).Select(pod => $"{pod["metadata"]!["uid"]}")];
    }
}
