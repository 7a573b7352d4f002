using System.Text;
using Hive.Client.Etcd;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd;

/// <summary>Tests the promises of the store with real processes that are killed.</summary>
public sealed class ConsistencyTests(ITestOutputHelper output)
{
    private const int LeaderKills = 10;

    /// <summary>
    /// Two processes use two queens. 1,000 times, one writes a value, and the other must read it at
    /// once.
    /// </summary>
    private const int Rounds = 1000;

    [Fact]
    [Trait(TestRun.Length, TestRun.Minutes)]
    public async Task Acknowledged_writes_survive_ten_leader_kills()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "k/");
        var gaps = new List<double>();
        for (int kill = 1; kill <= LeaderKills; kill++)
        {
            string leader = await cluster.LeaderAsync();
            await writer.MoreAsync(20, $"before kill {kill}");
            int before = writer.Count;
            await cluster.KillAsync(leader);
            await writer.MoreAsync(20, $"after kill {kill} ({leader})");
            gaps.Add(writer.WorstGapSince(before));
            cluster.Start(leader);
            await cluster.UntilServingAsync(leader);
        }
        gaps.Sort();
        output.WriteLine(
            $"{writer.Count} acknowledged; write gap at each kill, ms: {string.Join(", ", gaps.Select(g => $"{g:0}"))}; median {gaps[gaps.Count / 2]:0}, worst {gaps[^1]:0}");
        await writer.MustAllBeThereAsync(cluster);
    }

    /// <summary>The leader hands over first. Clients of both APIs get their answers, or are sent to another queen.</summary>
    [Fact]
    public async Task Normal_stop_of_a_leader_costs_no_client_a_request()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using SteadyClients clients = SteadyClients.Start(cluster.Profile);
        for (int stop = 1; stop <= 3; stop++)
        {
            string leader = await cluster.LeaderAsync();
            await using SteadyWriter writer = SteadyWriter.Start(cluster, $"{stop}/", leader);
            await writer.MoreAsync(50, $"through {leader}");
            await cluster.StopAsync(leader);
            await writer.MoreAsync(20, $"after {leader} was stopped");
            Assert.Equal(0, writer.Unanswered);
            cluster.Start(leader);
            await cluster.UntilServingAsync(leader);
            await writer.MustAllBeThereAsync(cluster);
        }
        await clients.MustAllHaveSucceededAsync();
    }

    [Fact]
    public async Task Power_cut_of_all_queens_loses_no_acknowledged_write()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using SteadyWriter writer = SteadyWriter.Start(cluster, "k/");
        for (int cut = 1; cut <= 3; cut++)
        {
            await writer.MoreAsync(100, $"before cut {cut}");
            await cluster.KillAsync([.. cluster.Queens]);
            foreach (string queen in cluster.Queens) cluster.Start(queen);
            foreach (string queen in cluster.Queens) await cluster.UntilServingAsync(queen);
        }
        await writer.MoreAsync(1, "after the last cut");
        await writer.MustAllBeThereAsync(cluster);
    }

    [Fact]
    public async Task Write_through_one_queen_is_visible_at_once_through_another()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        int done = 0;
        using var stop = new CancellationTokenSource();
        Task killer = KillLeadersAsync(cluster, () => Volatile.Read(ref done), stop.Token);
        int unknown = 0;
        using EtcdClient first = cluster.Etcd("queen-1"), second = cluster.Etcd("queen-2"), third = cluster.Etcd("queen-3");
        EtcdClient[] clients = [first, second, third];
        for (int round = 0; round < Rounds; round++)
        {
            string key = $"b3/{round}";
            string writerQueen = cluster.Queens[round % 3], readerQueen = cluster.Queens[(round + 1) % 3];
            EtcdClient writer = clients[round % 3], reader = clients[(round + 1) % 3];
            EtcdAnswer put = await writer.PutAsync(Encoding.UTF8.GetBytes(key), "x"u8.ToArray(), CancellationToken.None);
            done = round;
            if (put.Error is not null)
            {
                unknown++;
                continue;
            }
            EtcdAnswer got = new(0, [], 0, "not asked");
            await Poll.UntilAsync(
                async () => (got = await reader.GetAsync(Encoding.UTF8.GetBytes(key), false, 0, 0, CancellationToken.None)).Error is null,
                $"{readerQueen} answers");
            Assert.True(got.Pairs.Count == 1, $"{key} was acknowledged by {writerQueen} and is not read through {readerQueen}");
        }
        await stop.CancelAsync();
        await killer;
        output.WriteLine($"{Rounds} rounds, {unknown} writes of unknown fate");
        Assert.True(unknown < Rounds / 4, $"{unknown} of {Rounds} writes had no answer");
    }

    private static async Task KillLeadersAsync(TestCluster cluster, Func<int> progress, CancellationToken stop)
    {
        for (int next = 100; !stop.IsCancellationRequested && next < Rounds; next += 200)
        {
            await Poll.UntilAsync(() => stop.IsCancellationRequested || progress() >= next, $"round {next} is reached");
            if (stop.IsCancellationRequested) return;
            string leader = await cluster.LeaderAsync();
            await cluster.KillAsync(leader);
            cluster.Start(leader);
            await cluster.UntilServingAsync(leader);
        }
    }
}
