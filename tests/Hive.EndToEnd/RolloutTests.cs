using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>A large rolling update continues while leaders are killed, and always keeps enough pods available.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class RolloutTests
{
    private const int Replicas = 100, MaxUnavailable = 10;
    private const string Pods = ClusterApi.Core + "/pods?labelSelector=app%3Dshop";

    private static string Shop(int version) => $$$$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: shop}
        spec:
          replicas: {{{{Replicas}}}}
          strategy: {rollingUpdate: {maxSurge: 10, maxUnavailable: {{{{MaxUnavailable}}}}}}
          selector: {matchLabels: {app: shop}}
          template:
            metadata: {labels: {app: shop}}
            spec:
              terminationGracePeriodSeconds: 1
              containers: [{name: web, image: "hive.io/sample-web:1", env: [{name: VERSION, value: "{{{{version}}}}"}]}]
        """;

    [Fact]
    public async Task Update_of_a_hundred_pods_keeps_the_promised_availability_while_the_leader_is_killed_three_times()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 3, drones: 2);
        (await cluster.KubectlOfAsync("kubectl", Shop(1), "apply", "-f", "-")).Must();
        var patience = TimeSpan.FromMinutes(5);
        await Poll.UntilAsync(async () => await AvailableAsync(cluster) == Replicas, "all pods are available", patience);

        JsonNode before = await cluster.Client.UntilAsync(Pods, _ => true, "the pods before the update");
        (await cluster.KubectlOfAsync("kubectl", Shop(2), "apply", "-f", "-")).Must();
        for (int kill = 1; kill <= 3; kill++)
        {
            int some = kill * Replicas / 5;
            await Poll.UntilAsync(async () => await UpdatedAsync(cluster) >= some, $"{some} pods are updated", patience);
            string leader = await cluster.LeaderAsync();
            await cluster.KillAsync(leader);
            Assert.NotEqual(leader, await cluster.LeaderAsync());
            cluster.Start(leader);
            await cluster.UntilServingAsync(leader);
        }
        await Poll.UntilAsync(async () => await UpdatedAsync(cluster) == Replicas && await AvailableAsync(cluster) == Replicas,
            "the update is complete", patience);
        JsonNode after = await cluster.Client.UntilAsync(Pods, _ => true, "the pods after the update");
        List<int> counts = [];
        await Poll.UntilAsync(async () => (counts = await ReplayAsync(cluster, before, after)).Count > 0, "an unbroken watch");
        Assert.True(counts.Count > Replicas, $"the watch showed only {counts.Count} changes");
        int least = counts.Min();
        Assert.True(least >= Replicas - MaxUnavailable, $"only {least} pods were available");
    }

    private static async Task<int> AvailableAsync(TestCluster cluster) => await OfStatusAsync(cluster, "availableReplicas");

    private static async Task<int> UpdatedAsync(TestCluster cluster) => await OfStatusAsync(cluster, "updatedReplicas");

    private static async Task<int> OfStatusAsync(TestCluster cluster, string field)
    {
        ApiAnswer answer = await cluster.Client.GetAsync($"{ClusterApi.Apps}/deployments/shop", CancellationToken.None);
        // Right after a change, the status still counts the pods of the old template as updated.
        bool isCurrent = (long?)answer.Body?["status"]?["observedGeneration"] == (long?)answer.Body?["metadata"]?["generation"];
        return isCurrent ? (int?)answer.Body?["status"]?[field] ?? 0 : 0;
    }

    /// <summary>The number of ready pods after each change between two lists. Empty if the watch breaks.</summary>
    private static async Task<List<int>> ReplayAsync(TestCluster cluster, JsonNode before, JsonNode after)
    {
        HashSet<string> ready = ReadyIn(before), readyAtEnd = ReadyIn(after);
        long end = after.Items().Max(pod => RevisionOf(pod));
        List<int> counts = [];
        using var limit = new CancellationTokenSource(Tool.Timeout);
        await foreach (WatchLine line in cluster.Client.WatchAsync(Pods, $"{RevisionOf(before)}", limit.Token))
        {
            if (line.Type == "BOOKMARK") continue;
            if (line.Type == "ERROR")
            {
                Assert.True((int?)line.Object["code"] >= 500, line.Object.ToJsonString());
                break;
            }
            if (line.Type != "DELETED" && IsReady(line.Object)) ready.Add(NameOf(line.Object));
            else ready.Remove(NameOf(line.Object));
            counts.Add(ready.Count);
            if (RevisionOf(line.Object) >= end && ready.SetEquals(readyAtEnd)) return counts;
        }
        return [];
    }

    private static HashSet<string> ReadyIn(JsonNode list) => [.. list.Items().Where(pod => IsReady(pod)).Select(NameOf)];

    private static string NameOf(JsonNode pod) => $"{pod["metadata"]!["name"]}";

    private static long RevisionOf(JsonNode item) => long.Parse($"{item["metadata"]!["resourceVersion"]}", CultureInfo.InvariantCulture);

    private static bool IsReady(JsonNode? pod) =>
        pod?["metadata"]?["deletionTimestamp"] is null
            && (pod?["status"]?["conditions"] as JsonArray)?.Any(
                one => (string?)one?["type"] == "Ready" && (string?)one["status"] == "True") == true;
}
