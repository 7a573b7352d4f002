using Hive.Simulation.Checkers;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Renewals;

/// <summary>
/// Runs one seed: drones keep their sessions and clients their leases under one kind of fault, and further
/// ones start meanwhile. Afterwards the cluster idles, and then one drone dies, and the clients stop.
/// </summary>
internal sealed class SessionsRun : IRun
{
    private const int EarlyDrones = 5, LateDrones = 2;
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(20), Recovery = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(9), LongestOpening = TimeSpan.FromSeconds(75);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly CommittedLog _committed = new(new KeyModel());
    private readonly List<CallingDrone> _drones = [];
    private readonly List<LeaseHolder> _holders = [];
    private readonly SimRandom _random;
    private readonly Trace _trace;
    private readonly SessionsPlan _plan;
    private readonly Cluster _cluster;
    private StoreSnapshot _newest = new KeyValueStore().Snapshot();
    private CallingDrone? _dead;

    public SessionsRun(RunOptions options)
    {
        (_options, _random) = (options, new SimRandom(options.Seed));
        _trace = new Trace(_timeline, options.Trace);
        _plan = SessionsPlan.Draw(options, _random);
        QueensPlan sound = QueensPlan.Draw(_random.Fork(), without: Faults.OfQueens, _plan.Length);
        sound = sound with { Members = _plan.Members, Learners = 0, Versions = Versions.New };
        if (_plan.Fault == SessionFault.SlowDisks)
        {
            // With smaller limits than those of production, a sync of 12 s would store only a few entries.
            var production = new Raft.RaftLimits();
            sound = sound with { AppendBytes = production.AppendBytes, InflightMessages = production.InflightMessages };
        }
        _cluster = new Cluster(_timeline, _trace, _random.Fork(), sound, options.Mutant, _committed);
    }

    private bool AllAreConfirmed =>
        _drones.TrueForAll(drone => drone.MayRunFencedPods) && _holders.TrueForAll(holder => holder.HasRenewedLease);

    public void Go()
    {
        for (int i = 0; i < EarlyDrones; i++) AddDrone();
        AddHolder(seconds: 4);
        AddHolder(seconds: 10);
        Settle();
        var nemesis = new SessionNemesis(_timeline, _random.Fork(), _cluster, _drones, _holders);
        nemesis.Start(_plan.Fault);
        for (int i = 0; i < LateDrones; i++) _timeline.After(_random.Between(Look, _plan.Length / 8), AddDrone);
        _timeline.After(_random.Between(Look, _plan.Length / 8), () => AddHolder(seconds: 10));
        RunFor(_plan.Length);
        bool mustBeOpen = _plan.KeepsFencedPods && _plan.Length > LongestOpening;
        Violation.Unless(!mustBeOpen || AllAreConfirmed, "session-opens-under-fault", () => "a new drone or client has no session");
        nemesis.Heal();
        Settle();
        CheckIdleWrites();
        CheckDeadDrone();
        RunFor(_holders.Max(holder => holder.Stop()));
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps,
        [
            ("entries", (long)_committed.LastIndex.Value), ("elections", _cluster.Elections), ("renewals", _drones.Sum(d => d.Renewals)),
            ("renewals of clients", _holders.Sum(holder => holder.Renewals)),
        ]);

    private void AddHolder(long seconds)
    {
        var holder = new LeaseHolder(_timeline, _random.Fork(), _cluster, _options.Mutant, seconds) { MustKeepLease = _plan.KeepsSessions };
        _holders.Add(holder);
        holder.Start();
    }

    private void AddDrone() => _drones.Add(new CallingDrone($"n{_drones.Count}", _timeline, _random.Fork(), _cluster, _options.Mutant));

    /// <summary>Waits until the last fault has ended, and all drones have been confirmed for a while.</summary>
    private void Settle()
    {
        TimeSpan end = _timeline.Now + Recovery;
        for (int calm = 0; calm < 15; calm = AllAreConfirmed ? calm + 1 : 0)
        {
            Violation.Unless(_timeline.Now < end, "sessions-return", () => "a drone has no session without any fault");
            _cluster.MakeVersionsKnown();
            RunFor(TimeSpan.FromSeconds(1));
        }
    }

    private void CheckIdleWrites()
    {
        ulong before = _committed.LastIndex.Value;
        RunFor(Idle);
        ulong written = _committed.LastIndex.Value - before;
        Violation.Unless(written is >= 2 and <= 5, "idle-log-only-records-time", () => $"{written} entries in {Idle}");
    }

    private void CheckDeadDrone()
    {
        CallingDrone dead = _dead = _random.Pick(_drones);
        dead.SilentUntil = TimeSpan.MaxValue;
        RunFor(TimeSpan.FromSeconds(CallingDrone.Seconds + 0.5));
        Violation.Unless(_newest.FindLease(dead.Confirmed) is null, "dead-drone-is-lost", () => $"{dead.Name} still has its session");
    }

    private void RunFor(TimeSpan length)
    {
        for (TimeSpan end = _timeline.Now + length; _timeline.Now < end;)
        {
            _timeline.RunUntil(_timeline.Now + Look);
            foreach (SimMember member in _cluster.Members)
            {
                if (member.Store is { } store && store.AppliedIndex > _newest.AppliedIndex) _newest = store.Snapshot();
            }
            foreach (CallingDrone drone in _drones)
            {
                if (!drone.Confirmed.IsNone) Check(drone);
                drone.Step();
            }
        }
    }

    private void Check(CallingDrone drone)
    {
        bool lives = _newest.FindLease(drone.Confirmed) is not null;
        if (lives && drone.MayRunFencedPods) return;
        string Where() => $"{drone.Name} at {_timeline.Now}, after {_cluster.Elections} elections";
        Violation.Unless(lives || !drone.MayRunFencedPods, "fenced-pod-stops-before-session-ends", Where);
        if (drone == _dead) return;
        Violation.Unless(lives || !_plan.KeepsSessions, "calling-drone-keeps-session", Where);
        Violation.Unless(!_plan.KeepsFencedPods, "fenced-pod-keeps-running", Where);
    }
}
