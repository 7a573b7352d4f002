using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Volumes;

public sealed class StandbyCommandTests
{
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Restored_local_volume_points_to_the_image_that_has_replaced_its_folder(bool hasFolder, bool isEnded, bool isFound)
    {
        StandbyRecord record = StandbyRecord.New("n2", 60, default) with { IsEnded = isEnded };
        var report = new ReplicaReport { Record = record, Snapshots = [], HasFolder = hasFolder };
        var facts = new FolderFacts("v", hasFolder, true, 0, null) { Replica = report };
        var volume = new PersistentVolume { Spec = new() { ClaimRef = new() { Namespace = "shop", Name = "orders" } } };

        string advice = facts.FindForgottenStandby(volume) ?? "";

        Assert.Equal(isFound, advice.Contains("on n2; `hive volume class orders standby -n shop`", StringComparison.Ordinal));
    }

    [Fact]
    public void Rollback_names_the_other_snapshot_that_a_user_may_mean()
    {
        SnapshotId beforeJob = new(1, 1, 10), beforeDeployment = new(1, 2, 20);
        SnapshotId[] all = [beforeJob, beforeDeployment];
        StandbyRecord record = StandbyRecord.New("n", 60, default) with { UndoPoints = [new(beforeJob, 1, 5)] };
        Moment revision = new(7, null), time = new(null, DateTimeOffset.FromUnixTimeSeconds(15));

        Assert.Equal(beforeJob, RollbackPlan.FindDoubt(record, all, revision, beforeDeployment)?.Other);
        Assert.Equal(beforeDeployment, RollbackPlan.FindDoubt(record, all, time, beforeJob)?.Other);
        Assert.Null(RollbackPlan.FindDoubt(record with { UndoPoints = [] }, all, time, beforeJob));
    }

    [Theory]
    [InlineData(false, 2, true)]
    [InlineData(false, 1, false)]
    [InlineData(true, 2, false)]
    public void Drain_waits_until_the_standby_has_the_last_write(bool isHeld, int received, bool isDone)
    {
        var primary = new ReplicaReport { Snapshots = [], IsHeld = isHeld, Current = new(1, 2, 0) };

        Assert.Equal(isDone, StandbyHandover.IsDelivered(primary, new() { Snapshots = [new(1, received, 0)] }));
    }
}
