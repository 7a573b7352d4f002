using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Checkers;
using Hive.Simulation.Clients;
using Hive.Simulation.Machines;
using Hive.Simulation.Moves;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation;

/// <summary>
/// Runs one seed: a phase with faults, and then a phase without them in which the cluster must make
/// progress again.
/// </summary>
internal sealed class QueensRun : IRun
{
    /// <summary>
    /// Time limits after the faults end: until there is progress again, and until all members agree
    /// after the last write.
    /// </summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(12);

    /// <summary>How long after the faults end the machines of removed members are switched off.</summary>
    private static readonly TimeSpan Retirement = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan Look = TimeSpan.FromSeconds(1);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly Trace _trace;
    private readonly QueensPlan _plan;
    private readonly KeyModel _model = new();
    private readonly CommittedLog _committed;
    private readonly HistoryChecker _history;
    private readonly LockChecker _locks;
    private readonly LeaseModel _leases = new();
    private readonly Cluster _cluster;
    private readonly Nemesis _nemesis;
    private readonly MoveNemesis? _moves;
    private readonly List<RegisterClient> _registers = [];
    private readonly List<LockClient> _lockers = [];
    private SuspiciousReader? _suspicious;
    private readonly List<WatchClient> _watches = [];

    public QueensRun(RunOptions options)
    {
        _options = options;
        var random = new SimRandom(options.Seed);
        _trace = new Trace(_timeline, options.Trace);
        _plan = DrawPlan(random.Fork(), options);
        _committed = new CommittedLog(_model);
        _history = new HistoryChecker(_committed, _model);
        _locks = new LockChecker(_timeline);
        _committed.Committed += OnCommitted;
        _cluster = new Cluster(_timeline, _trace, random.Fork(), _plan, options.Mutant, _committed);
        _nemesis = new Nemesis(_timeline, _trace, random.Fork(), _plan, _cluster);
        AddClients(random.Fork());
        if (options.Scenario == Scenario.Moves) _moves = new MoveNemesis(_timeline, _trace, random.Fork(), _plan, _cluster);
    }

    public void Go()
    {
        foreach (var client in _registers) client.Start();
        foreach (var client in _lockers) client.Start();
        foreach (var client in _watches) client.Start();
        _nemesis.Start();
        if (FormerFounderNemesis.Plays(_options)) _nemesis.StartFormerFounder();
        _moves?.Start();
        _timeline.RunUntil(_plan.Length);
        _nemesis.Heal();
        _moves?.Heal();
        RetireRemoved();
        RunUntil(Recovery, () => _timeline.Now > _plan.Length + Retirement && HasProgress && HasAgreement);
        CheckProgress();
        foreach (var client in _registers) client.Stopped = true;
        foreach (var client in _lockers) client.Stopped = true;
        _suspicious!.Stopped = true;
        RunUntil(Quiet, () => HasAgreement);
        CheckAgreement();
        if (!CanRecover() || _cluster.Members.FirstOrDefault(
            m => m.IsUp && m.Store!.AppliedIndex == _committed.LastIndex) is not { } complete)
        {
            return;
        }
        foreach (var client in _watches) client.CheckComplete(complete);
    }

    private static QueensPlan DrawPlan(SimRandom random, RunOptions options)
    {
        if (options.Scenario == Scenario.Moves) return MovesPlan.Draw(random, options.Without, options.Length);
        if (FormerFounderNemesis.Plays(options)) return FormerFounderNemesis.Plan(random, options);
        return QueensPlan.Draw(random, options.Without, options.Length);
    }

    /// <summary>Runs until the condition holds, or until the time limit.</summary>
    private void RunUntil(TimeSpan longest, Func<bool> arrived)
    {
        var end = _timeline.Now + longest;
        do _timeline.RunUntil(_timeline.Now + Look);
        while (_timeline.Now < end && !arrived());
    }

    private bool HasProgress => _registers.All(c => c.LastSuccessBegan > _plan.Length);

    private bool HasAgreement =>
        _cluster.CommittedMembership() is { IsJoint: false } membership && membership.Members.All(m =>
            _cluster.FindAt(m) is { IsUp: true, HasDamage: false } machine && machine.Store!.AppliedIndex == _committed.LastIndex);

    private void AddClients(SimRandom random)
    {
        var world = new ClientWorld(_timeline, _trace, PickMember, _committed, _model, _history, _locks, _options.Mutant);
        for (int i = 0; i < _plan.Clients; i++) _registers.Add(new RegisterClient(world, random.Fork(), $"c{i}", _plan.Keys, _plan.Think));
        _suspicious = new SuspiciousReader(world, random.Fork(), _plan.Keys);
        _cluster.CameUp += _suspicious.Started;
        _cluster.Elected += leader => _suspicious.Elected(leader, _cluster.Members);
        for (int i = 0; i < 2; i++) _lockers.Add(new LockClient(world, random.Fork(), $"l{i}"));
        for (int i = 0; i < 2; i++) _watches.Add(new WatchClient(world, random.Fork(), $"w{i}"));
    }

    private SimMember? PickMember(SimRandom random)
    {
        // Clients ask only members that are running. After many membership changes most machines are switched off, and clients
        // would waste their time with them.
        SimMember[] serving = [.. _cluster.Members.Where(m => m.IsUp && m.Core!.Raft.Membership.Find(m.Id) is not null)];
        // The same goes for copies, unless they have found a leader.
        if (_moves is not null) serving = [.. serving.Where(m => m.Core!.Stall.Cause == default && !m.Core.Raft.Leader.IsNone)];
        return serving.Length == 0 ? null : random.Pick(serving);
    }

    private void OnCommitted(Entry entry, Command? command, ApplyResult result)
    {
        _leases.Apply(entry, command, result);
        if (command is MutateCommand { Operation: TxnOperation { Success: [PutOperation put] } }
            && put.Key.Span.SequenceEqual(LockClient.LockKey)
            && result.Result is TxnResult { Succeeded: true }) _locks.Created(KeyModel.Text(put.Value));
    }

    /// <summary>Switches off the machines of removed members, as an operator would.</summary>
    private void RetireRemoved() => _timeline.After(Retirement, () =>
    {
        var membership = _cluster.CommittedMembership();
        if (membership.IsJoint) return;
        foreach (var member in _cluster.Members)
        {
            if (membership.Find(member.Id) is not null) continue;
            member.Crash();
            member.IsRetired = true;
        }
    });

    private void CheckProgress()
    {
        if (!CanRecover()) return;
        foreach (var client in _registers)
            Violation.Unless(client.LastSuccessBegan > _plan.Length, "progress-after-healing",
                () => $"a client's last success began at {client.LastSuccessBegan}, healed at {_plan.Length}\n{Describe()}");
    }

    private void CheckAgreement()
    {
        if (!CanRecover()) return;
        var membership = _cluster.CommittedMembership();
        foreach (var member in membership.Members)
        {
            var machine = _cluster.FindAt(member);
            Violation.Unless(machine is not null, "moved-member-returns", () => $"no machine is member {member.Id}\n{Describe()}");
            Violation.Unless(machine!.Dismissal is null, "only-former-member-is-dismissed", () => $"member {member.Id}\n{Describe()}");
            if (machine.IsRetired) continue;
            bool caughtUp = machine.IsUp && machine.Store!.AppliedIndex == _committed.LastIndex;
            Violation.Unless(caughtUp, "everyone-catches-up",
                () => $"member {member.Id} is at {machine.Store?.AppliedIndex}, the log ends at {_committed.LastIndex}\n{Describe()}");
            Violation.Unless(machine.ServesItsStore, "restarted-member-serves-again", () => $"member {member.Id} serves no data");
            Violation.Unless(!machine.HasDamage, "damage-is-repaired", () => $"member {member.Id} still reports damage");
        }
    }

    /// <summary>
    /// An operator must replace machines that cannot start any more because their snapshots are
    /// damaged. Progress can be expected only if enough others are left.
    /// </summary>
    private bool CanRecover()
    {
        var membership = _cluster.CommittedMembership();
        bool Works(MemberId id) => _cluster.Find(id) is { IsRetired: false };
        return membership.Quorum.Tally(id => Works(id)) == VoteOutcome.Won;
    }

    private string Describe() => string.Join('\n', _cluster.Members.Select(m => m.Core is not { } core ? $"{m.Id}: down {m.BrokenBecause}" :
        $"{m.Id}{m.Address.Describe(m.Membership)}: {core.Raft.Role} term {core.Raft.Term} leader {core.Raft.Leader} last {core.Raft.LastIndex} persisted {core.Raft.PersistedIndex} " +
        $"commit {core.Raft.CommitIndex} applied {m.Store!.AppliedIndex} {core.Raft.Membership}" +
        (core.Raft.RebuildProgress is { } rebuild ? $" {rebuild} silent {string.Join(' ', rebuild.Silent)}" : "") +
        $"{m.Damage} [{string.Join(' ', core.Raft.Peers)}]"));

    private (string, long)[] MoveCounts =>
        _moves is null ? [] : [("copies", _moves.Copies), ("moves", _cluster.Moves), ("relocations", _moves.Relocations)];

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps,
        [
            ("entries", (long)_committed.LastIndex.Value), ("elections", _cluster.Elections), ("faults", _nemesis.Strikes),
            ("writes", _history.Writes), ("reads", _history.Reads),
            ("watch events", _watches.Sum(w => w.Events)), ("locks", _locks.Acquisitions), .. MoveCounts,
        ]);
}
