using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;
using static Hive.Releases.QueenClient;

namespace Hive.Releases.Upgrades;

/// <summary>What an operator does and checks during an upgrade.</summary>
internal static class Steps
{
    /// <summary>Stops a queen in order, and starts it with the program under test.</summary>
    /// <param name="meanwhile">What happens while it is stopped.</param>
    public static async Task RestartAsync(TestCluster cluster, string queen, Action? meanwhile = null)
    {
        Assert.True(cluster.IsRunning(queen), $"{queen} has ended by itself");
        await cluster.StopAsync(queen);
        meanwhile?.Invoke();
        cluster.Program = Tool.Hive;
        cluster.Start(queen);
        await cluster.UntilServingAsync(queen);
        using var client = new QueenClient(cluster, queen);
        await client.UntilAsync("/v3/kv/range", _ => true, "a linearizable read", new JsonObject { ["key"] = Base64("any") });
    }

    public static async Task MakeLeaderAsync(TestCluster cluster, string queen)
    {
        using var wanted = new QueenClient(cluster, queen);
        string id = $"{(await wanted.AskAsync("/v3/maintenance/status", new JsonObject()))["header"]!["member_id"]}";
        await Poll.UntilAsync(async () =>
        {
            string leader = await cluster.LeaderAsync();
            if (leader != queen) await TryHandOverAsync(cluster, leader, id);
            return leader == queen;
        }, $"{queen} leads");
    }

    /// <summary>The leader refuses while the other queen is behind or rebuilds itself.</summary>
    private static async Task TryHandOverAsync(TestCluster cluster, string leader, string id)
    {
        using var client = new QueenClient(cluster, leader);
        try
        {
            await client.AskAsync("/v3/maintenance/transfer-leadership", new JsonObject { ["targetID"] = id });
        }
        catch (HttpRequestException refused)
        {
            Console.WriteLine(refused.Message);
            await Task.Delay(TimeSpan.FromMilliseconds(500));
        }
    }

    /// <summary>All queens run, and have exactly the same keys at the newest revision of the first.</summary>
    public static async Task MustAgreeAsync(TestCluster cluster)
    {
        JsonNode? first = null;
        foreach (string queen in cluster.Queens)
        {
            Assert.True(cluster.IsRunning(queen), $"{queen} has ended by itself");
            using var client = new QueenClient(cluster, queen);
            long revision = first is null ? 0 : RevisionOf(first);
            JsonNode own = await client.UntilAsync("/v3/kv/range", _ => true, "all keys", Everything(revision));
            first ??= own;
            string? difference = Answers.DifferentPair(Answers.Pairs(first), Answers.Pairs(own));
            Assert.True(difference is null, $"{queen} differs from {cluster.Queens[0]} at revision {RevisionOf(first)}: {difference}");
        }
    }
}
