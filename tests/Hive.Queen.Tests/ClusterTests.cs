using System.Collections.Immutable;
using System.Net.Sockets;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public class ClusterTests
{
    [Fact]
    public async Task Write_through_any_member_is_visible_at_once_on_all_others()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        await cluster.LeaderAsync();
        for (int i = 0; i < 60; i++)
        {
            await cluster.MustPutAsync(i % 3, $"k{i}", $"v{i}");
            Assert.Equal($"v{i}", await cluster.ReadAsync((i + 1 + i / 3 % 2) % 3, $"k{i}"));
        }
    }

    [Fact]
    public async Task Stopped_leader_hands_over_and_its_leadership_scope_ends()
    {
        // On a busy machine, an election can take longer than a member normally waits for it.
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, LocalCluster.SteadyLeader with { HandOver = Poll.Limit });
        int leader = await cluster.LeaderAsync();
        LeadershipScope scope = await cluster[leader].WaitForLeadershipAsync(CancellationToken.None).AsTask()
            .WaitAsync(Poll.Limit);
        await cluster.StopAsync(leader);
        Assert.True(scope.Lost.IsCancellationRequested);
        Assert.DoesNotContain(cluster.Lines, l => l.Contains("no other member took over"));
        await cluster.MustPutAsync((leader + 1) % 3, "after", "stop");
    }

    [Fact]
    public async Task Leadership_moves_to_the_requested_member()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, LocalCluster.SteadyLeader);
        int leader = await cluster.LeaderAsync();
        int target = (leader + 1) % 3;
        QueenCode code = await cluster[leader].TransferLeadershipAsync(LocalCluster.IdOf(target), CancellationToken.None);
        Assert.Equal(QueenCode.Ok, code);
        await cluster.Eventually(() => cluster[target].Status.IsLeader, "the named leader");
    }

    [Fact]
    public async Task Reads_by_lease_return_all_acknowledged_writes()
    {
        await using LocalCluster asking = await LocalCluster.StartAsync(3);
        await using LocalCluster leasing = await LocalCluster.StartAsync(3, readsByLease: true);
        foreach (LocalCluster cluster in (LocalCluster[])[asking, leasing])
        {
            int leader = await cluster.LeaderAsync();
            int i = 0;
            async Task<bool> LeasedAsync()
            {
                await cluster.MustPutAsync(i % 3, "key", $"{++i}");
                Assert.Equal($"{i}", await cluster.ReadAsync(leader, "key"));
                return cluster.Running.Any(m => m.Status.LeaseReads > 0);
            }
            for (int times = 0; times < 20; times++) await LeasedAsync();
            if (cluster == asking) Assert.False(await LeasedAsync());
            else await cluster.Eventually(LeasedAsync, "a read by lease");
        }
    }

    [Fact]
    public async Task Follower_rejects_control_batches()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, LocalCluster.SteadyLeader);
        int leader = await cluster.LeaderAsync();
        var batch = new ControlBatchCommand(new DecisionHeader(cluster[leader].Status.Term, 1, Revision.Empty, default, 1), []);
        Assert.Equal(QueenCode.NoLeader, (await cluster[(leader + 1) % 3].ProposeControlAsync(batch, CancellationToken.None)).Code);
        ProposalResult taken = await cluster[leader].ProposeControlAsync(batch, CancellationToken.None);
        Assert.Equal((QueenCode.Ok, StoreError.None), (taken.Code, taken.Applied!.Error));
        ProposalResult fenced = await cluster[leader].ProposeControlAsync(
            batch with { Header = batch.Header with { Leadership = new Term(999) } }, CancellationToken.None);
        Assert.Equal((QueenCode.Ok, StoreError.Fenced), (fenced.Code, fenced.Applied!.Error));
    }

    internal static async Task SameStateEverywhere(LocalCluster cluster)
    {
        await cluster.Eventually(() =>
        {
            var digests = cluster.Running.Select(m => m.Store.Digest).ToImmutableArray();
            return digests.All(d => d == digests[0]);
        }, "equal digests");
    }
}
