using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.Releases.Upgrades;

/// <summary>
/// Upgrades three queens one by one under load. In each mixed cluster both releases lead in turn,
/// while clients and controllers write through all queens.
/// </summary>
internal static class RollingUpgrade
{
    /// <summary>Of each writer. Together they are more than the entries between two comparisons of the queens' states.</summary>
    private const int WritesOfOneRound = 100;
    private const int Replicas = 2, WritersOfOneQueen = 2;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    public static async Task RunAsync(TestCluster cluster)
    {
        IReadOnlyList<string> queens = cluster.Queens;
        SteadyWriter[] writers = [.. Enumerable.Range(0, WritersOfOneQueen * queens.Count)
            .Select(i => SteadyWriter.Start(cluster, $"writer-{i}/", queens[i % queens.Count], Pause))];
        await using var counter = new ConditionalWriters(cluster);
        int rounds = 0;
        try
        {
            await RoundAsync(queens[0], "before the upgrade");
            for (int upgraded = 0; upgraded < queens.Count; upgraded++)
            {
                await Steps.RestartAsync(cluster, queens[upgraded]);
                await RoundAsync(queens[upgraded], $"{upgraded + 1} upgraded, a new queen leads");
                if (upgraded + 1 < queens.Count) await RoundAsync(queens[upgraded + 1], $"{upgraded + 1} upgraded, an old queen leads");
            }
            foreach (string queen in queens) await Steps.RestartAsync(cluster, queen);
            await RoundAsync(queens[0], "all restarted again");
            foreach (SteadyWriter writer in writers) await writer.StopAsync();
            int conditional = await counter.MustAllBeThereAsync();
            foreach (SteadyWriter writer in writers) await writer.MustAllBeThereAsync(cluster);
            (await cluster.HiveAsync("status")).Must();
            Console.WriteLine($"all queens have the {writers.Sum(writer => writer.Count)} puts and {conditional} conditional writes");
        }
        finally
        {
            foreach (SteadyWriter writer in writers) await writer.DisposeAsync();
        }

        async Task RoundAsync(string leader, string what)
        {
            Console.WriteLine(what);
            await Steps.MakeLeaderAsync(cluster, leader);
            await Steps.MustAgreeAsync(cluster);
            foreach (string queen in queens) await CreateObjectsAsync(cluster, queen, $"round-{rounds}-{queen}");
            await Task.WhenAll([counter.MoreAsync(), .. writers.Select(writer => writer.MoreAsync(WritesOfOneRound, what))]);
            await Steps.MustAgreeAsync(cluster);
            rounds++;
        }
    }

    /// <summary>Creates objects through one queen. Every queen must serve them, and the pods that controllers make.</summary>
    private static async Task CreateObjectsAsync(TestCluster cluster, string through, string name)
    {
        string core = $"/api/v1/namespaces/{name}", word = QueenClient.Base64(name);
        using KubernetesClient client = cluster.Kubernetes(through);
        await CreateAsync(client, "/api/v1/namespaces",
            $$$"""{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "{{{name}}}"}}""");
        await CreateAsync(client, core + "/secrets",
            $$$"""{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "item"}, "data": {"word": "{{{word}}}"}}""");
        await CreateAsync(client, $"/apis/apps/v1/namespaces/{name}/deployments", $$"""
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "item"},
             "spec": {"replicas": {{Replicas}}, "selector": {"matchLabels": {"app": "web"} },
                      "template": {"metadata": {"labels": {"app": "web"} },
                                   "spec": {"containers": [{"name": "web", "image": "hive.io/sample-web:1"}]} } } }
            """);
        foreach (string queen in cluster.Queens)
        {
            using var reader = new QueenClient(cluster, queen);
            await reader.UntilAsync(core + "/pods", list => list["items"] is JsonArray { Count: Replicas }, $"the pods of {name} exist");
            Assert.Equal(word, $"{(await reader.UntilAsync(core + "/secrets/item", _ => true, "the Secret"))["data"]?["word"]}");
        }
    }

    /// <summary>Repeats the request only if its outcome is open, as during an election.</summary>
    private static Task CreateAsync(KubernetesClient client, string collection, string item) => Poll.UntilAsync(async () =>
    {
        ApiAnswer answer = await client.CreateAsync(collection, JsonNode.Parse(item)!.AsObject(), CancellationToken.None);
        if (answer.Code is 0 or 429 or 503 or 504) return false;
        Assert.True(answer.Ok || answer.Reason == "AlreadyExists", $"{collection}: {answer.Message}");
        return true;
    }, $"an object is created in {collection}");
}
