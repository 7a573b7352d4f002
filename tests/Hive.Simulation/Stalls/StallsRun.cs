using Hive.Queen;
using Hive.Simulation.Checkers;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Stalls;

/// <summary>
/// Runs one seed: one member half works, and all others are sound. Progress is checked while the
/// fault lasts. Consecutive seeds go through all faults, each against a follower and the leader.
/// </summary>
internal sealed class StallsRun : IRun
{
    /// <summary>Five seconds until a member notices its stall, and one for an election and the move.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(250), Recovery = TimeSpan.FromSeconds(15);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly CommittedLog _committed = new(new KeyModel());
    private readonly Queue<Change> _changes = new();
    private readonly SimRandom _random;
    private readonly Trace _trace;
    private readonly StallsPlan _plan;
    private readonly Cluster _cluster;
    private FollowingNode? _node;
    private LogIndex _seenByLeader;

    public StallsRun(RunOptions options)
    {
        (_options, _random) = (options, new SimRandom(options.Seed));
        _trace = new Trace(_timeline, options.Trace);
        HalfFault[] faults = Enum.GetValues<HalfFault>();
        _plan = new StallsPlan(faults[options.Seed / 2 % (ulong)faults.Length], HitsLeader: options.Seed % 2 == 1,
            _random.Pick([3, 3, 5]), options.Length ?? Bound * 2);
        QueensPlan sound = QueensPlan.Draw(_random.Fork(), without: Faults.OfQueens, _plan.Length);
        sound = sound with { Members = _plan.Members, Learners = 0, Versions = Versions.New };
        _cluster = new Cluster(_timeline, _trace, _random.Fork(), sound, options.Mutant, _committed);
    }

    private bool AllAdvance => _cluster.Leader is not null && _cluster.Members.All(member =>
        member is { IsUp: true, HasDamage: false, Core.Stall.Cause: StallCause.None }
        && member.Store!.AppliedIndex == _committed.LastIndex);

    public void Go()
    {
        Settle();
        _timeline.RunUntil(_timeline.Now + _random.Between(Look, Look * 8));
        SimMember victim = _random.Pick(_cluster.Members.Where(member => member.IsLeader == _plan.HitsLeader).ToArray());
        SimMember[] sound = [.. _cluster.Members.Where(member => member != victim)];
        _node = new FollowingNode(_cluster.Members, victim, _timeline.Now);
        new HalfFaults(_timeline, _random.Fork(), _cluster).Strike(_plan.Fault, victim, _plan.Length);
        var watchdog = new SimWatchdog(victim);
        for (TimeSpan end = _timeline.Now + _plan.Length; _timeline.Now < end;)
        {
            var change = new Change(_timeline.Now);
            _changes.Enqueue(change);
            Write(change, _random.Pick(sound));
            _timeline.RunUntil(_timeline.Now + Look);
            Check(_node, sound);
            watchdog.Look(onlyLoopPauses: true);
        }
        bool isJudgedRight = watchdog.HasShed == (_plan.Fault == HalfFault.Pause);
        Violation.Unless(isJudgedRight || _plan.Length < Bound, "blocked-loop-is-noticed", () => $"the verdict is {watchdog.HasShed}");
        Settle();
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps,
        [("entries", (long)_committed.LastIndex.Value), ("elections", _cluster.Elections), ("moves", _node?.Moves ?? 0)]);

    /// <summary>Repeats the write each second until it is acknowledged. The value is large, so that a full disk matters soon.</summary>
    private void Write(Change change, SimMember through)
    {
        if (change.Index is not null) return;
        through.Propose(new MutateCommand(new PutOperation("k/0"u8.ToArray(), new byte[2048])),
            answer => change.Index ??= answer.Applied?.Index);
        _timeline.After(TimeSpan.FromSeconds(1), () => Write(change, through));
    }

    private void Check(FollowingNode node, SimMember[] sound)
    {
        node.Look(_timeline.Now);
        if (_cluster.Leader?.Store!.AppliedIndex is { } applied && applied > _seenByLeader) _seenByLeader = applied;
        while (_changes.TryPeek(out Change? change) && _timeline.Now - change.Begun >= Bound)
        {
            _changes.Dequeue();
            string what = $"the change of {change.Begun} is entry {change.Index}";
            Violation.Unless(change.Index <= node.Seen, "change-reaches-node", () => $"{what}, the node has {node.Seen}");
            Violation.Unless(change.Index <= _seenByLeader, "change-reaches-controllers", () => $"{what}, the leader has {_seenByLeader}");
        }
        foreach (SimMember member in sound)
        {
            Violation.Unless(!member.Core!.Stall.IsFault, "sound-member-is-ready", () => $"member {member.Id} {member.Core.Stall.Text}");
        }
    }

    private void Settle()
    {
        for (TimeSpan end = _timeline.Now + Recovery; _timeline.Now < end && !AllAdvance;) _timeline.RunUntil(_timeline.Now + Look);
        Violation.Unless(AllAdvance, "stall-ends-with-fault",
            () => string.Join(", ", _cluster.Members.Select(m => $"{m.Id}: {m.Core?.Stall.Cause} at {m.Store?.AppliedIndex}")));
    }

    private sealed record Change(TimeSpan Begun)
    {
        public LogIndex? Index { get; set; }
    }

    private sealed record StallsPlan(HalfFault Fault, bool HitsLeader, int Members, TimeSpan Length) : IPlan
    {
        public Faults Faults => Faults.None;

        public override string ToString() => $"{Members} members, {Fault} on {(HitsLeader ? "the leader" : "a follower")}";
    }
}
