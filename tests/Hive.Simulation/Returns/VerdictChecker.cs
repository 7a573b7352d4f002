using Hive.Features.Queens;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation.Returns;

/// <summary>Checks what <c>hive status</c> says on each machine, once all machines run and reach each other.</summary>
internal sealed class VerdictChecker(Cluster cluster, SimComparisons comparisons)
{
    /// <summary>True if no leader has a verdict that lets the owner go on without <c>hive recover</c>.</summary>
    public bool AsksForRecovery => !Leaders.Any(leader => VerdictOn(leader).Level is QuorumVerdict.Healthy or QuorumVerdict.Degraded);

    /// <summary>True if a leader has applied an entry that one of its followers has not applied yet.</summary>
    public bool IsEntryUnderway => Leaders.Any(leader => RunningMembersOf(leader).Any(member =>
        member.Core!.Raft.Leader == leader.Id && member.Store!.AppliedIndex != leader.Store!.AppliedIndex));

    private IEnumerable<SimMember> Leaders => cluster.Members.Where(member => member.IsLeader);

    public static bool IsRival(RefusedPeer peer) => peer.Standing is PeerStanding.Forked or PeerStanding.Rival;

    public void Check()
    {
        foreach (SimMember leader in Leaders)
        {
            foreach (SimMember member in RunningMembersOf(leader)) CheckMember(leader, member);
        }
    }

    public string Describe() => string.Join('\n', cluster.Members.Select(Describe));

    private void CheckMember(SimMember leader, SimMember member)
    {
        RaftNode raft = member.Core!.Raft;
        string Detail() => $"leader {leader.Id} and its member {member.Id}: {VerdictOn(leader)}\n{Describe()}";
        bool isLeftOut = raft.IsWhole && raft.Epoch > leader.Core!.Raft.Epoch && raft.Membership.Find(leader.Id) is null;
        Violation.Unless(!isLeftOut, "left-out-member-stops", Detail);

        // If both have changed their members since they parted, only the owner can decide.
        bool areRivals = raft.RefusedPeers.Any(peer => peer.Id == leader.Id && IsRival(peer));
        bool leadsBeside = member != leader && member.IsLeader;
        Violation.Unless(!leadsBeside || areRivals, "one-member-leads", Detail);

        bool agrees = raft.Leader == leader.Id && member.Store!.Digest == leader.Store!.Digest;
        bool isHealthy = VerdictOn(leader).Level == QuorumVerdict.Healthy;
        Violation.Unless(agrees || !isHealthy, "healthy-means-one-history", Detail);
    }

    private IEnumerable<SimMember> RunningMembersOf(SimMember machine) =>
        machine.Core!.Raft.Membership.Members.Select(cluster.FindAt).OfType<SimMember>().Where(member => member.IsUp);

    private QuorumVerdict VerdictOn(SimMember machine) => QuorumVerdict.Of(
        [.. machine.Core!.Raft.Membership.Members.Select(Sight)],
        statesDiffer: RunningMembersOf(machine).Any(member => comparisons.Of(member).Differences.Length > 0));

    private QueenSighting Sight(Member known)
    {
        if (cluster.FindAt(known) is not { IsUp: true } member) return new QueenSighting("", QueenSighting.NotAnswering, !known.Votes);
        RaftNode raft = member.Core!.Raft;
        var report = new MemberReport { IsRebuilding = raft.IsRebuilding, IsStalled = member.Core.Stall.IsFault };
        return new QueenSighting("", QueenSighting.StateOf(!raft.Leader.IsNone, member.IsLeader, !known.Votes, report), !known.Votes)
        {
            KeepsDivergedFiles = comparisons.Of(member).KeepsDivergedFiles,
            RefusesPeer = !raft.RefusedPeers.IsEmpty,
            SeesRivalHistory = raft.RefusedPeers.Any(IsRival),
        };
    }

    private static string Describe(SimMember member)
    {
        if (member.Core?.Raft is not { } raft) return $"{member.Id}: down {member.Dismissal} {member.BrokenBecause}";
        string refused = string.Join(' ', raft.RefusedPeers.Select(peer => $"{peer.Id}:{peer.Standing}"));
        return $"{member.Id}: {raft.Role} term {raft.Term} leader {raft.Leader} epoch {raft.Epoch.Value} last {raft.LastIndex} "
            + $"commit {raft.CommitIndex} {raft.Membership} refuses ({refused}) {raft.RebuildProgress}";
    }
}
