namespace Hive.Standby.Tests;

/// <summary>A node deletes a snapshot only if the record proves that other data has its writes.</summary>
public sealed class StrayTests
{
    private const long Listed = StandbyLimits.LeastMountId;
    private const long Forgotten = StandbyLimits.LeastMountId + 1;
    private const long AlsoForgotten = StandbyLimits.LeastMountId + 2;
    private static readonly StandbyRecord Fresh = StandbyRecord.New("a", 60, default(Time).AddSeconds(1));

    [Fact]
    public void Snapshot_stays_if_the_present_data_descends_from_a_forgotten_branch()
    {
        var history = new VolumeHistory(PromotedFrom(new SnapshotPlace(At(5), Forgotten)));

        Assert.True(history.IsStray("b", At(4) with { UnixSeconds = 104 }, Listed));
        Assert.False(history.IsStray("b", At(4), Forgotten));
    }

    [Fact]
    public void Earlier_snapshot_with_the_number_of_the_base_stays()
    {
        var history = new VolumeHistory(PromotedFrom(new SnapshotPlace(At(5) with { UnixSeconds = 105 }, Listed)));

        Assert.True(history.IsStray("b", At(5), Listed));
    }

    [Fact]
    public void Stray_of_an_unrelated_branch_is_not_deleted_with_a_kept_fork()
    {
        StandbyRecord promoted = PromotedFrom(new SnapshotPlace(At(1), Listed));
        StandbyRecord record = promoted with { Standby = "b", LastFork = new StandbyFork("b", At(9), UnixSeconds: 100) };
        var labels = new Dictionary<string, long> { [$"{At(4)}"] = Forgotten, [$"{At(9)}"] = AlsoForgotten };
        var state = new ReplicaFacts { HasImage = true, Snapshots = [At(4), At(9)], Labels = labels };

        ReplicaStep? step = new ReplicaPlanner("b", record).NextCleanup(state);

        Assert.Equal(new ReplicaStep.KeepFork(At(9)), step);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Former_standby_keeps_its_image_until_the_leader_has_seen_the_new_copy(bool isInDoubt)
    {
        StandbyRecord record = Fresh with { Standby = "c", Retired = ["b"], HasCopy = true };
        var state = new ReplicaFacts { HasImage = true, Snapshots = [At(4)], IsCopyInDoubt = isInDoubt };

        ReplicaStep? step = new ReplicaPlanner("b", record).NextCleanup(state);

        Assert.Equal(isInDoubt ? null : new ReplicaStep.RemoveImage(), step);
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(12, false)]
    public void Own_snapshot_stays_if_it_was_handed_over_and_the_data_went_back_behind_it(int number, bool isStray)
    {
        StandbyRecord moved = PromotedFrom(new SnapshotPlace(At(9), Listed));
        var back = new VolumeBranch(30, 30, "b", new SnapshotPlace(At(4), Listed));
        var history = new VolumeHistory(moved with { Epoch = 30, Primary = "b", Base = At(4), Branches = [.. moved.Branches, back] });

        Assert.Equal(isStray, history.IsStray("a", At(number), Listed));
    }

    [Fact]
    public void Own_snapshot_stays_if_the_record_has_forgotten_the_mount_that_was_handed_over()
    {
        StandbyRecord moved = PromotedFrom(new SnapshotPlace(At(9), Forgotten));
        var back = new VolumeBranch(30, 30, "b", new SnapshotPlace(At(4), Listed));
        var history = new VolumeHistory(moved with { Epoch = 30, Primary = "b", Base = At(4), Branches = [.. moved.Branches, back] });

        Assert.True(history.IsStray("a", At(6), Listed));
    }

    [Fact]
    public void Snapshot_beyond_the_recorded_base_stays_on_the_node_that_took_over()
    {
        StandbyRecord promoted = PromotedFrom(new SnapshotPlace(At(5), Listed));
        var mount = new VolumeBranch(Listed + 3, 20, "c", new SnapshotPlace(At(6), Listed));
        var back = new VolumeBranch(30, 30, "b", new SnapshotPlace(At(4), Listed));
        StandbyRecord record = promoted with { Epoch = 30, Primary = "b", Base = At(4), Branches = [.. promoted.Branches, mount, back] };

        Assert.False(new VolumeHistory(promoted).IsStray("c", At(5), Listed));
        Assert.True(new VolumeHistory(promoted).IsStray("c", At(6), Listed));
        Assert.True(new VolumeHistory(record).IsStray("c", At(6), Listed));
    }

    /// <summary>The node c has taken over from a, with this snapshot.</summary>
    private static StandbyRecord PromotedFrom(SnapshotPlace start)
    {
        VolumeBranch[] branches = [new(Fresh.Epoch, Fresh.Epoch, "a"), new(Listed, Fresh.Epoch, "a"), new(20, 20, "c", start)];
        return Fresh with { Epoch = 20, Primary = "c", Base = start.Snapshot, Branches = branches };
    }

    private static SnapshotId At(int seconds) => new(Fresh.Epoch, seconds, seconds);
}
