using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;
using Xunit;

namespace Hive.Tests.Volumes;

/// <summary>The choice of <c>hive volume rollback --to TIME</c>. The second epoch begins with the snapshot of second 10.</summary>
public sealed class RollbackTimeTests
{
    private const long First = 1, Second = 9;

    private static readonly SnapshotId Base = new(First, 1, 10), Left = new(First, 2, 20), Final = new(First, 3, 30);
    private static readonly SnapshotId Newest = new(Second, 4, 40);

    private static readonly StandbyRecord AfterFailover = StandbyRecord.New("a", 60, default(Time).AddSeconds(First)) with
    {
        Epoch = Second,
        Base = Base,
        Branches = [new(First, First, "b"), new(Second, Second, "a", new(Base, First))],
    };

    [Theory]
    [InlineData(5, null)]
    [InlineData(35, 10L)]
    [InlineData(45, 40L)]
    public void Snapshot_that_a_failover_has_left_behind_is_passed_over(long time, long? taken) =>
        Assert.Equal(taken, Choose(AfterFailover, time)?.UnixSeconds);

    [Fact]
    public void Snapshot_of_a_former_primary_with_a_late_time_is_passed_over()
    {
        StandbyRecord record = AfterFailover with { Branches = [new(First, First, "a"), new(Second, Second, "b", new(Base, First))] };

        Assert.Equal(Base, Choose(record, 35));
    }

    [Fact]
    public void Snapshot_from_before_a_loaded_backup_is_not_chosen() =>
        Assert.Null(Choose(AfterFailover with { Origin = Second, Base = null, Branches = [] }, 35));

    [Fact]
    public void Time_that_a_rollback_has_undone_can_still_be_chosen()
    {
        var rollback = new VolumeBranch(Second, Second, "a", new(Base, First)) { Undone = new(Final, First) };

        Assert.Equal(Left, Choose(AfterFailover with { Branches = [new(First, First, "a"), rollback] }, 25));
    }

    [Fact]
    public void Time_that_a_rollback_of_an_earlier_release_has_undone_can_still_be_chosen() =>
        Assert.Equal(Left, Choose(AfterFailover with { Branches = [], UndoPoints = [new(Final, 0, 0)] }, 25));

    private static SnapshotId? Choose(StandbyRecord record, long unixSeconds)
    {
        var primary = new ReplicaReport { Snapshots = [Base, Left, Final, Newest] };
        return RollbackPlan.Choose(record, primary, new Moment(null, DateTimeOffset.FromUnixTimeSeconds(unixSeconds)));
    }
}
