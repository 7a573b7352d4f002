using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.TestKit;

namespace Hive.EndToEnd.World;

/// <summary>
/// On a busy machine, queens may elect a leader at any time. What a test sees of their roles counts only
/// if the Raft term shows that no such election came between. All queens must run.
/// </summary>
public static class Leadership
{
    /// <param name="observe">Gets the leader's name. The caller asserts on the result, once.</param>
    /// <param name="electsOnce">Whether the observation itself has caused an election.</param>
    public static async Task<(string Leader, T Seen)> ObserveAsync<T>(
        TestCluster cluster, Func<string, Task<T>> observe, Func<T, bool>? electsOnce = null)
    {
        long start = Stopwatch.GetTimestamp();
        do
        {
            Member before = await AgreedLeaderAsync(cluster);
            T seen = await observe(before.Name);
            Member after = await AgreedLeaderAsync(cluster);
            long caused = electsOnce is not null && electsOnce(seen) ? 1 : 0;
            if (after.Term <= before.Term + caused) return (after.Name, seen);
        }
        while (Stopwatch.GetElapsedTime(start) < Poll.Limit);
        throw new TimeoutException($"for {Poll.Limit}, the queens held an election during every observation");
    }

    private static async Task<Member> AgreedLeaderAsync(TestCluster cluster)
    {
        Member[] all = [];
        await Poll.UntilAsync(async () =>
        {
            all = await Task.WhenAll(cluster.Queens.Select(queen => AskAsync(cluster, queen)));
            return all.Any(one => one.Leads) && all.All(one => one.Term == all[0].Term && one.Leader == all[0].Leader);
        }, () => $"all queens follow one leader: {string.Join(", ", all.AsEnumerable())}");
        return all.Single(one => one.Leads);
    }

    private static async Task<Member> AskAsync(TestCluster cluster, string queen)
    {
        using EtcdClient client = cluster.Etcd(queen);
        (JsonObject? status, _) = await client.StatusAsync(CancellationToken.None);
        long term = long.Parse(status?["raftTerm"]?.ToString() ?? "0", CultureInfo.InvariantCulture);
        return new Member(queen, $"{status?["header"]?["member_id"]}", $"{status?["leader"]}", term);
    }

    private sealed record Member(string Name, string Id, string Leader, long Term)
    {
        public bool Leads => Id.Length > 0 && Id == Leader;
    }
}
