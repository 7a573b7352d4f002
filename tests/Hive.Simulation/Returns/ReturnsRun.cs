using Hive.Simulation.Checkers;
using Hive.Simulation.Machines;
using Hive.Simulation.Moves;
using Hive.Simulation.World;

namespace Hive.Simulation.Returns;

/// <summary>
/// Runs one seed: machines go back in time and the owner recovers the cluster, amid the faults of the
/// scenario "queens". Then all machines boot, and the owner does what Hive says.
/// </summary>
internal sealed class ReturnsRun : IRun
{
    /// <summary>The owner changes the members and empties folders here. The other two faults assume one history.</summary>
    private const Faults Replaced = Faults.Membership | Faults.Amnesia | Faults.Rot;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(20), Quiet = TimeSpan.FromSeconds(3);

    private readonly RunOptions _options;
    private readonly Timeline _timeline = new();
    private readonly Trace _trace;
    private readonly QueensPlan _plan;
    private readonly Cluster _cluster;
    private readonly Nemesis _nemesis;
    private readonly SimComparisons _comparisons;
    private readonly Writers _writers;
    private readonly KeptWritesChecker _kept = new();
    private readonly QueenOwner _owner;
    private bool _neededRecovery;

    public ReturnsRun(RunOptions options)
    {
        _options = options;
        var random = new SimRandom(options.Seed);
        _trace = new Trace(_timeline, options.Trace);
        _plan = Draw(random.Fork(), options);
        _cluster = new Cluster(_timeline, _trace, random.Fork(), _plan, options.Mutant, new CommittedLog(new KeyModel()));
        _nemesis = new Nemesis(_timeline, _trace, random.Fork(), _plan, _cluster);
        _comparisons = new SimComparisons(_timeline, _cluster);
        _writers = new Writers(_timeline, random.Fork(), _cluster);
        _owner = new QueenOwner(_timeline, _trace, random.Fork(), _cluster, _kept);
        _cluster.CameUp += _kept.Started;
        _cluster.ForkWatcher = (member, entry, command) =>
        {
            _kept.Applied(member, entry, command);
            _comparisons.Of(member).Applied(entry);
        };
    }

    public void Go()
    {
        _writers.Start();
        _owner.Start();
        _nemesis.Start();
        _timeline.RunUntil(_plan.Length);
        _owner.BootAll();
        _nemesis.Heal();
        Settle();
        var verdicts = new VerdictChecker(_cluster, _comparisons);
        verdicts.Check();
        _writers.CheckLatestEpoch(_owner);
        if (verdicts.AsksForRecovery) Recover(verdicts);
        _kept.Check(_cluster.Members);
    }

    public RunResult Result(string? broken, string? detail) => new(
        _options with { Trace = null }, _plan, broken, detail, _trace.Digest, _timeline.Now, _timeline.Steps,
        [
            ("writes", _writers.Acknowledged), ("faults", _nemesis.Strikes), ("restores", _owner.Restores),
            ("resumed with memory", _owner.Resumes), ("recoveries", _owner.Recoveries), ("recoveries at the end", _neededRecovery ? 1 : 0),
            ("dismissed", _cluster.Members.Count(member => member.Dismissal is not null)),
        ]);

    private static QueensPlan Draw(SimRandom random, RunOptions options)
    {
        // The owner's changes need a leader, so half of the seeds have no other faults.
        Faults absent = options.Without | (random.OneIn(2) ? Faults.OfQueens : Replaced);
        return QueensPlan.Draw(random, absent, options.Length) with
        {
            Members = random.Pick([1, 1, 2, 3, 3, 3, 5]),
            Learners = 0,
            Clients = 1,
            Versions = Versions.New,
            Addressing = random.OneIn(2) ? Addressing.EtcdFlags : Addressing.ClusterFiles,
        };
    }

    /// <summary>Lets the members work without faults, and then lets them apply the last writes.</summary>
    private void Settle()
    {
        _writers.IsPaused = false;
        RunFor(Settling);
        _writers.IsPaused = true;
        RunFor(Quiet);
    }

    /// <summary>Restarts the members that stop themselves, as systemd does.</summary>
    private void RunFor(TimeSpan length)
    {
        TimeSpan end = _timeline.Now + length;
        while (_timeline.Now < end)
        {
            _timeline.RunUntil(_timeline.Now + TimeSpan.FromMilliseconds(500));
            foreach (SimMember member in _cluster.Members.Where(member => member.Dismissal is null)) member.Start();
        }
    }

    private void Recover(VerdictChecker verdicts)
    {
        _neededRecovery = true;
        if (_owner.StopAllAndRecover() is not { } chosen) return;
        _owner.BootAll();
        Settle();
        bool works = chosen.IsLeader && !chosen.Core!.Raft.RefusedPeers.Any(VerdictChecker.IsRival);
        Violation.Unless(works, "recovery-ends-the-trouble", () => $"member {chosen.Id} was recovered\n{verdicts.Describe()}");
        verdicts.Check();
    }
}
