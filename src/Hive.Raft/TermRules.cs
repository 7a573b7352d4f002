namespace Hive.Raft;

/// <summary>
/// The only place where a message's term is compared with this member's term (thesis §3.3).
/// </summary>
internal static class TermRules
{
    /// <summary>
    /// Moves this member to a newer term if necessary. True if the role should handle the message.
    /// </summary>
    public static bool Admit(RaftCore core, RaftMessage message)
    {
        if (message.Term == Term.Zero) return true;
        if (IsOfSecondLeader(core, message)) core.AbandonTerm();
        if (message.Term < core.Term)
        {
            AnswerOlder(core, message);
            return false;
        }
        bool asksUncalled = message is VoteRequest { Transfer: false } or PreVoteRequest;
        // This also applies to requests of the current term, because a promise to the leader of an earlier term does not end
        // with that term.
        if (asksUncalled && core.KeepsPromise) return false;
        if (message.Term == core.Term) return true;
        if (asksUncalled && core.ProtectsLeader) return false;
        switch (message)
        {
            case PreVoteRequest:
            case PreVoteResponse { Granted: true }:
                return true;
            case AppendRequest or Heartbeat or InstallSnapshot:
                core.BecomeFollower(message.Term, message.From);
                return true;
            default:
                core.BecomeFollower(message.Term, MemberId.None);
                return true;
        }
    }

    /// <summary>A term has two leaders if a member that went back in time has voted again.</summary>
    private static bool IsOfSecondLeader(RaftCore core, RaftMessage message) =>
        message.Term == core.Term && message.From != core.Leader && !core.Leader.IsNone
        && message is AppendRequest or Heartbeat or InstallSnapshot;

    /// <summary>
    /// Answers a message of an older term, so that its sender learns the newer term. Without this,
    /// a member that returned with a higher term would refuse the current leader for ever, because
    /// pre-vote prevents it from starting an election.
    /// </summary>
    private static void AnswerOlder(RaftCore core, RaftMessage message)
    {
        switch (message)
        {
            case AppendRequest or Heartbeat or InstallSnapshot:
                core.Outbox.Send(new AppendResponse(core.Self, message.From, core.Term, LogIndex.Zero, false,
                    LogIndex.Zero, Term.Zero, false));
                break;
            case VoteRequest:
                core.Outbox.Send(new VoteResponse(core.Self, message.From, core.Term, false));
                break;
            case PreVoteRequest:
                core.Outbox.Send(new PreVoteResponse(core.Self, message.From, core.Term, false));
                break;
        }
    }
}

/// <summary>Decides about votes. The rules are the same in every role (thesis §3.4, §3.6.1).</summary>
internal static class VoteRules
{
    public static void Answer(RaftCore core, VoteRequest request)
    {
        if (Abstains(core) || HasNoSafeAddress(core, request)) return;
        // Two machines with one id are two candidates.
        string? address = request.ReturnAddress ?? core.Router.AddressOf(request.From);
        bool isRepeated = core.Vote == request.From && core.VoteAddress == address;
        bool free = isRepeated || (core.Vote.IsNone && core.Leader.IsNone) || core.Is(RaftMutant.VoteTwice);
        bool granted = free && IsComplete(core, new EntryId(request.LastIndex, request.LastTerm));
        if (granted) core.VoteFor(request.From, address);
        core.Outbox.Send(new VoteResponse(core.Self, request.From, core.Term, granted));
    }

    /// <summary>
    /// Answers whether this member would vote for the candidate in the requested term. Changes
    /// nothing (thesis §9.6).
    /// </summary>
    public static void Answer(RaftCore core, PreVoteRequest request)
    {
        if (Abstains(core) || HasNoSafeAddress(core, request) || core.ProtectsVote) return;
        bool free = request.Term > core.Term || core.Vote == request.From || (core.Vote.IsNone && core.Leader.IsNone);
        bool granted = free && IsComplete(core, new EntryId(request.LastIndex, request.LastTerm));
        if (granted && !core.PreVoteTurns.TryTake(request.From)) return;
        if (granted && core.Role is PreCandidateRole rival) rival.YieldTo(request);
        core.Outbox.Send(new PreVoteResponse(core.Self, request.From, granted ? request.Term : core.Term, granted));
    }

    /// <summary>
    /// True if a log with this end is at least as up-to-date as this member's log, both now and
    /// before any damage.
    /// </summary>
    private static bool IsComplete(RaftCore core, EntryId end)
    {
        bool keepsPromise = !core.IsIncomplete || !core.Repair!.Promised.IsBeyond(end) || core.Is(RaftMutant.VoteForgetsPromise);
        bool reachesFloor = core.Rebuild?.Floor is not { } floor || !floor.IsBeyond(end);
        return (core.Log.IsUpToDate(end.Index, end.Term) || core.Is(RaftMutant.VoteForShorterLog)) && keepsPromise && reachesFloor;
    }

    /// <summary>Without a return address, a vote for a moving member could reach a machine that its own log does not name.</summary>
    private static bool HasNoSafeAddress(RaftCore core, RaftMessage request) =>
        request.ReturnAddress is null && core.Addresses.IsSuspended(request.From);

    /// <summary>A member that is out of all quorums does not answer, so that the candidate asks it again.</summary>
    private static bool Abstains(RaftCore core) => core.IsOutOfQuorums && !core.Is(RaftMutant.RebuildingMemberVotes);
}
