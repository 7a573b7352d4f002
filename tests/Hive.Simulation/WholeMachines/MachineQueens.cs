using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Queens;
using Hive.Simulation.Returns;
using Hive.Simulation.World;

namespace Hive.Simulation.WholeMachines;

/// <summary>Gives the cluster of the scenario "standby" real queens, which share their machines with its drones.</summary>
internal sealed class MachineQueens
{
    /// <summary>The real members cause these by themselves.</summary>
    public const Faults ReplacedFaults = Faults.LeaderChange | Faults.Restore | Faults.OldRecords | Faults.StaleLists;

    /// <summary>
    /// The checkers compare the moments that Hive names with a right clock. Fencing allows clocks a
    /// difference of 0.1 %, far less than this drift. Usurpers would leave the drones no leader.
    /// </summary>
    private const Faults AbsentFaults = Faults.WallSteps | Faults.Drift | Faults.Usurp;

    private readonly PodsWorld _world;
    private readonly ServingLeader _leader;
    private readonly ReturningQueens _queens;
    private bool _isNemesisInCharge;

    /// <param name="runFor">Lets simulated time pass, while the other checkers look.</param>
    public MachineQueens(
        PodsWorld world, SimRandom random, RunOptions options, IReadOnlyList<ControlMember> controls, Action<TimeSpan> runFor)
    {
        _world = world;
        QueensPlan plan = Draw(random.Fork(), options);
        world.Note($"the queens: {plan}");
        var drones = new DronesOfMachines(world, random.Fork());
        _queens = new ReturningQueens(world.Timeline, world.Trace, random, plan, options.Mutant, runFor, drones);
        _leader = new ServingLeader(world, _queens.Cluster, controls);
        world.Log.Consensus = _leader;
    }

    public (string What, long Count)[] Counts =>
        [.. _queens.Counts, ("clusters that went back", _leader.Rollbacks), ("reported", _world.Rollbacks.Reports)];

    /// <inheritdoc cref="ServingLeader.HasLostClaims"/>
    public bool HasLostClaims => _leader.HasLostClaims;

    /// <inheritdoc cref="ServingLeader.Look"/>
    public void Look()
    {
        if (!_isNemesisInCharge) _queens.RestartMembers();
        _leader.Look();
    }

    public void StartFaults()
    {
        _isNemesisInCharge = true;
        _leader.NoteClaims();
        _queens.Start();
    }

    /// <summary>Boots all machines, and does what Hive says about the queens.</summary>
    public void Heal()
    {
        _isNemesisInCharge = false;
        _queens.Heal();
        _queens.CheckAndRecover(AreNodesAway);
    }

    /// <summary>A removed node can tell of a later epoch only after it has joined again.</summary>
    public void Settle()
    {
        if (AreNodesAway()) _queens.CheckAndRecover(AreNodesAway);
    }

    private bool AreNodesAway() => _world.Api.LaterEpochs.Describe(_world.Log.Epoch) is not null;

    /// <summary>The faults of "queens" come less often here, because a database needs a leader for many seconds to do anything.</summary>
    private static QueensPlan Draw(SimRandom random, RunOptions options)
    {
        QueensPlan plan = ReturningQueens.Draw(random, options with { Without = options.Without | AbsentFaults });
        return plan with
        {
            BetweenFaults = plan.BetweenFaults + TimeSpan.FromSeconds(10),
            LongestDown = plan.LongestDown + TimeSpan.FromSeconds(3),
            CrashPointsPerMille = Math.Min(plan.CrashPointsPerMille, 1),
            SnapshotEntries = plan.SnapshotEntries + 100,
        };
    }
}
