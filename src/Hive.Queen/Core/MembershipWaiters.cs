using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Callers that wait for a membership change. A change is made on the leader, and is finished when
/// it is applied there. A joint change is finished when the joint membership has ended.
/// </summary>
internal sealed class MembershipWaiters(RaftNode raft, QueenLimits limits, Action<CoreAnswer> answer)
{
    private readonly List<(ulong Number, Term Term, LogIndex Index, TimeSpan Deadline)> _waiting = [];

    public void Change(ulong number, MembershipChange change, TimeSpan now)
    {
        if (raft.Role == RaftRole.Leader && !AreReady(change))
        {
            answer(new CoreAnswer(number, QueenCode.Ok, Membership: MembershipOutcome.LearnerNotReady));
            return;
        }
        ProposeResult result = raft.ProposeMembership(change);
        MembershipOutcome outcome = result.Outcome switch
        {
            ProposeOutcome.Appended => MembershipOutcome.Ok,
            ProposeOutcome.ChangePending or ProposeOutcome.Transferring => MembershipOutcome.ChangePending,
            ProposeOutcome.InvalidChange => result.Error switch
            {
                MembershipError.UnknownMember => MembershipOutcome.UnknownMember,
                MembershipError.TooManyMembers => MembershipOutcome.TooManyMembers,
                MembershipError.NoVoterLeft => MembershipOutcome.NoVoterLeft,
                _ => MembershipOutcome.Malformed,
            },
            _ => MembershipOutcome.NotLeader,
        };
        if (outcome == MembershipOutcome.Ok) _waiting.Add((number, result.Term, result.Index, now + limits.RequestTimeout));
        else answer(new CoreAnswer(number, QueenCode.Ok, Membership: outcome));
    }

    /// <summary>A new voter that lacks much of the log would block commits until it has caught up.</summary>
    private bool AreReady(MembershipChange change)
    {
        foreach (MembershipStep step in change.Steps)
        {
            if (step is not SetMember { Kind: MemberKind.Voter } || !raft.Membership.IsLearner(step.Member)) continue;
            foreach (PeerStatus peer in raft.Peers)
            {
                bool lags = peer.Match == LogIndex.Zero || peer.Match + (ulong)limits.PromotionLagEntries < raft.LastIndex;
                if (peer.Member == step.Member && (lags || peer.IsRebuilding)) return false;
            }
        }
        return true;
    }

    /// <summary>Answers the callers whose change has taken effect, or is lost.</summary>
    public void Applied()
    {
        for (int i = _waiting.Count - 1; i >= 0; i--)
        {
            var (number, term, index, _) = _waiting[i];
            // A leader that removes itself soon hears of the next term. The change took effect nevertheless.
            bool isCommitted = index <= raft.CommitIndex && raft.TermAt(index) == term;
            bool isLost = !isCommitted && raft.Term != term;
            // A leader that has moved itself may never get the last entry of the move.
            bool isUnfinished = raft.Membership.IsJoint || (raft.IsMovePending && !raft.IsSuspended);
            if (!isLost && (raft.AppliedIndex < index || isUnfinished)) continue;
            answer(new CoreAnswer(number, isLost ? QueenCode.LeaderChanged : QueenCode.Ok));
            _waiting.RemoveAt(i);
        }
    }

    public void Expire(TimeSpan now)
    {
        for (int i = _waiting.Count - 1; i >= 0; i--)
        {
            if (_waiting[i].Deadline > now) continue;
            answer(new CoreAnswer(_waiting[i].Number, QueenCode.TimedOut));
            _waiting.RemoveAt(i);
        }
    }
}
