using Hive.Platform;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>
/// The most important promise: a write is acknowledged only if it is on the disks of a majority.
/// </summary>
public class DurabilityTests
{
    [Fact]
    public async Task Follower_with_a_held_disk_reports_a_committed_membership_change()
    {
        using var open = new ManualResetEventSlim();
        int held = -1;
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, LocalCluster.SteadyLeader, later: 1, start: false);
        cluster.DiskOf = at => new SyncDisk(new LinuxDisk(cluster.DirectoryOf(at)), () =>
        {
            if (at == Volatile.Read(ref held)) open.Wait();
        });
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        await cluster.UntilAnnouncedAsync();
        held = (await cluster.LeaderAsync() + 1) % 3;
        try
        {
            MembershipResult added = await cluster[held].AddMemberAsync(
                LocalCluster.IdOf(3), [$"tcp://{cluster.EndPointOf(3)}"], learner: true, default);
            Assert.Equal((QueenCode.Ok, MembershipOutcome.Ok), (added.Code, added.Outcome));
        }
        finally
        {
            open.Set();
        }
    }

    [Fact]
    public async Task Write_without_a_synced_majority_is_not_acknowledged()
    {
        using var open = new ManualResetEventSlim(true);
        int held = 0;
        void BeforeSync()
        {
            if (open.IsSet) return;
            Interlocked.Increment(ref held);
            open.Wait();
        }
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, LocalCluster.SteadyLeader, start: false);
        cluster.DiskOf = at => new SyncDisk(new LinuxDisk(cluster.DirectoryOf(at)), BeforeSync);
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        // A read would wait for a member's own entry that is committed and not yet on the leader's disk.
        await cluster.UntilAnnouncedAsync();
        int leader = await cluster.LeaderAsync();
        await cluster.MustPutAsync(leader, "k", "before");
        try
        {
            open.Reset();
            Task<ProposalResult> put = cluster[leader].ProposeAsync(LocalCluster.Put("k", "after"), CancellationToken.None).AsTask();
            await cluster.Eventually(() => Volatile.Read(ref held) >= 3, "all members wait for their disks");
            // Each read is a round trip to a majority. So an acknowledgement that was sent too early would have arrived.
            for (int i = 0; i < 3; i++) Assert.Equal("before", await cluster.ReadAsync(leader, "k"));
            Assert.False(put.IsCompleted);
            open.Set();
            Assert.Equal(QueenCode.Ok, (await put).Code);
            Assert.Equal("after", await cluster.ReadAsync(leader, "k"));
        }
        finally
        {
            open.Set();
        }
    }
}
