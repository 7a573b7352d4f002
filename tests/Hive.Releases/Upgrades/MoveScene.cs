using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.Releases.Upgrades;

/// <summary>
/// Moves queens by the steps of the manual while two releases run together. Each release leads while
/// a queen of each release moves, and then all queens move at once.
/// </summary>
internal sealed class MoveScene(TestCluster cluster)
{
    private readonly Dictionary<string, string> _programs = cluster.Queens.ToDictionary(queen => queen, _ => cluster.Program);
    private int _moves;

    public static async Task RunAsync(TestCluster cluster)
    {
        var scene = new MoveScene(cluster);
        await scene.UpgradeAsync("queen-1");
        await scene.MoveAsync(leader: "queen-1", "queen-2");
        await scene.MoveAsync(leader: "queen-2", "queen-1");
        await scene.MoveAsync(leader: "queen-2", "queen-3");
        await scene.MoveAsync(leader: "queen-1", [.. cluster.Queens]);
        await scene.UpgradeAsync("queen-2");
        await scene.MoveAsync(leader: "queen-1", "queen-2");
        await scene.MoveAsync(leader: "queen-3", [.. cluster.Queens]);
    }

    /// <summary>Release e58f03fe does not write a new peer address to the log if the client address stays.</summary>
    public static async Task UpgradeUnrecordedAsync(TestCluster cluster)
    {
        var scene = new MoveScene(cluster);
        await cluster.KillAsync([.. cluster.Queens]);
        await scene.CorrectClusterFileAsync([.. cluster.Queens], "127.0.7.1", ["peer"]);
        await cluster.StartAllAsync();
        foreach (string queen in cluster.Queens) await scene.UpgradeAsync(queen);
        await Steps.MustAgreeAsync(cluster);
    }

    private Task UpgradeAsync(string queen)
    {
        _programs[queen] = Tool.Hive;
        return Steps.RestartAsync(cluster, queen);
    }

    private async Task MoveAsync(string leader, params string[] queens)
    {
        string host = $"127.0.7.{++_moves}";
        Console.WriteLine($"{leader} leads; {string.Join(", ", queens)} to {host}");
        await Steps.MakeLeaderAsync(cluster, leader);
        await cluster.KillAsync(queens);
        await CorrectClusterFileAsync(queens, host, ["peer", "etcd", "api"]);
        foreach (string queen in queens)
        {
            cluster.Program = _programs[queen];
            cluster.Start(queen);
        }

        bool IsThere(JsonNode? member) => $"{member?["peerURLs"]}".Contains(host, StringComparison.Ordinal)
            && $"{member?["clientURLs"]}".Contains(host, StringComparison.Ordinal);
        foreach (string queen in cluster.Queens)
        {
            using var client = new QueenClient(cluster, queen);
            await client.UntilAsync("/v3/cluster/member/list", list => list["members"]?.AsArray().Count(IsThere) == queens.Length,
                "the new addresses", new JsonObject());
            await client.UntilAsync("/v3/kv/put", _ => true, "a write", new JsonObject { ["key"] = QueenClient.Base64(host + queen) });
        }
        await Steps.MustAgreeAsync(cluster);
    }

    private async Task CorrectClusterFileAsync(string[] queens, string host, string[] keys)
    {
        foreach (JsonNode? entry in cluster.Description["queens"]!.AsArray().Where(entry => queens.Contains($"{entry!["name"]}")))
        {
            foreach (string key in keys) entry![key] = $"{host}:{$"{entry[key]}".Split(':')[1]}";
        }
        string file = Path.Combine(cluster.Folder, "cluster.json");
        await File.WriteAllTextAsync(file, cluster.Description.ToJsonString());
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", file])).Must();
        await cluster.LookAgainAsync();
    }
}
