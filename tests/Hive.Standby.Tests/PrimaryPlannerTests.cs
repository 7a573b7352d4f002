namespace Hive.Standby.Tests;

/// <summary>Single decisions of the leader. The primary is a, and the standby b.</summary>
public sealed class PrimaryPlannerTests
{
    private const long Now = 100_000;

    private static readonly StandbyRecord Well =
        StandbyRecord.New("a", 60, default(Time).AddSeconds(1)) with { Standby = "b", IsStarted = true, HasCopy = true };

    private static readonly StandbyRecord Data = Well with { Partners = ["log"] }, Log = Well with { Partners = ["data"] };

    [Fact]
    public void Partners_fail_over_to_their_last_common_moment()
    {
        StandbyRecord[] next = Plan(Volume(Data, null, Copy(1, 2, 3)), Volume(Log, null, Copy(1, 2)));

        Assert.All(next, record => Assert.Equal(("b", At(2)), (record.Primary, record.Base)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Later_snapshot_on_the_new_primary_is_kept_if_a_partner_lacks_its_moment(bool hasPartner)
    {
        const long Mount = StandbyLimits.LeastMountId;
        VolumeBranch[] branches = [new(Well.Epoch, Well.Epoch, "a"), new(Mount, Well.Epoch, "a")];
        Dictionary<string, long> labels = Enumerable.Range(1, 3).ToDictionary(number => $"{At(number)}", _ => Mount);
        VolumeStanding VolumeOf(StandbyRecord record) =>
            Volume(record with { Branches = branches }, null, Copy(1, 2) with { Labels = labels });
        StandbyRecord record = (hasPartner ? Plan(VolumeOf(Data), VolumeOf(Log)) : Plan(VolumeOf(Well)))[0];

        // Without a partner, the drone has promoted the third snapshot, so the volume has its writes.
        SnapshotId[] present = [At(1), At(2), At(3), new(record.Epoch, 4, 4)];
        ReplicaReport report = Serving(1) with { Snapshots = present, Labels = labels, Mount = Mount + 1 };
        NodeStanding[] nodes = [new("a") { IsFenced = true }, new("b") { MayWrite = true, Suits = true, IsOpen = true }];
        for (int round = 0; round < 3; round++)
        {
            VolumeStanding volume = Volume(record, null, report with { Record = record });
            record = PrimaryPlanner.Plan(new VolumeGroup([volume], nodes, Now, Now))?[0] ?? record;
        }

        Assert.Equal(hasPartner ? new StandbyFork("b", At(3), Now, BackTo: At(2)) : null, record.LastFork);
        var state = new ReplicaFacts { HasImage = true, Snapshots = present, Labels = labels, LinkedEpoch = record.Epoch };
        Assert.Equal(hasPartner ? new ReplicaStep.KeepFork(At(3)) : null, new ReplicaPlanner("b", record).NextCleanup(state));
    }

    [Fact]
    public void Restored_partners_stay_together_if_a_node_remembers_the_failover_of_only_one()
    {
        StandbyRecord remembered = Plan(Volume(Data, null, Copy(1, 2)), Volume(Log, null, Copy(1, 2)))[0];
        VolumeStanding data = Volume(Data with { IsUnconfirmed = true }, null, Copy(1, 2) with { Record = remembered });
        VolumeStanding log = Volume(Log with { IsUnconfirmed = true }, null, Copy(1, 2, 3) with { Record = Log });

        StandbyRecord[] next = Plan(data, log);

        Assert.All(next, record => Assert.Equal(("b", At(2), true), (record.Primary, record.Base, record.IsUnconfirmed)));
        Assert.Equal("a", next[1].LastFailover!.From);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Restored_rollback_goes_on_only_if_a_partner_has_gone_back(bool hasGoneBack)
    {
        var change = new StandbyChange(StandbyChangeKind.Rollback, At(1));
        StandbyRecord data = hasGoneBack ? Data with { Base = At(1) } : Data with { Change = change };
        static VolumeStanding Restored(StandbyRecord record) => Volume(record with { IsUnconfirmed = true }, Serving(1, 2), Copy(2));

        StandbyRecord[] next = Plan(Restored(data), Restored(Log with { Change = change }));

        Assert.Equal((false, hasGoneBack ? change : null), (next[1].IsUnconfirmed, next[1].Change));
    }

    [Fact]
    public void Partners_without_a_common_moment_wait_for_a_user()
    {
        StandbyRecord next = Plan(Volume(Data, null, Copy(3)), Volume(Log, null, Copy(2)))[0];

        Assert.Equal(("a", "b"), (next.Primary, next.Problem!.Offer));
        Assert.Contains("different moments", next.Problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Volume_whose_partner_was_deleted_during_the_outage_waits_for_a_user()
    {
        StandbyRecord next = Plan(Volume(Data, null, Copy(3)))[0];

        Assert.Equal(("a", "b"), (next.Primary, next.Problem!.Offer));
        Assert.Contains("different moments", next.Problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Offer_prefers_the_later_of_two_snapshots_of_one_second()
    {
        SnapshotId later = At(3) with { UnixSeconds = At(2).UnixSeconds };
        StandbyRecord record = Well with { MaxLossSeconds = 0, Reached = new(later, Well.Epoch), Setback = new(At(2)) };
        ReplicaReport standby = Copy(2) with { Snapshots = [At(2), later] };
        ReplicaReport primary = Serving(2) with { Mount = StandbyLimits.LeastMountId };

        StandbyProblem problem = Settle(record, primary, standby).Problem!;

        Assert.Equal("b", problem.Offer);
    }

    [Theory]
    [InlineData(60, "b")]
    [InlineData(61, "a")]
    public void Late_standby_takes_over_only_within_the_allowed_loss(int seconds, string primary) =>
        Assert.Equal(primary, Plan(Volume(Well with { LateSince = Now - seconds }, null, Copy(1)))[0].Primary);

    [Fact]
    public void Lag_of_a_late_standby_includes_an_outage_of_the_queens()
    {
        StandbyRecord late = Well with { LateSince = Now - 30, LateSinceUnixSeconds = Now - 90 };

        Assert.Equal("a", Plan(Volume(late, null, Copy(1)))[0].Primary);
    }

    [Fact]
    public void Late_standby_waits_for_consent_if_the_clock_has_gone_back()
    {
        StandbyRecord late = Well with { LateSince = Now - 30, LateSinceUnixSeconds = Now + 7200 };

        Assert.Equal("a", Plan(Volume(late, null, Copy(1)))[0].Primary);
    }

    [Fact]
    public void New_partner_needs_a_new_copy() =>
        Assert.False(Plan(Volume(Well, Serving(1), Copy(1)) with { WantedPartners = ["log"] })[0].HasCopy);

    [Fact]
    public void Standby_that_has_lost_the_last_snapshot_of_an_idle_volume_has_no_copy() =>
        Assert.False(Plan(Volume(Well, Serving(1, 2) with { IsIdle = true }, Copy(1)))[0].HasCopy);

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Rollback_takes_all_partners_or_none(int oldestOfLog, bool goesBack)
    {
        var change = new StandbyChange(StandbyChangeKind.Rollback, At(1));
        VolumeStanding data = Volume(Data with { Change = change }, Serving(1, 3), Copy(3));

        StandbyRecord[] next = Plan(data, Volume(Log, Serving(oldestOfLog, 3), Copy(3)));

        Assert.All(next, record => Assert.Equal(goesBack ? change : null, record.Change));
    }

    [Fact]
    public void Rollback_that_cannot_save_the_present_files_lets_the_pods_start_again()
    {
        StandbyRecord record = Well with { Change = new(StandbyChangeKind.Rollback, At(1)) };

        StandbyRecord next = Plan(Volume(record, Serving(1) with { Current = null, Problem = "a subvolume" }, Copy(1)))[0];

        Assert.Equal((true, Well.Epoch), (next.IsSettled, next.Epoch));
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData("Job", 1)]
    [InlineData("ReplicaSet", 0)]
    public void Partners_divide_only_if_each_has_its_own_application(string? ownerOfLog, int partners)
    {
        static PersistentVolume Named(string folder) =>
            new() { Spec = new() { Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = folder } } };
        static Pod[] PodsOf(string? kind) =>
            kind is null ? [] : [new() { Metadata = new() { Uid = kind, OwnerReferences = [new() { Kind = kind, Controller = true }] } }];
        var data = new UsedVolume(Named("data"), Data, PodsOf("StatefulSet"));

        Assert.Equal(partners, VolumeUsers.PartnersOf(data, [data, new(Named("log"), Log, PodsOf(ownerOfLog))]).Length);
    }

    [Fact]
    public void Pending_rollback_ends_when_the_files_go_back()
    {
        StandbyRecord record = Well with { PendingRollback = new(At(1), "7", Now), Change = new(StandbyChangeKind.Rollback, At(1)) };

        Assert.Null(Plan(Volume(record, Serving(1, 2), Copy(2)))[0].PendingRollback);
        Assert.NotNull(Plan(Volume(record, null, Copy(2)))[0].PendingRollback);
    }

    [Theory]
    [InlineData(null, Now)]
    [InlineData(Now - 80_000, Now - 80_000)]
    [InlineData(Now - 90_000, null)]
    public void Pending_rollback_lasts_a_day_by_the_clock_of_the_leader(long? before, long? after)
    {
        StandbyRecord record = Well with { PendingRollback = new(At(1), "7", before) };

        Assert.Equal(after, Plan(Volume(record, Serving(1), Copy(1)))[0].PendingRollback?.UnixSeconds);
    }

    [Theory]
    [InlineData(null, "b")]
    [InlineData("Insufficient cpu", "a")]
    public void Failover_to_a_full_standby_needs_a_third_node_with_room(string? lackOfThird, string primary)
    {
        NodeStanding[] nodes = [new("a") { IsFenced = true }, Open("b", "Insufficient cpu"), Open("c", lackOfThird)];

        StandbyRecord next = PrimaryPlanner.Plan(new VolumeGroup([Volume(Well, null, Copy(1))], nodes, Now, Now))![0];

        Assert.Equal((primary, primary == "a" ? "b" : null), (next.Primary, next.Problem?.Offer));
    }

    [Fact]
    public void First_standby_is_a_node_with_room_for_the_pods()
    {
        NodeStanding[] nodes = [Open("a"), Open("b", "Insufficient cpu") with { FreeBytes = 9 }, Open("c")];
        StandbyRecord record = Well with { Standby = null, HasCopy = false };

        Assert.Equal("c", PrimaryPlanner.Plan(new VolumeGroup([Volume(record, Serving(1), null)], nodes, Now, Now))![0].Standby);
    }

    [Theory]
    [InlineData(null, StandbyChangeKind.Move)]
    [InlineData("Insufficient cpu", null)]
    public void Volume_whose_pod_cannot_start_moves_to_a_standby_with_room(string? lackOfStandby, StandbyChangeKind? change)
    {
        NodeStanding[] nodes = [Open("a", "Insufficient cpu"), Open("b", lackOfStandby)];
        var group = new VolumeGroup([Volume(Well, Serving(1), Copy(1))], nodes, Now, Now) { HasWaitingPod = true };

        Assert.Equal(change, PrimaryPlanner.Plan(group)?[0].Change?.Kind);
    }

    [Fact]
    public void Unused_volume_leaves_a_cordoned_node()
    {
        var group = new VolumeGroup([Volume(Well, Serving(1), Copy(1))], [Open("a") with { IsOpen = false }, Open("b")], Now, Now);

        Assert.Equal(StandbyChangeKind.Move, PrimaryPlanner.Plan(group)![0].Change?.Kind);
    }

    [Fact]
    public void Restored_record_keeps_an_unfinished_rollback_without_its_revision()
    {
        StandbyRecord record = Well with { IsUnconfirmed = true, PendingRollback = new(At(1), "7", Now) };

        Assert.Equal(new(At(1), "", Now), Plan(Volume(record, Serving(1), Copy(1)))[0].PendingRollback);
    }

    [Fact]
    public void Restored_record_offers_a_primary_that_has_become_a_folder()
    {
        var folder = new ReplicaReport { Snapshots = [], HasFolder = true };

        Assert.Equal("a", Plan(Volume(Well with { IsUnconfirmed = true }, folder, Copy(1)))[0].Problem!.Offer);
    }

    [Fact]
    public void Restored_record_names_a_silent_node_before_one_with_an_empty_disk()
    {
        var empty = new ReplicaReport { Snapshots = [] };

        StandbyRecord next = Plan(Volume(Well with { IsUnconfirmed = true }, empty, null))[0];

        Assert.Contains("b has not said", next.Problem!.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Warning_about_a_silent_standby_stays_under_a_new_leader()
    {
        StandbyRecord record = Well with { Problem = new("its standby b does not answer") };

        Assert.Equal(record.Problem, Plan(Volume(record, Serving(1), null))[0].Problem);
        Assert.Null(Plan(Volume(record, Serving(1), Copy(1)))[0].Problem);
    }

    [Fact]
    public void Change_to_local_does_not_wait_for_a_broken_standby()
    {
        StandbyRecord ended = Well with { IsEnded = true };
        ReplicaReport folder = Copy() with { HasImage = false, HasFolder = true };

        Assert.False(PrimaryPlanner.IsFinished(Volume(ended, folder, Copy(1))));
        Assert.True(PrimaryPlanner.IsFinished(Volume(ended, folder, Copy(1) with { IsBroken = true })));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void Idle_report_holds_until_its_drone_restarts(long process, bool holds)
    {
        var known = new KnownReports();
        var order = new ReplicaOrder("data", Well, 1);
        Dictionary<string, ReplicaReport> first = new() { ["data"] = Serving(1) with { IsIdle = true } }, none = [];
        known.Note([order], new HashSet<string>(), new(first, 1) { Process = 1 }, TimeSpan.Zero);

        known.Note([], new HashSet<string> { "data" }, new(none, 1) { Process = process }, TimeSpan.FromSeconds(10));

        Assert.Equal(holds, known.IsIdle(order));
        Assert.False(known.IsIdle(order with { Bytes = 2 }));
    }

    [Fact]
    public void Offer_of_an_abandoned_epoch_names_the_moment_of_the_failover()
    {
        StandbyRecord record = Well with { Serial = 9, Epoch = 9, Base = At(2), HasCopy = false };

        StandbyProblem problem = Plan(Volume(record, null, Copy(1, 2, 500)))[0].Problem!;

        Assert.EndsWith($"lacks what was written after {At(2).Taken}", problem.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(5, "b")]
    [InlineData(4, "a")]
    public void Standby_takes_over_by_itself_only_with_the_snapshot_that_it_has_confirmed(int newest, string primary) =>
        Assert.Equal(primary, Plan(Volume(Well with { Protected = new(At(5), Well.Epoch) }, null, Copy(newest)))[0].Primary);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Record_that_a_node_remembers_waits_until_the_pod_on_the_other_copy_has_stopped(bool isHeld)
    {
        StandbyRecord next = Plan(Volume(Well with { IsUnconfirmed = true }, Serving(5), Copy(1) with { IsHeld = isHeld }))[0];

        Assert.Equal(isHeld, next.IsUnconfirmed);
    }

    [Fact]
    public void Writes_under_a_record_that_has_forgotten_a_move_are_named_as_a_failover()
    {
        StandbyRecord moved = Well.Next() with { Epoch = Well.Serial + 1, Primary = "b", Standby = "a", Base = At(3) };

        StandbyRecord next = Plan(Volume(Well, Serving(3, 4), Copy(3) with { Record = moved }))[0];

        Assert.Equal(("b", "a", Well.Epoch), (next.Primary, next.LastFailover?.From, next.LastFailover?.Epoch));
    }

    [Fact]
    public void Claim_adopts_a_forgotten_move_with_its_partner_although_its_own_serial_is_higher()
    {
        StandbyRecord moved = Well.Next() with { Epoch = Well.Serial + 1, Primary = "b", Standby = "a", Base = At(3) };
        StandbyRecord restored = Well with { IsUnconfirmed = true };
        StandbyRecord raised = restored with { Serial = moved.Serial + 100 };
        VolumeStanding data = Volume(restored, Serving(3), Copy(3) with { Record = moved with { Partners = ["log"] } });
        VolumeStanding log = Volume(raised, Serving(3), Copy(3) with { Record = moved with { Partners = ["data"] } });

        StandbyRecord[] next = Plan(data, log with { Name = "log" });

        Assert.Equal(["b", "b"], next.Select(record => record.Primary));
        Assert.True(next[1].Serial > raised.Serial);
    }

    [Fact]
    public void Claim_does_not_return_to_an_earlier_epoch_without_its_partner()
    {
        StandbyRecord present = Well.Next() with { Epoch = Well.Serial + 1, Base = At(3), IsUnconfirmed = true };
        StandbyRecord ofFork = Well with { Primary = "b", Standby = null, Serial = present.Serial + 100 };
        VolumeStanding data = Volume(present with { Partners = ["log"] }, Serving(3), Copy(3) with { Record = ofFork });
        VolumeStanding log = Volume(present with { Partners = ["data"] }, Serving(3), Copy(3));

        StandbyRecord[] next = Plan(data, log);

        Assert.Equal([present.Epoch, present.Epoch], next.Select(record => record.Epoch));
        Assert.True(next[0].Serial > ofFork.Serial);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("a", false)]
    public void Claims_of_one_pod_are_confirmed_together_and_by_one_consent(string? accepted, bool staysUnconfirmed)
    {
        StandbyRecord restored = Well with { IsUnconfirmed = true };
        VolumeStanding proven = Volume(restored with { Standby = null, Accepted = accepted }, Serving(3), standby: null);
        VolumeStanding waiting = Volume(restored, Serving(3), standby: null) with { Name = "log" };

        StandbyRecord[] next = Plan(proven, waiting);

        Assert.Equal([staysUnconfirmed, staysUnconfirmed], next.Select(record => record.IsUnconfirmed));
    }

    [Fact]
    public void Node_with_a_forgotten_copy_returns_into_the_record_under_the_same_serial()
    {
        StandbyRecord next = RestoreRules.Recall(Well, ["a", "c"])!;

        Assert.Equal(["c"], next.Retired);
        Assert.Equal(Well.Serial, next.Serial);
        Assert.Null(RestoreRules.Recall(next, ["a", "c"]));
    }

    [Fact]
    public void Former_primary_without_its_image_is_asked_until_it_knows_that_it_has_no_role()
    {
        ReplicaReport empty = Copy() with { HasImage = false };

        Assert.True(RestoreRules.IsHolder("c", empty with { Record = Well with { Primary = "c" } }));
        Assert.False(RestoreRules.IsHolder("c", empty));
    }

    [Fact]
    public void Offer_of_a_former_primary_that_went_back_names_the_moment_of_its_setback()
    {
        var failover = new StandbyFailover("b", Well.Epoch, At(5), Now, new StandbySetback(At(2)));
        StandbyRecord record = Well with { Epoch = Well.Epoch + 1, Base = At(5), HasCopy = false, LastFailover = failover };

        StandbyProblem problem = Plan(Volume(record, null, Copy(6)))[0].Problem!;

        Assert.Equal(("b", At(2).UnixSeconds), (problem.Offer, problem.Moment));
    }

    [Fact]
    public void Stray_snapshot_is_named_although_its_node_has_a_plain_folder()
    {
        const long Former = 70, Present = 71;
        VolumeBranch[] branches = [new(Former, Well.Epoch, "a"), new(Present, Well.Epoch, "a", new SnapshotPlace(At(2), Former))];
        Dictionary<string, long> labels = new() { [$"{At(2)}"] = Former, [$"{At(3)}"] = Former };
        ReplicaReport primary = Serving(2) with { Labels = labels, Mount = Present };
        ReplicaReport other = Copy(3) with { Labels = labels, HasFolder = true };

        StandbyRecord next = Plan(Volume(Well with { Branches = branches, HasCopy = false }, primary, other))[0];

        Assert.Equal(("b", At(3)), (next.LastFork?.Node, next.LastFork?.Kept));
    }

    [Fact]
    public void Change_to_local_is_taken_back_if_the_primary_went_back_to_before_it()
    {
        StandbyRecord ended = Well.Next() with { IsUnconfirmed = true, IsEnded = true, Change = new(StandbyChangeKind.ToLocal) };

        StandbyRecord next = Plan(Volume(ended, Serving(5), Copy() with { Record = ended, HasImage = false }))[0];

        Assert.Equal((false, false, null), (next.IsUnconfirmed, next.IsEnded, next.Change));
    }

    [Fact]
    public void Primary_that_has_repeated_a_number_is_not_said_to_have_its_later_writes()
    {
        SnapshotId repeated = new(Well.Epoch, 3, At(3).UnixSeconds + 5), later = new(Well.Epoch, 4, At(3).UnixSeconds + 9);
        ReplicaReport primary = Serving(2) with { Snapshots = [At(2), repeated, later], Mount = Well.Epoch };

        StandbyRecord next = Plan(Volume(Well with { Reached = new(At(3), Well.Epoch) }, primary, Copy(2, 3)))[0];

        Assert.NotNull(next.Setback);
        Assert.False(next.Setback.BackTo?.UnixSeconds >= At(3).UnixSeconds);
    }

    [Fact]
    public void Accepted_primary_is_not_asked_again_for_a_snapshot_whose_number_it_has_repeated()
    {
        const long Resumed = StandbyLimits.LeastMountId, Accepted = Resumed + 1;
        SnapshotId repeated = At(3) with { UnixSeconds = 10 }, later = At(4) with { UnixSeconds = 11 };
        var accepted = new VolumeBranch(Accepted, Well.Epoch, "a", new(later, Resumed)) { RepeatsFrom = repeated };
        StandbyRecord record = Well with { Branches = [new(Resumed, Well.Epoch, "a"), accepted], HasCopy = false };
        Dictionary<string, long> labels = new[] { At(2), At(3), repeated, later }.ToDictionary(one => $"{one}", _ => Resumed);
        ReplicaReport primary = Serving(2) with { Snapshots = [At(2), repeated, later], Labels = labels, Mount = Accepted };

        StandbyRecord next = Settle(record, primary, Copy(2, 3) with { Labels = labels });

        Assert.Equal((null, At(3)), (next.Setback, next.LastFork?.Kept));
    }

    [Fact]
    public void Returning_standby_keeps_its_copy_after_a_resumed_primary_has_passed_its_numbers()
    {
        const long Mount = StandbyLimits.LeastMountId;
        SnapshotId repeated = At(3) with { UnixSeconds = 10 }, tip = At(9) with { UnixSeconds = 16 };
        StandbyRecord record = Well with { Branches = [new(Mount, Well.Epoch, "a")], Reached = new(tip, Mount) };
        Dictionary<string, long> labels = new[] { At(2), At(3), At(4), repeated, tip }.ToDictionary(one => $"{one}", _ => Mount);
        ReplicaReport primary = Serving(2) with { Snapshots = [At(2), repeated, tip], Labels = labels, Mount = Mount };

        StandbyRecord next = Settle(record, primary, Copy(2, 3, 4) with { Labels = labels });

        Assert.Equal((null, At(4)), (next.Setback, next.LastFork?.Kept));
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(3, true)]
    public void Retired_standby_removes_its_image_only_if_the_primary_has_not_repeated_its_numbers(int timeOfMissed, bool isRemoved)
    {
        const long Mount = StandbyLimits.LeastMountId;
        SnapshotId[] missed = [At(3) with { UnixSeconds = timeOfMissed }];
        StandbyRecord record = Well with { Branches = [new(Mount, Well.Epoch, "a")], Retired = ["c"], MissedByRetired = missed };
        Dictionary<string, long> labels = new() { [$"{At(4)}"] = Mount };
        var state = new ReplicaFacts { HasImage = true, Snapshots = [At(4)], Labels = labels };

        Assert.Equal(isRemoved, new ReplicaPlanner("c", record).NextCleanup(state) is ReplicaStep.RemoveImage);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Primary_of_another_history_needs_the_known_snapshot_despite_its_higher_numbers(bool hasSnapshot)
    {
        const long Known = StandbyLimits.LeastMountId, Unlisted = Known + 1;
        VolumeBranch[] branches = [new(Well.Epoch, Well.Epoch, "a"), new(Known, Well.Epoch, "a")];
        StandbyRecord record = Well with { Branches = branches, Reached = new(At(3), Known) };
        Dictionary<string, long> labels = new() { [$"{At(3)}"] = Known, [$"{At(9)}"] = Unlisted };
        ReplicaReport primary = (hasSnapshot ? Serving(3, 9) : Serving(9)) with { Record = record, Labels = labels, Mount = Unlisted + 1 };

        StandbyRecord next = Plan(Volume(record, primary, Copy()))[0];

        Assert.Equal(hasSnapshot, next.Setback is null);
    }

    [Theory]
    [InlineData(60, "b")]
    [InlineData(61, "a")]
    public void Standby_without_a_confirmed_snapshot_takes_over_only_within_the_limit(int gapSeconds, string primary)
    {
        var reached = new SnapshotPlace(new SnapshotId(Well.Epoch, 6, At(5).UnixSeconds + gapSeconds), Well.Epoch);

        Assert.Equal(primary, Plan(Volume(Well with { Reached = reached }, null, Copy(5)))[0].Primary);
    }

    [Theory]
    [InlineData(5, true)]
    [InlineData(6, false)]
    public void Standby_that_lacks_writes_from_before_an_outage_of_the_queens_must_catch_up(int newest, bool hasCopy)
    {
        StandbyRecord record = Well with { Protected = new(At(5), Well.Epoch) };
        ReplicaReport booted = Serving(4, newest) with { LagSeconds = null, Mount = StandbyLimits.LeastMountId };

        StandbyRecord next = Plan(Volume(record, booted, Copy(5)))[0];

        Assert.True(next.Admits(StandbyLimits.LeastMountId));
        Assert.Equal(hasCopy, next.HasCopy);
    }

    [Fact]
    public void Offer_under_a_restored_record_promises_no_moment()
    {
        StandbyProblem problem = Plan(Volume(Well with { IsUnconfirmed = true }, null, Copy(5)))[0].Problem!;

        Assert.Equal(("b", null), (problem.Offer, problem.Moment));
        Assert.Contains("also lacks earlier writes", problem.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Primary_that_went_back_is_offered_if_its_pods_cannot_move()
    {
        StandbyRecord record = Well with { Setback = new(At(1)), Change = new(StandbyChangeKind.Move) };
        NodeStanding[] nodes = [new("a") { MayWrite = true }, new("b") { Suits = true, IsOpen = true }];
        var group = new VolumeGroup([Volume(record, Serving(1), Copy(5))], nodes, Now, Now) { Obstacle = "the pod p has no controller" };

        Assert.Equal("a", PrimaryPlanner.Plan(group)![0].Problem!.Offer);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Consent_ends_if_the_primary_returns_before_it_reports_under_the_present_record(bool isHeard)
    {
        StandbyRecord record = Well.Next() with { Accepted = "b", HasCopy = false };
        VolumeStanding volume = Volume(record, isHeard ? Serving(5) : null, standby: null);
        var primary = new NodeStanding("a") { MayWrite = true };

        StandbyRecord[]? next = PrimaryPlanner.Plan(new VolumeGroup([volume], [primary], Now, Now));

        Assert.Null(Assert.Single(next!).Accepted);
    }

    [Fact]
    public void Consent_ends_if_the_accepted_copy_goes_back()
    {
        StandbyRecord record = Well with { HasCopy = false };
        record = record.WithConsent(Plan(Volume(record, null, Copy(5)))[0].Problem!);

        StandbyRecord next = Plan(Volume(record, null, Copy(3)))[0];

        Assert.Equal(("a", null), (next.Primary, next.Accepted));
        Assert.Equal("b", Plan(Volume(record, null, Copy(5)))[0].Primary);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Folder_counts_as_a_loaded_backup_only_if_it_came_while_the_drone_ran(bool wasThere)
    {
        ReplicaReport folder = Copy() with { HasFolder = true, HadFolderAtStart = wasThere, Mount = StandbyLimits.LeastMountId };

        StandbyRecord next = Plan(Volume(Well with { Reached = new(At(5), Well.Epoch) }, folder, Copy(5)))[0];

        Assert.Equal((wasThere, wasThere), (next.Setback is not null, next.Origin == Well.Origin));
    }

    [Theory]
    [InlineData(true, "a has lost its data")]
    [InlineData(false, null)]
    public void Unstarted_volume_without_a_folder_is_lost_only_if_it_has_had_data(bool hasHadData, string? problem)
    {
        StandbyRecord record = Well with { Standby = null, IsStarted = false, HasCopy = false };

        StandbyRecord next = Plan(Volume(record, Copy() with { HasImage = false }, standby: null) with { HasHadData = hasHadData })[0];

        Assert.Equal(problem, next.Problem?.Text);
    }

    [Fact]
    public void Old_folder_stays_a_setback_after_the_cluster_has_gone_back()
    {
        ReplicaReport folder = Copy() with { HasFolder = true, HadFolderAtStart = true, Mount = StandbyLimits.LeastMountId };
        StandbyRecord record = Well with { Reached = new(At(5), Well.Epoch), Setback = new(null), IsUnconfirmed = true };

        StandbyRecord next = Settle(record, folder, Copy(5));

        Assert.Equal(Well.Origin, next.Origin);
        Assert.NotNull(next.Setback);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Writes_of_a_former_primary_under_other_queens_are_named_before_pods_start(bool isOfOtherQueens)
    {
        const long Listed = StandbyLimits.LeastMountId, Foreign = Listed + 1, NewMount = Listed + 2;
        long epoch = Well.Epoch + 1;
        VolumeBranch[] branches = [new(Listed, Well.Epoch, "b"), new(epoch, epoch, "a", new(At(2), Listed))];
        StandbyRecord record = Well with { Epoch = epoch, Base = At(2), Branches = branches };
        ReplicaReport primary = Serving(2) with { Record = record, Mount = NewMount };
        Dictionary<string, long> labels = new() { [$"{At(7)}"] = isOfOtherQueens ? Foreign : Listed };
        ReplicaReport former = Copy(7) with { Record = record, Labels = labels, OwnEpochs = [Well.Epoch] };

        StandbyRecord next = Plan(Volume(record, primary, former))[0];

        Assert.True(next.Admits(NewMount));
        Assert.Equal(isOfOtherQueens ? At(7) : null, next.LastFork?.Kept);
    }

    [Fact]
    public void Record_whose_branches_an_earlier_release_has_dropped_raises_no_alarm()
    {
        const long Mount = StandbyLimits.LeastMountId;
        Dictionary<string, long> labels = new() { [$"{At(1)}"] = Mount + 1, [$"{At(2)}"] = Mount, [$"{At(3)}"] = Mount };
        ReplicaReport primary = Serving(1, 2, 3) with { Labels = labels, Mount = Mount }, standby = Copy(1, 2) with { Labels = labels };

        StandbyRecord next = Plan(Volume(Well, primary, standby))[0];
        next = Plan(Volume(next, primary with { Record = next }, standby with { Record = next }))[0];

        Assert.True(next.Admits(Mount));
        Assert.Equal((true, null), (next.HasCopy, next.LastFork));
    }

    [Fact]
    public void Failover_from_a_disk_without_the_volume_promises_no_kept_files()
    {
        StandbyRecord record = Well with { Change = new(StandbyChangeKind.Move) };

        StandbyRecord next = Plan(Volume(record, Copy() with { IsLost = true }, Copy(5)))[0];

        Assert.Equal(("b", true), (next.Primary, next.LacksKeptFiles));
        Assert.False(Plan(Volume(Well with { LacksKeptFiles = true }, null, Copy(5)))[0].LacksKeptFiles);
    }

    [Fact]
    public void Snapshot_after_the_end_of_its_branch_is_not_demanded_of_the_primary()
    {
        const long Ended = StandbyLimits.LeastMountId, Present = Ended + 1;
        VolumeBranch[] branches = [new(Ended, Well.Epoch, "a"), new(Present, Well.Epoch, "a", new(At(1), Ended))];
        Dictionary<string, long> labels = new() { [$"{At(1)}"] = Ended, [$"{At(2)}"] = Ended, [$"{At(3)}"] = Present };
        ReplicaReport primary = Serving(1, 2) with { Labels = labels, Mount = Present }, standby = Copy(1) with { Labels = labels };
        StandbyRecord record = Plan(Volume(Well with { Branches = branches }, primary, standby))[0];

        primary = primary with { Record = record, Snapshots = [At(1), At(2), At(3)] };

        Assert.Null(Plan(Volume(record, primary, standby))[0].Setback);
    }

    private static SnapshotId At(int number) => new(Well.Epoch, number, number);

    private static ReplicaReport Copy(params int[] numbers) =>
        new() { Record = Well, HasImage = true, Snapshots = [.. numbers.Select(At)] };

    private static ReplicaReport Serving(params int[] numbers) =>
        Copy(numbers) with { IsServing = true, Current = At(numbers[^1]), LagSeconds = 1 };

    /// <param name="primary">Null if that node is fenced.</param>
    private static VolumeStanding Volume(StandbyRecord record, ReplicaReport? primary, ReplicaReport? standby)
    {
        Dictionary<string, ReplicaReport> reports = [];
        if (primary is not null) reports["a"] = primary;
        if (standby is not null) reports["b"] = standby;
        string name = record.Partners is ["data"] ? "log" : "data";
        return new VolumeStanding(name, record, reports, new LagWatch()) { WantedPartners = record.Partners };
    }

    /// <summary>Plans until the record stays, with drones that report the same under each record.</summary>
    private static StandbyRecord Settle(StandbyRecord record, ReplicaReport primary, ReplicaReport standby)
    {
        StandbyRecord next = Plan(Volume(record, primary with { Record = record }, standby with { Record = record }))[0];
        return next == record ? record : Settle(next, primary, standby);
    }

    private static NodeStanding Open(string name, string? lack = null) =>
        new(name) { MayWrite = true, Suits = true, IsOpen = true, Lack = lack };

    private static StandbyRecord[] Plan(params VolumeStanding[] volumes)
    {
        var standby = new NodeStanding("b") { MayWrite = true, Suits = true, IsOpen = true };
        NodeStanding primary = volumes[0].ReportOf("a") is null ? new("a") { IsFenced = true } : standby with { Name = "a" };
        return PrimaryPlanner.Plan(new VolumeGroup(volumes, [primary, standby], Now, Now)) ?? [.. volumes.Select(volume => volume.Record)];
    }
}
