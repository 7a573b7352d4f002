namespace Hive.Standby.Tests;

/// <summary>How the leader replaces a standby. The primary is a, the standby b, and c is free.</summary>
public sealed class SuccessionTests
{
    private static readonly StandbyRecord Well =
        StandbyRecord.New("a", 60, default(Time).AddSeconds(1)) with { Standby = "b", IsStarted = true, HasCopy = true };

    private readonly LagWatch _watch = new();
    private readonly Dictionary<string, NodeStanding> _nodes = new() { ["a"] = Open("a"), ["b"] = Open("b"), ["c"] = Open("c") };
    private readonly Dictionary<string, ReplicaReport> _reports = new() { ["a"] = Serving(), ["b"] = Copy(), ["c"] = Empty() };
    private StandbyRecord _record = Well;
    private long _now = 100_000;

    [Fact]
    public void Standby_stays_until_the_target_of_a_move_has_a_copy()
    {
        _record = Well with { Target = "c" };

        Pass(seconds: 300);
        Assert.Equal(("b", "c", true), (_record.Standby, _record.Candidate, _record.HasCopy));

        _reports["c"] = Copy();
        Pass(seconds: 1);
        Assert.Equal(("c", null, true), (_record.Standby, _record.Candidate, _record.HasCopy));
    }

    [Fact]
    public void Standby_that_returns_before_the_candidate_has_a_copy_stays()
    {
        _reports.Remove("b");
        Pass(StandbyLimits.ReplaceAfterSeconds + 5);
        Assert.Equal(("b", "c"), (_record.Standby, _record.Candidate));

        _reports["b"] = Copy();
        Pass(seconds: 5);

        Assert.Equal(("b", null), (_record.Standby, _record.Candidate));
    }

    [Fact]
    public void Drained_standby_gets_more_time_before_a_whole_copy_begins()
    {
        _nodes["b"] = Open("b") with { IsCordoned = true, IsOpen = false };

        Pass(StandbyLimits.MaintenanceSeconds - 5);
        Assert.Null(_record.Candidate);

        Pass(seconds: 10);
        Assert.Equal("c", _record.Candidate);
    }

    [Fact]
    public void Standby_that_ends_its_reboot_gets_a_minute_to_take_transfers_again()
    {
        _nodes["b"] = Open("b") with { IsShuttingDown = true, IsOpen = false };
        Pass(seconds: 180);

        _nodes["b"] = Open("b") with { IsOpen = false };
        Pass(StandbyLimits.ReplaceAfterSeconds - 5);
        Assert.Null(_record.Candidate);

        Pass(seconds: 10);
        Assert.Equal("c", _record.Candidate);
    }

    [Fact]
    public void Drain_of_the_primary_does_not_wait_for_a_drained_standby()
    {
        foreach (string node in (string[])["a", "b"]) _nodes[node] = Open(node) with { IsCordoned = true, IsOpen = false };

        Pass(seconds: 3);

        Assert.Equal("c", _record.Candidate);
    }

    [Fact]
    public void Damaged_standby_takes_over_only_with_consent()
    {
        _reports["b"] = Copy() with { IsDamaged = true };
        _reports.Remove("a");
        _nodes["a"] = new("a") { IsFenced = true };

        Pass(seconds: 3);

        Assert.Equal(("a", "b"), (_record.Primary, _record.Problem!.Offer));
        Assert.Contains("cannot be read", _record.Problem.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, StandbyChangeKind.Move)]
    public void Volume_leaves_a_damaged_primary_only_for_a_checked_standby(bool awaitsCheck, StandbyChangeKind? change)
    {
        _reports["a"] = Serving() with { IsDamaged = true, IsHeld = true };
        _reports["b"] = Copy() with { AwaitsCheck = awaitsCheck };

        Pass(seconds: 5);

        Assert.Equal(change, _record.Change?.Kind);
    }

    private static NodeStanding Open(string name) => new(name) { MayWrite = true, Suits = true, IsOpen = true };

    private static ReplicaReport Empty() => new() { HasImage = true, Snapshots = [] };

    private static ReplicaReport Copy() => Empty() with { Snapshots = [new SnapshotId(Well.Epoch, 1, 1)] };

    private static ReplicaReport Serving() => Copy() with { IsServing = true, Current = Copy().Snapshots[0], LagSeconds = 1 };

    /// <summary>Plans once a second, with drones that follow each record at once.</summary>
    private void Pass(int seconds)
    {
        for (long end = _now + seconds; _now < end; _now++)
        {
            var reports = _reports.ToDictionary(pair => pair.Key, pair => pair.Value with { Record = _record });
            var group = new VolumeGroup([new("data", _record, reports, _watch)], [.. _nodes.Values], _now, _now) { HasPodOnPrimary = true };
            _record = PrimaryPlanner.Plan(group)?[0] ?? _record;
        }
    }
}
