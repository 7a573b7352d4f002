namespace Hive.Raft;

/// <summary>
/// Accepts the leader's log, forwards requests that only the leader can handle, and starts an
/// election when the leader is silent. A learner has the same role but may not start elections.
/// </summary>
internal sealed class FollowerRole(RaftCore core) : Role(core)
{
    public override RaftRole Kind => Core.Membership.IsLearner(Core.Self) ? RaftRole.Learner : RaftRole.Follower;

    /// <summary>True if this member has granted a vote since it became a follower.</summary>
    public bool HasVoted { get; set; }

    public override void Tick()
    {
        Core.Timer.Tick();
        if (Core.Timer.Expired && Core.Promotable) Core.Campaign(transfer: false);
    }

    public override void OnAppend(AppendRequest request)
    {
        Core.Follow(request.From);
        Core.Rebuild?.LeaderCommitted(request.Commit);
        var log = Core.Log;
        if (request.PreviousIndex < log.Commit)
        {
            Accept(request.From, log.Commit);
            return;
        }
        if (Core.Is(RaftMutant.FollowerCommitsUnchecked)) log.CommitTo(request.Commit < log.LastIndex ? request.Commit : log.LastIndex);
        bool matches = Core.Is(RaftMutant.MatchByIndexOnly)
            ? request.PreviousIndex <= log.LastIndex
            : log.Matches(request.PreviousIndex, request.PreviousTerm);
        if (!matches)
        {
            Reject(request);
            return;
        }
        var cut = log.Merge(request.Entries, Core.Is(RaftMutant.StaleAppendCutsLog));
        if (cut is { } before && !Core.Is(RaftMutant.LateCompletionCounts)) Core.Writes.CutFrom(before);
        if (request.Entries.Length > 0) Core.Clock.Anchor(log.LastStamp);
        var agreed = request.PreviousIndex + (ulong)request.Entries.Length;
        log.CommitTo(request.Commit < agreed ? request.Commit : agreed);
        Core.Rebuild?.Appended(request);
        Accept(request.From, agreed > log.Commit && !CountsFor(request.From) ? log.Commit : agreed);
    }

    public override void OnHeartbeat(Heartbeat heartbeat)
    {
        Core.Follow(heartbeat.From);
        // The commit index of a heartbeat relies on earlier acknowledgements, whose entries a rebuilding member may have lost.
        // They may also be those of a copy of this member. Only a log that ends in the leader's term is known to match.
        bool matches = Core.Log.LastTerm == Core.Term || Core.Is(RaftMutant.HeartbeatCommitsBeyondMatch);
        LogIndex committed = heartbeat.Commit < Core.Log.LastIndex ? heartbeat.Commit : Core.Log.LastIndex;
        if (Core.Rebuild is null && matches) Core.Log.CommitTo(committed);
        if (heartbeat.Round == Heartbeat.NoRound) return;
        // Once all members have answered it, a rebuilding member proposes nothing. An idle leader would then send it no entries.
        if (Core.Rebuild is { Floor: not null }) ReportRebuild(heartbeat.From);

        // An answer without a round confirms nothing. It only tells the leader to send entries.
        Core.Outbox.Send(ConfirmsReads
            ? new HeartbeatResponse(Core.Self, heartbeat.From, Core.Term, heartbeat.Round, Core.Promise.Length)
            : new HeartbeatResponse(Core.Self, heartbeat.From, Core.Term, Heartbeat.NoRound));
    }

    public override void OnSnapshot(InstallSnapshot install)
    {
        Core.Follow(install.From);
        if (install.Snapshot.Index > Core.Log.Commit) Core.TakeSnapshot(install.Snapshot);
        Accept(install.From, Core.Log.Commit);
    }

    public override void OnTimeoutNow(TimeoutNow order) => Core.Campaign(transfer: true);

    public override ProposeResult Propose(ReadOnlyMemory<byte> payload, ulong tag)
    {
        if (Core.Leader.IsNone) return new ProposeResult(ProposeOutcome.NoLeader);
        Core.Outbox.Send(new ProposeRequest(Core.Self, Core.Leader, Core.Options.Incarnation, ProposalTag.Of(Core.Term, tag), payload));
        return new ProposeResult(ProposeOutcome.Forwarded);
    }

    public override bool ReadIndex(ulong number)
    {
        // The request itself confirms the leader.
        if (Core.Leader.IsNone || !ConfirmsReads || Core.Router.DoubtsLeaderAddress) return false;
        Core.Outbox.Send(new ReadIndexRequest(Core.Self, Core.Leader, new ReadContext(Core.Options.Incarnation, number)));
        return true;
    }

    public override bool TransferLeadership(MemberId target)
    {
        if (Core.Leader.IsNone || Core.Leader == target) return false;
        Core.Outbox.Send(new TransferRequest(Core.Self, Core.Leader, target));
        return true;
    }

    private bool ConfirmsReads => !Core.IsOutOfQuorums || Core.Is(RaftMutant.RebuildingMemberConfirmsReads);

    private bool CountsFor(MemberId leader) =>
        !Core.IsOutOfQuorums || Core.Rebuild!.IsOnlyPartnerOf(leader) || Core.Is(RaftMutant.RebuildingMemberAcknowledges);

    /// <summary>Tells the leader that this member rebuilds. Each acceptance says so, and this one acknowledges no entry.</summary>
    private void ReportRebuild(MemberId leader) => Accept(leader, LogIndex.Zero);

    private void Accept(MemberId leader, LogIndex index) => Core.Outbox.Send(
        new AppendResponse(Core.Self, leader, Core.Term, index, false, LogIndex.Zero, Term.Zero, Core.Rebuild is not null));

    private void Reject(AppendRequest request)
    {
        var log = Core.Log;
        var at = request.PreviousIndex < log.LastIndex ? request.PreviousIndex : log.LastIndex;
        var (hint, hintTerm) = log.LastNotAbove(at, request.PreviousTerm);
        Core.Outbox.Send(new AppendResponse(Core.Self, request.From, Core.Term, request.PreviousIndex, true, hint, hintTerm,
            Core.Rebuild is not null || Core.IsIncomplete));
    }
}
