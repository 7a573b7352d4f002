namespace Hive.Raft;

/// <summary>What the history of a peer means for this member.</summary>
public enum PeerStanding : byte
{
    /// <summary>The peer has not told its history. A release below format level 7 never does.</summary>
    Untold,

    /// <summary>Both are in one history, and the rules of Raft decide.</summary>
    Compatible,

    /// <summary>The peer is of an earlier epoch, or lacks a change of the members that this member knows to be committed.</summary>
    Outdated,

    /// <summary>Both have the same members, and each has committed entries that the other lacks. An election decides.</summary>
    Forked,

    /// <summary>The histories have parted, and so have the members or the epochs. A leader or the owner must decide.</summary>
    Rival,

    /// <summary>The peer's history holds, and lacks entries of this member. This member must keep them and start anew.</summary>
    Replaces,

    /// <summary>The peer's cluster has gone on without this member.</summary>
    Excludes,
}

/// <summary>
/// Compares the histories of two members. Terms cannot do that: a machine that is restored from a snapshot
/// repeats its terms, and members that a recovery has left out elect leaders of their own.
/// </summary>
/// <remarks>
/// While no member goes back and no epoch begins, committed entries never differ. So the standing is then
/// never <c>Forked</c>, <c>Rival</c> or <c>Replaces</c>, and <c>Excludes</c> only for a removed member.
/// The id of a removed member must never be added again.
/// </remarks>
internal static class StandingRules
{
    /// <param name="isAlone">This member is the only voter of its newest membership, and follows no other member.</param>
    /// <param name="hasChangeAfterCommit">This member's log changes the members after the last entry that it knows to be committed.</param>
    public static PeerStanding Judge(
        MemberId self, LogSummary own, bool isAlone, bool hasChangeAfterCommit, MemberId peer, LogSummary theirs)
    {
        if (theirs.Epoch < own.Epoch) return PeerStanding.Outdated;
        if (IsExcluded(self, own, theirs)) return PeerStanding.Excludes;

        bool peerLeads = theirs.Leader == peer;
        if (theirs.Epoch > own.Epoch)
        {
            if (!theirs.Lacks(own, own.Committed)) return PeerStanding.Compatible;
            return peerLeads ? PeerStanding.Replaces : PeerStanding.Rival;
        }
        return own.Members.HasSameMembers(theirs.Members)
            ? JudgeSameMembers(own, theirs, peerLeads)
            : JudgeOtherMembers(own, isAlone, hasChangeAfterCommit, theirs, peerLeads);
    }

    private static bool IsExcluded(MemberId self, LogSummary own, LogSummary theirs)
    {
        bool isDropped = own.Members.Find(self) is not null && theirs.Members.Find(self) is null;
        if (!isDropped || theirs.Members.Members.IsEmpty) return false;
        return theirs.Epoch > own.Epoch || GrewFrom(theirs, own);
    }

    /// <summary>A majority of these members has elected the leader, so its history holds.</summary>
    private static PeerStanding JudgeSameMembers(LogSummary own, LogSummary theirs, bool peerLeads)
    {
        bool isOurLeader = peerLeads && (theirs.Term > own.Term || (theirs.Term == own.Term && own.Leader.IsNone));
        bool lacksOurCommits = theirs.Lacks(own, own.Committed);
        // A report that was delayed lacks our commits too. It differs in that this log has all of its entries.
        bool hasOtherEntries = own.Lacks(theirs, theirs.End);
        if (isOurLeader && lacksOurCommits && hasOtherEntries) return PeerStanding.Replaces;
        return HaveForked(own, theirs) ? PeerStanding.Forked : PeerStanding.Compatible;
    }

    /// <summary>The membership that grew from the other one holds, whatever the terms are.</summary>
    private static PeerStanding JudgeOtherMembers(
        LogSummary own, bool isAlone, bool hasChangeAfterCommit, LogSummary theirs, bool peerLeads)
    {
        bool peerLacksOurMembers = theirs.Lacks(own, own.MembersSince);
        bool weLackItsMembers = own.Lacks(theirs, theirs.MembersSince);
        if (peerLacksOurMembers) return weLackItsMembers ? PeerStanding.Rival : PeerStanding.Outdated;

        // An only voter makes each change of the members itself. If it lacks one, it went back, even if it has kept its branch.
        // After a restart, the commit index can be old. This log may then hold the peer's change after that index.
        bool lacksOwnChange = isAlone && !hasChangeAfterCommit && theirs.MembersSince > own.MembersSince;
        bool wentBack = HaveForked(own, theirs) || lacksOwnChange;
        // An only voter has removed this peer, or cannot tell before its next commit. It refuses the peer in both cases.
        if (!wentBack) return isAlone ? PeerStanding.Outdated : PeerStanding.Compatible;

        // A peer without a leader may get one at any time. The pods of both leaders would then run together.
        bool peerCanGoOn = peerLeads || CanElectWithout(theirs.Members, own.Members);
        return peerCanGoOn && GrewFrom(theirs, own) ? PeerStanding.Replaces : PeerStanding.Rival;
    }

    private static bool CanElectWithout(Membership later, Membership earlier) =>
        2 * later.Voters.Count(voter => !earlier.IsVoter(voter)) > later.Voters.Length;

    /// <summary>True if a log has committed the members of an earlier one, and has changed them afterwards.</summary>
    private static bool GrewFrom(LogSummary later, LogSummary earlier) =>
        later.MembersSince > earlier.MembersSince && later.Compare(later.Committed, earlier, earlier.MembersSince).IsContained;

    private static bool HaveForked(LogSummary own, LogSummary theirs) => own.LacksCommitted(theirs) && theirs.LacksCommitted(own);
}
