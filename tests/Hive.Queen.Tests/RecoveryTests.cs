using Hive.Platform;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public class RecoveryTests
{
    private static readonly WallTime Now = new(DateTime.UtcNow.Ticks);

    private static QueenOptions OptionsOf(LocalCluster cluster, int member) => new()
    {
        Disk = new LinuxDisk(cluster.DirectoryOf(member)),
        Cluster = new ClusterId(0xBEE),
        Self = LocalCluster.IdOf(member),
    };

    [Fact]
    public async Task Last_member_can_continue_alone_with_its_data()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        int leader = await cluster.LeaderAsync();
        for (int i = 0; i < 30; i++) await cluster.MustPutAsync(leader, $"k{i}", $"v{i}");
        LogIndex last = cluster[leader].Store.AppliedIndex;
        for (int i = 0; i < 3; i++) await cluster.KillAsync(i);
        RecoveryPlan plan = QueenRecovery.KeepOnly(OptionsOf(cluster, leader), Now);
        Assert.True(plan.LastIndex >= last);
        Assert.Equal(2, plan.Forgotten.Length);
        await cluster.StartMemberAsync(leader);
        await cluster.MustPutAsync(leader, "alone", "yes");
        for (int i = 0; i < 30; i++) Assert.Equal($"v{i}", await cluster.ReadAsync(leader, $"k{i}"));
        Assert.Single(cluster[leader].Status.Members);
    }

    [Theory]
    [InlineData(FormatLevel.Sessions, false)]
    [InlineData(FormatLevel.Histories, true)]
    public async Task Recovery_begins_an_epoch_only_if_all_members_can_read_it(FormatLevel ofLastMember, bool beginsEpoch)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, start: false);
        cluster.OptionsOf = (at, options) => options with { HeldLevel = _ => at == 2 ? ofLastMember : null };
        for (int i = 0; i < 3; i++) await cluster.StartMemberAsync(i);
        await cluster.UntilAnnouncedAsync();
        for (int i = 0; i < 3; i++) await cluster.KillAsync(i);

        RecoveryPlan plan = QueenRecovery.KeepOnly(OptionsOf(cluster, 0), Now);

        using var storage = Storage.QueenStorage.OpenRemains(OptionsOf(cluster, 0));
        Assert.Equal((beginsEpoch, beginsEpoch), (plan.BeginsEpoch, storage.RememberedEpoch != default));
    }

    [Fact]
    public async Task Recovered_member_never_reuses_a_revision()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        int leader = await cluster.LeaderAsync();
        int behind = (leader + 1) % 3;
        await cluster.MustPutAsync(leader, "first", "v");
        await cluster.KillAsync(behind);
        Revision handedOut = default;
        for (int i = 0; i < 50; i++) handedOut = (await cluster.MustPutAsync(leader, $"k{i}", "v")).Revision;
        for (int i = 0; i < 3; i++)
        {
            if (i != behind) await cluster.KillAsync(i);
        }
        RecoveryPlan plan = QueenRecovery.KeepOnly(OptionsOf(cluster, behind), Now);
        Assert.True(plan.Revision < handedOut);
        await cluster.StartMemberAsync(behind);
        ApplyResult after = await cluster.MustPutAsync(behind, "after", "v");
        Assert.True(after.Revision > handedOut, $"{after.Revision} after {handedOut}");
        Assert.True(after.Revision > plan.GoesOnAt);
        // A read of a revision that this member never had gets an error, and not the data of another history.
        Assert.Equal(StoreError.Compacted, cluster[behind].Store.Snapshot().Hash(handedOut, out _));
    }

    [Fact]
    public async Task Inspection_before_a_recovery_changes_nothing()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        int leader = await cluster.LeaderAsync();
        await cluster.MustPutAsync(leader, "k", "v");
        for (int i = 0; i < 3; i++) await cluster.KillAsync(i);
        RecoveryPlan first = QueenRecovery.Inspect(OptionsOf(cluster, leader), Now);
        RecoveryPlan second = QueenRecovery.Inspect(OptionsOf(cluster, leader), Now);
        Assert.Equal((first.LastIndex, first.Revision, first.GoesOnAt), (second.LastIndex, second.Revision, second.GoesOnAt));
        for (int i = 0; i < 3; i++) await cluster.StartMemberAsync(i);
        await cluster.MustPutAsync(0, "three", "members");
        Assert.Equal(3, cluster[0].Status.Members.Length);

        QueenOptions empty = OptionsOf(cluster, leader) with { Disk = new LinuxDisk(Path.Combine(cluster.DirectoryOf(leader), "empty")) };
        Assert.Throws<QueenStartException>(() => QueenRecovery.Inspect(empty, Now));
    }

    [Fact]
    public async Task Revision_advances_more_after_a_longer_absence()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(1);
        await cluster.MustPutAsync(0, "k", "v");
        await cluster.KillAsync(0);
        WallTime end = QueenRecovery.Inspect(OptionsOf(cluster, 0), Now).LastAt;
        RecoveryPlan soon = QueenRecovery.Inspect(OptionsOf(cluster, 0), end);
        RecoveryPlan again = QueenRecovery.Inspect(OptionsOf(cluster, 0), new WallTime(end.Ticks + TimeSpan.TicksPerMinute));
        RecoveryPlan late = QueenRecovery.Inspect(OptionsOf(cluster, 0), new WallTime(Now.Ticks + TimeSpan.FromDays(365).Ticks));
        Assert.Equal(soon.Revision.Value + RevisionAdvance.AtLeast, soon.GoesOnAt.Value);
        Assert.Equal(soon.GoesOnAt.Value + (60 * RevisionAdvance.EachSecond), again.GoesOnAt.Value);
        Assert.True(late.GoesOnAt.Value >= late.Revision.Value + 364L * 86_400 * RevisionAdvance.EachSecond);
    }
}
