using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Hive's main job, on real processes. It needs neither root nor another program.</summary>
[InQuickRun]
public sealed class FailoverTests
{
    private const string Web = "/apis/apps/v1/namespaces/default/deployments/web";

    [Fact]
    public async Task Three_queens_and_a_drone_deploy_lose_their_leader_and_go_on()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 3, drones: 1);
        await cluster.StartAllAsync();
        using KubernetesClient client = cluster.Kubernetes();
        string example = await File.ReadAllTextAsync(Path.Combine(Tool.Repository, "examples", "example-deployment.yaml"));
        string manifest = Path.Combine(cluster.Folder, "web.yaml");
        // The cluster chooses the node port, because a demo on this machine may hold the example's.
        await File.WriteAllTextAsync(manifest, example.Replace("nodePort: 30080", "", StringComparison.Ordinal));

        (await cluster.HiveAsync("apply", "-f", manifest)).Must();
        HashSet<string> before = await UntilPodsAnswerAsync(client, 3);
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "failover/", pause: TimeSpan.FromMilliseconds(20));
        await writer.MoreAsync(10, "before the leader is killed");

        string leader = await cluster.LeaderAsync();
        await cluster.KillAsync(leader);
        await writer.MoreAsync(10, "without the first leader");
        JsonNode four = JsonNode.Parse("""{"spec":{"replicas":4}}""")!;
        await Poll.UntilAsync(
            async () => (await client.PatchAsync(Web, four, KubernetesClient.MergePatch, CancellationToken.None)).Ok, "a queen scales web");
        Assert.ProperSuperset(before, await UntilPodsAnswerAsync(client, 4));

        cluster.Start(leader);
        await cluster.UntilServingAsync(leader);
        await writer.StopAsync();
        await writer.MustAllBeThereAsync(cluster);
    }

    /// <summary>Calls the Service until this many pods have answered, and returns their answers.</summary>
    private static async Task<HashSet<string>> UntilPodsAnswerAsync(KubernetesClient client, int pods)
    {
        ApiAnswer service = await client.GetAsync("/api/v1/namespaces/default/services/web", CancellationToken.None);
        Uri address = new UriBuilder("http", "127.0.0.1", (int)service.Body!["spec"]!["ports"]![0]!["nodePort"]!).Uri;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero });
        var answers = new HashSet<string>(StringComparer.Ordinal);
        string failure = "";
        await Poll.UntilAsync(async () =>
        {
            try
            {
                answers.Add(await http.GetStringAsync(address));
            }
            catch (HttpRequestException notYet)
            {
                failure = notYet.Message;
            }
            return answers.Count == pods;
        }, () => $"{pods} pods answer at {address}; so far {string.Join(", ", answers)}; the last failure: {failure}");
        return answers;
    }
}
