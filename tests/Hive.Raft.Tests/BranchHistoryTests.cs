using Hive.Histories;

namespace Hive.Raft.Tests;

public sealed class BranchHistoryTests
{
    /// <summary>Branch 1 has the positions 11 to 20, and branch 2 has 21 to 30. Older branches are forgotten.</summary>
    private static readonly BranchHistory History = new([new HistoryBranch(1, 10), new HistoryBranch(2, 20)], 30);

    [Theory]
    [InlineData(2, 20, 30, HistoryRelation.Same, 30L)]
    [InlineData(2, 20, 25, HistoryRelation.Behind, 25L)]
    [InlineData(1, 10, 20, HistoryRelation.Behind, 20L)]
    [InlineData(1, 10, 21, HistoryRelation.Forked, 20L)]
    [InlineData(2, 20, 31, HistoryRelation.Forked, 30L)]
    [InlineData(7, 20, 25, HistoryRelation.Forked, null)]
    [InlineData(7, 5, 10, HistoryRelation.Unknown, null)]
    public void Holder_with_one_branch_is_placed(ulong branch, long begin, long end, HistoryRelation relation, long? shared) =>
        Assert.Equal(new HistoryComparison(relation, shared), History.Compare(new BranchHistory([new HistoryBranch(branch, begin)], end)));

    [Fact]
    public void Holder_with_its_own_branch_has_forked_where_that_began()
    {
        var holder = new BranchHistory([new HistoryBranch(1, 10), new HistoryBranch(7, 15)], 99);

        Assert.Equal(new HistoryComparison(HistoryRelation.Forked, 15), History.Compare(holder));
        Assert.True(History.Compare(holder.Through(15)).IsContained);
    }

    [Fact]
    public void Later_decision_has_a_later_epoch_although_the_clock_is_behind()
    {
        ClusterEpoch first = default(ClusterEpoch).Next(new WallTime(1000));

        Assert.True(first.Next(new WallTime(5)) > first);
        Assert.NotEqual(first.Next(new WallTime(5)), first.Next(new WallTime(6)));
    }
}
