using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation;

/// <summary>
/// One of two founders is removed while it is cut off, and the cluster grows. The other founder then gets
/// a new machine, which at first meets only the removed one. Random faults reach this too seldom.
/// </summary>
/// <param name="replaceMachine">Gives a member an empty disk and the keys of another member.</param>
internal sealed class FormerFounderNemesis(Timeline timeline, Cluster cluster, Action<SimMember> replaceMachine)
{
    private const ulong OneSeedIn = 100;
    private const int NewMembers = 2;
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(2);

    public static bool Plays(RunOptions options) =>
        options.Scenario == Scenario.Queens && options.Seed % OneSeedIn == 0 && !options.Without.HasFlag(Faults.Amnesia);

    /// <summary>Other faults would interrupt the steps.</summary>
    public static QueensPlan Plan(SimRandom random, RunOptions options) =>
        QueensPlan.Draw(random, without: Faults.OfQueens, options.Length) with { Members = 2, Learners = 0, Versions = Versions.New };

    public void Start() => timeline.After(Step, () =>
    {
        if (cluster.Leader is not { } founder) return;
        SimMember removed = cluster.Members.First(member => member != founder);
        CutOff(removed, founder);
        Change(founder, new RemoveMember(removed.Id));

        for (int added = 1; added <= NewMembers; added++) timeline.After(Step * added, () => Add(founder, removed));
        timeline.After(Step * (NewMembers + 1), () => replaceMachine(founder));
    });

    private static void Change(SimMember leader, MembershipStep step) =>
        leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(step)));

    private void Add(SimMember founder, SimMember removed)
    {
        SimMember added = cluster.Find(cluster.AddMember(isKnownToBeNew: true))!;
        added.Start();
        CutOff(removed, added);
        Change(founder, new SetMember(added.Id, MemberKind.Voter, added.Attributes));
    }

    private void CutOff(SimMember one, SimMember other)
    {
        cluster.Network.Cut(one.Id, other.Id);
        cluster.Network.Cut(other.Id, one.Id);
    }
}
