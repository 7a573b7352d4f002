using Hive.Queen.Moves;
using Hive.Simulation.World;

namespace Hive.Simulation.Moves;

/// <summary>How the members of a run find each other.</summary>
internal enum Addressing
{
    /// <summary>By their ids.</summary>
    None,

    /// <summary>As queens do. The membership follows a machine that has moved.</summary>
    ClusterFiles,

    /// <summary>As members of <c>hive etcd</c> do. Only an operator changes an address.</summary>
    EtcdFlags,
}

/// <summary>The choices of one seed for the scenario "moves".</summary>
internal static class MovesPlan
{
    /// <summary>These faults assume one machine for each member. <see cref="MoveNemesis"/> has its own forms of the first two.</summary>
    private const Faults Replaced = Faults.Membership | Faults.Amnesia | Faults.Rot;

    /// <summary>Waits that are much shorter than in production, so that the leader often moves a member by mistake.</summary>
    public static MoveLimits Limits { get; } = new() { ProbeTicks = 10, SilenceTicks = 30, CopySilenceTicks = 60 };

    public static QueensPlan Draw(SimRandom random, Faults without, TimeSpan? length)
    {
        // Moves need a leader, so half of the seeds have no other faults.
        Faults absent = without | (random.OneIn(2) ? Faults.OfQueens : Replaced);
        return QueensPlan.Draw(random, absent, length) with
        {
            Members = random.Pick([2, 3, 3, 3, 3, 4, 5]),
            Learners = random.Pick([0, 0, 0, 1]),
            Clients = 3,
            Versions = Versions.New,
            Addressing = random.OneIn(4) ? Addressing.EtcdFlags : Addressing.ClusterFiles,
        };
    }
}
