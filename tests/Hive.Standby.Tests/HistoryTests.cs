namespace Hive.Standby.Tests;

public sealed class HistoryTests
{
    private const int Hour = 3600;
    private static readonly StandbyRecord Fresh = StandbyRecord.New("a", 60, default(Time).AddSeconds(1));

    [Fact]
    public void Busy_volume_keeps_one_snapshot_for_each_hour_of_a_day()
    {
        SnapshotId[] kept = Prune(Fresh, new() { Snapshots = [.. Enumerable.Range(0, 6 * 30).Select(at => At(at * 600))] });

        long[] hours = [.. kept.SkipLast(StandbyLimits.RecentSnapshots).Select(snapshot => snapshot.UnixSeconds / Hour)];
        Assert.Equal(Enumerable.Range(5, 24).Select(hour => (long)hour), hours);
    }

    [Fact]
    public void State_of_a_quiet_week_stays_after_the_first_writes()
    {
        SnapshotId[] all = [At(0), .. Enumerable.Range(0, 9).Select(at => At((168 * Hour) + at))];

        Assert.Contains(At(0), Prune(Fresh, new() { Snapshots = all }));
    }

    [Fact]
    public void Undo_point_gives_way_only_to_a_lack_of_room()
    {
        StandbyRecord record = Fresh with { UndoPoints = [new(At(1), 5, 9)] };
        var state = new ReplicaFacts { Snapshots = [.. Enumerable.Range(0, 10).Select(At)], Delivered = At(3) };

        Assert.Contains(At(1), Prune(record, state));
        Assert.Equal([At(3), At(9)], Prune(record, state with { IsShortOfRoom = true }));
    }

    [Fact]
    public void Snapshot_that_may_follow_a_rollout_is_not_its_undo_point()
    {
        var watch = new RolloutWatch();
        watch.Read(10, Templates("old"), prepared: null);
        watch.Reported(At(1));
        watch.Read(11, Templates("old"), prepared: null);
        watch.Reported(At(2));
        watch.Read(15, Templates("new"), prepared: null);

        StandbyRecord record = watch.Complete(Fresh)!;

        Assert.Equal([new UndoPoint(At(1), 10, 15)], record.UndoPoints);
        Assert.Null(watch.Complete(record));
    }

    [Theory]
    [InlineData(9)]
    [InlineData(2)]
    public void Snapshot_that_a_restored_primary_has_lost_is_no_undo_point(int lostNumber)
    {
        var watch = new RolloutWatch();
        watch.Reported(At(9) with { Number = lostNumber });
        watch.Read(10, Templates("old"), prepared: null);
        watch.Reported(At(2));
        watch.Read(11, Templates("old"), prepared: null);
        watch.Read(15, Templates("new"), prepared: null);

        Assert.Equal(At(2), Assert.Single(watch.Complete(Fresh)!.UndoPoints).Snapshot);
    }

    [Fact]
    public void Prepared_snapshot_becomes_the_undo_point_under_a_new_leader()
    {
        StandbyRecord record = Fresh with { Prepared = new(At(2), "old", 12) };
        var watch = new RolloutWatch();
        watch.Read(15, Templates("new"), record.Prepared);

        StandbyRecord next = watch.Complete(record)!;

        Assert.Equal([new UndoPoint(At(2), 12, 15)], next.UndoPoints);
        Assert.Null(next.Prepared);
    }

    [Fact]
    public void Rollouts_do_not_displace_the_snapshot_that_undoes_a_rollback()
    {
        StandbyRecord record = Fresh with { UndoPoints = [new(At(0), 0, 0)] };
        var watch = new RolloutWatch();
        for (int rollout = 1; rollout < 20; rollout++)
        {
            watch.Reported(At(rollout));
            watch.Read(rollout, Templates($"{rollout}"), prepared: null);
            while (watch.Complete(record) is { } next) record = next;
        }

        Assert.Equal((At(0), StandbyLimits.UndoPoints + 1), (record.UndoPoints[0].Snapshot, record.UndoPoints.Count));
    }

    [Fact]
    public void Standby_keeps_the_last_moment_that_its_partner_has()
    {
        var state = new ReplicaFacts { Snapshots = [.. Enumerable.Range(0, 20).Select(At)], Common = At(5), IsShortOfRoom = true };

        Assert.Equal([At(3), At(4), At(5), At(19)], Prune(Fresh with { Partners = ["log"] }, state));
    }

    [Fact]
    public void Base_of_an_abandoned_epoch_is_a_stray_on_its_restored_primary()
    {
        const long Mount = StandbyLimits.LeastMountId;
        VolumeBranch[] branches =
        [
            new(Mount, Fresh.Epoch, "a"), new(9, 9, "b", new(At(10), Mount)), new(20, 20, "a", new(At(7), Mount)),
        ];
        var history = new VolumeHistory(Fresh with { Epoch = 20, Branches = branches });

        Assert.True(history.IsStray("b", At(10), Mount));
        Assert.False(history.IsStray("b", At(7), Mount));
    }

    [Fact]
    public void Primary_keeps_the_snapshots_that_can_show_that_it_went_back()
    {
        StandbyRecord record = Fresh with { Reached = new SnapshotPlace(At(30) with { UnixSeconds = 3 }, Fresh.Epoch) };
        var state = new ReplicaFacts
        {
            LinkedEpoch = Fresh.Epoch,
            Snapshots = [.. Enumerable.Range(1, 70).Select(At)],
            Delivered = At(5),
            Ahead = At(40) with { UnixSeconds = 4 },
        };

        IEnumerable<long> kept = Prune(record, state).Select(snapshot => (long)snapshot.Number);

        Assert.Equal([.. Enumerable.Range(5, 17), 30, 40, .. Enumerable.Range(55, 16)], kept);
    }

    private static TemplateSet Templates(string only) => new(new HashSet<string> { only }, only);

    private static SnapshotId At(int seconds) => new(Fresh.Epoch, seconds, seconds);

    private static SnapshotId[] Prune(StandbyRecord record, ReplicaFacts state)
    {
        while (SnapshotRetention.FindSurplus(record, state) is { } surplus)
        {
            state = state with { Snapshots = [.. state.Snapshots.Where(snapshot => snapshot != surplus)] };
        }
        return [.. state.Snapshots];
    }
}
