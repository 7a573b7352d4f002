using Hive.Simulation.Checkers;
using Hive.Simulation.Machines;
using Hive.Simulation.Moves;
using Hive.Simulation.World;

namespace Hive.Simulation.Returns;

/// <summary>Real members whose machines go back in time, with their owner, their other faults and their checkers.</summary>
internal sealed class ReturningQueens
{
    /// <summary>The owner's actions replace two of these faults. The checks of damaged entries assume one history.</summary>
    private const Faults Replaced = Faults.Membership | Faults.Amnesia | Faults.Rot;

    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(20), Quiet = TimeSpan.FromSeconds(3);

    private readonly Nemesis _nemesis;
    private readonly SimComparisons _comparisons;
    private readonly Writers _writers;
    private readonly KeptWritesChecker _kept = new();
    private readonly QueenOwner _owner;
    private readonly Action<TimeSpan> _runFor;
    private bool _neededRecovery;

    /// <param name="runFor">Lets simulated time pass.</param>
    public ReturningQueens(
        Timeline timeline, Trace trace, SimRandom random, QueensPlan plan, Mutant mutant, Action<TimeSpan> runFor,
        IMachineGuests? guests = null)
    {
        var cluster = new Cluster(timeline, trace, random.Fork(), plan, mutant, new CommittedLog(new KeyModel()));
        (Cluster, _runFor) = (cluster, runFor);
        _nemesis = new Nemesis(timeline, trace, random.Fork(), plan, cluster);
        _comparisons = new SimComparisons(timeline, cluster);
        _writers = new Writers(timeline, random.Fork(), cluster) { LongestPause = TimeSpan.FromMilliseconds(guests is null ? 150 : 2000) };
        _owner = new QueenOwner(timeline, trace, random.Fork(), cluster, _kept) { Guests = guests };
        cluster.CameUp += _kept.Started;
        cluster.ForkWatcher += (member, entry, command) =>
        {
            _kept.Applied(member, entry, command);
            _comparisons.Of(member).Applied(entry);
        };
    }

    public Cluster Cluster { get; }

    public (string What, long Count)[] Counts =>
    [
        ("writes", _writers.Acknowledged), ("faults of queens", _nemesis.Strikes), ("restores", _owner.Restores),
        ("resumed with memory", _owner.Resumes), ("recoveries", _owner.Recoveries), ("recoveries at the end", _neededRecovery ? 1 : 0),
        ("dismissed", Cluster.Members.Count(member => member.Dismissal is not null)),
    ];

    public static QueensPlan Draw(SimRandom random, RunOptions options)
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

    public void Start()
    {
        _writers.Start();
        _owner.Start();
        _nemesis.Start();
    }

    /// <summary>Ends the faults, and boots all machines.</summary>
    public void Heal()
    {
        _owner.BootAll();
        _nemesis.Heal();
    }

    /// <summary>Restarts the members that stop themselves, as systemd does.</summary>
    public void RestartMembers()
    {
        foreach (SimMember member in Cluster.Members.Where(member => member.Dismissal is null)) member.Start();
        // A removed member that was recovered has no attributes until it announces them. Each history has its own leader.
        foreach (SimMember leader in Cluster.Members.Where(member => member.IsLeader)) Cluster.MakeVersionsKnown(leader);
    }

    /// <summary>Checks what Hive says about the queens. The owner recovers the cluster if Hive asks for that.</summary>
    /// <param name="areNodesAway">Returns true if the drones follow a recovery that the leader lacks.</param>
    public void CheckAndRecover(Func<bool> areNodesAway)
    {
        // A frozen process stands still for its whole time, also if its machine was resumed earlier.
        while (Cluster.Members.Any(member => member.IsPaused)) RunFor(Quiet);
        Settle();
        var verdicts = new VerdictChecker(Cluster, _comparisons);
        verdicts.Check();
        _writers.CheckLatestEpoch(_owner);
        if (verdicts.AsksForRecovery || areNodesAway()) Recover(verdicts);
        _kept.Check(Cluster.Members);
    }

    /// <summary>Lets the members work without faults, and then lets them apply the last writes.</summary>
    private void Settle()
    {
        _writers.IsPaused = false;
        RunFor(Settling);
        _writers.IsPaused = true;
        RunFor(Quiet);

        // The drones go on writing. A member that is still behind after this time fails the check.
        var verdicts = new VerdictChecker(Cluster, _comparisons);
        var step = TimeSpan.FromMilliseconds(1);
        for (TimeSpan passed = TimeSpan.Zero; passed < Quiet && verdicts.IsEntryUnderway; passed += step) _runFor(step);
    }

    private void RunFor(TimeSpan length)
    {
        var step = TimeSpan.FromMilliseconds(500);
        for (TimeSpan passed = TimeSpan.Zero; passed < length; passed += step)
        {
            _runFor(step);
            RestartMembers();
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
