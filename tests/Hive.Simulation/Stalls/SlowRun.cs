using Hive.Queen;
using Hive.Queen.Core;
using Hive.Simulation.Checkers;
using Hive.Simulation.Machines;
using Hive.Simulation.Renewals;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Stalls;

/// <summary>
/// Runs one seed in which all members are equally slow. They must keep their leader and their clients,
/// replace a killed leader, and fail over quickly as soon as they are fast again.
/// </summary>
internal sealed class SlowRun : IRun
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(250);

    /// <summary>The longest adapted election time-out is 2 s. The rest is for one split vote.</summary>
    private static readonly TimeSpan QuickElection = TimeSpan.FromSeconds(3);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly CommittedLog _committed = new(new KeyModel());
    private readonly SimRandom _random;
    private readonly Trace _trace;
    private readonly SlowPlan _plan;
    private readonly Cluster _cluster;
    private readonly SimWatchdog[] _watchdogs;
    private int _openCalls;
    private bool _storesAreSlow;
    private TimeSpan _slowElection;
    private TimeSpan _quickElection;

    public SlowRun(RunOptions options)
    {
        (_options, _random) = (options, new SimRandom(options.Seed));
        _trace = new Trace(_timeline, options.Trace);
        _plan = new SlowPlan(
            Slowness.Draw(_random), Members: _random.Pick([3, 3, 5]), HasSlowStores: _random.OneIn(4),
            Pause: TimeSpan.FromSeconds(_random.Pick([0, 1, 10, 45])), Partition: TimeSpan.FromSeconds(_random.Pick([0, 0, 30])),
            options.Length ?? TimeSpan.FromSeconds(30));
        QueensPlan sound = QueensPlan.Draw(_random.Fork(), without: Faults.OfQueens, _plan.Length) with
        {
            Members = _plan.Members,
            Learners = 0,
            Versions = Versions.New,
            // With smaller limits than those of production, a sync would store only a few entries.
            AppendBytes = new Raft.RaftLimits().AppendBytes,
            InflightMessages = new Raft.RaftLimits().InflightMessages,
            TrailingEntries = new QueenLimits().TrailingEntries,
        };
        _cluster = new Cluster(_timeline, _trace, _random.Fork(), sound, options.Mutant, _committed);
        _watchdogs = [.. _cluster.Members.Select(member => new SimWatchdog(member))];
    }

    /// <summary>Time for a seal, a split vote, the two votes of an election and its first entry.</summary>
    private TimeSpan SlowElection => (2 * QuickElection) + (8 * (_plan.Slowness.LongestSync + _plan.Slowness.RoundTrip));

    private IEnumerable<SimMember> Running => _cluster.Members.Where(member => member.IsUp);

    private bool AllFollow => _cluster.Leader?.Core!.Raft is { } leader && Running.All(member =>
        !member.HasDamage && member.Core!.Raft.Leader == leader.Self && member.Core.Raft.AppliedIndex == leader.LastIndex);

    public void Go()
    {
        _ = AwaitLeader(SlowElection, "cluster-is-founded");
        var holder = new LeaseHolder(_timeline, _random.Fork(), _cluster, _options.Mutant, seconds: 10);
        holder.Start();
        Pass(2 * Look);
        Violation.Unless(holder.HasRenewedLease, "lease-is-granted", Describe);
        SlowDown();
        Serve();

        SimMember killed = _cluster.Leader!;
        killed.Crash();
        _slowElection = AwaitLeader(SlowElection, "slow-majority-elects");
        Serve();

        Slowness.None.ApplyTo(_cluster);
        killed.Start();
        // The two syncs of a seal may have just begun.
        Pass(2 * _plan.Slowness.LongestSync);
        _ = AwaitLeader(SlowElection, "stall-ends-with-fault");
        Partition();
        _cluster.Leader!.Crash();
        _quickElection = AwaitLeader(QuickElection, "failover-is-quick-again");
        // The new leader has given the lease its full time, and the client must renew it once more.
        Pass(holder.Life / 2);
        Pass(holder.Stop());
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps,
        [
            ("entries", (long)_committed.LastIndex.Value), ("elections", _cluster.Elections),
            ("ms of slow failover", (long)_slowElection.TotalMilliseconds),
            ("ms of quick failover", (long)_quickElection.TotalMilliseconds),
        ]);

    /// <summary>The round trip grows in steps, because one long silence rightly causes an election.</summary>
    private void SlowDown()
    {
        const int Steps = 4;
        for (int step = 1; step <= Steps; step++)
        {
            _cluster.Network.RoundTrip = _plan.Slowness.RoundTrip * step / Steps;
            Pass(Look);
        }
        _plan.Slowness.ApplyTo(_cluster);
    }

    /// <summary>Calls all members, and then pauses them together. Each call must succeed under the same leader.</summary>
    private void Serve()
    {
        SimMember leader = _cluster.Leader!;
        Term term = leader.Core!.Raft.Term;
        _storesAreSlow = _plan.HasSlowStores;
        for (TimeSpan end = _timeline.Now + _plan.Length; _timeline.Now < end || _openCalls > 0;)
        {
            if (_timeline.Now < end) Call(_random.Pick(Running.ToArray()));
            PassUnder(leader, term, Look);
        }
        _storesAreSlow = false;
        foreach (SimMember member in Running) member.Pause(_plan.Pause);
        PassUnder(leader, term, _plan.Pause + QuickElection);
    }

    private void Call(SimMember member)
    {
        _openCalls += 2;
        var put = new MutateCommand(new PutOperation("k/0"u8.ToArray(), new byte[16]));
        member.Propose(put, answer => Answered(member, answer, "slow-write-completes"));
        member.Ask(number => new QueenInput.Read(number), answer => Answered(member, answer, "slow-read-completes"));
    }

    private void Answered(SimMember member, CoreAnswer answer, string promise)
    {
        _openCalls--;
        CheckServes(member);
        Violation.Unless(answer.Code == QueenCode.Ok, promise, () => $"member {member.Id} answers {answer.Code}");
    }

    private void Partition()
    {
        if (_plan.Partition == TimeSpan.Zero) return;
        foreach (SimMember from in Running)
        {
            foreach (SimMember to in Running) _cluster.Network.Cut(from.Id, to.Id);
        }
        Pass(_plan.Partition);
        _cluster.Network.Heal();
        _ = AwaitLeader(QuickElection, "failover-is-quick-again");
    }

    /// <summary>Returns how long it took until all running members had applied the log of one leader.</summary>
    private TimeSpan AwaitLeader(TimeSpan limit, string promise)
    {
        TimeSpan start = _timeline.Now;
        while (!AllFollow && _timeline.Now - start < limit) Pass(Look / 10);
        Violation.Unless(AllFollow, promise, () => $"after {limit}: {Describe()}");
        return _timeline.Now - start;
    }

    private void PassUnder(SimMember leader, Term term, TimeSpan time)
    {
        for (TimeSpan end = _timeline.Now + time; _timeline.Now < end;)
        {
            Pass(Look);
            bool stays = leader.IsLeader && leader.Core!.Raft.Term == term && leader.Core.HandedOver.Times == 0;
            Violation.Unless(stays, "slow-leader-stays", () => $"{Describe()}. {leader.Core!.HandedOver.Reason}");
        }
    }

    private void Pass(TimeSpan time)
    {
        if (_storesAreSlow) DelayStores();
        _timeline.RunUntil(_timeline.Now + time);
        foreach (SimWatchdog watchdog in _watchdogs)
        {
            watchdog.Look(onlyLoopPauses: false);
            Violation.Unless(!watchdog.HasShed, "equal-members-keep-clients", () => "a loop counts as blocked");
        }
        foreach (SimMember member in Running) CheckServes(member);
    }

    /// <summary>All members apply entries only every four seconds, as on starved processors.</summary>
    private void DelayStores()
    {
        foreach (SimMember member in Running.Where(member => member.ApplyStuckUntil + Look <= _timeline.Now))
        {
            member.ApplyStuckUntil = _timeline.Now + TimeSpan.FromSeconds(4);
        }
    }

    private void CheckServes(SimMember member)
    {
        if (member.Disk.SyncTime is null) return;
        QueenStall stall = member.Core!.Stall;
        Violation.Unless(!stall.IsOutdated && !stall.IsFault, "equal-members-keep-clients",
            () => $"member {member.Id} has {stall.Cause}, outdated: {stall.IsOutdated}. {Describe()}");
    }

    private string Describe() => string.Join(", ", Running.Select(member => member.Core!.Raft)
        .Select(raft => $"{raft.Self} is {raft.Role} in term {raft.Term} at {raft.AppliedIndex}"));

    private sealed record SlowPlan(Slowness Slowness, int Members, bool HasSlowStores, TimeSpan Pause, TimeSpan Partition, TimeSpan Length)
        : IPlan
    {
        public Faults Faults => Faults.None;

        public override string ToString() =>
            $"{Members} members, {Slowness}{(HasSlowStores ? ", slow stores" : "")}, pauses of {Pause.TotalSeconds} s";
    }
}
