using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// Leads one term: appends entries, replicates them, commits what a quorum holds, confirms reads
/// and transfers leadership. <see cref="MembershipDriver"/> decides about membership.
/// </summary>
internal sealed class LeaderRole : Role
{
    private readonly Replicator _replicator;
    private readonly ReadRounds _reads;
    private readonly LeaderLease _lease;
    private readonly MembershipDriver _membership;
    private readonly Queue<(LogIndex Index, long Bytes)> _uncommitted = new();
    private readonly List<(PendingRead Read, LogIndex Index)> _confirmed = [];
    // The followers that were the first to confirm a heartbeat to all, and the round of the oldest such heartbeat that no quorum has
    // confirmed.
    private List<Progress> _first = [];
    private ulong? _unjudgedRound;
    // Ticks since only some followers were asked to confirm reads. Null if all were asked since then.
    private int? _partialRoundAge;
    private long _uncommittedBytes;
    private LogIndex _firstOfTerm;
    private int _heartbeatElapsed;
    // Ticks until the first quorum check. The answers to the first heartbeat may take as long as the votes did.
    private int _quorumGrace;
    private int _transferGrace;
    private bool _sendDue;
    private MemberId _transferTarget;

    public LeaderRole(RaftCore core, int electionTicks) : base(core)
    {
        _quorumGrace = electionTicks;
        _replicator = new Replicator(core);
        _reads = new ReadRounds(core.Options.Limits.PendingReads);
        _lease = new LeaderLease(core.Options);
        _membership = new MembershipDriver(core, _replicator);
    }

    public override RaftRole Kind => RaftRole.Leader;

    /// <summary>The state of all followers, by id.</summary>
    public ImmutableArray<PeerStatus> Peers =>
        [.. _replicator.Peers.Select(p => new PeerStatus(p.Member, p.Match, p.Next, p.State, p.RecentlyActive, p.IsRebuilding))];

    /// <summary>
    /// True once an entry of this leader's own term is committed. Before that, the leader does not
    /// know the commit index (thesis §6.4) and may not change the membership.
    /// </summary>
    public bool CommittedInTerm => Core.Log.Commit >= _firstOfTerm;

    /// <summary>Starts the term: appends an entry of this term and sends it to all members.</summary>
    public void Begin()
    {
        _firstOfTerm = Append(EntryKind.Empty, default).Index;
        BroadcastHeartbeat();
    }

    public override void Leave()
    {
        foreach (var read in _reads.Abandon()) AnswerRead(read, LogIndex.Zero, refused: true);
    }

    public override void Tick()
    {
        if (_transferGrace > 0) _transferGrace--;
        if (_quorumGrace > 0 && !CommittedInTerm) _quorumGrace--;
        else Core.Timer.Tick();
        if (!Core.Timer.WithinMinimum)
        {
            Core.Timer.RestartPeriod();
            if (_transferGrace == 0) _transferTarget = MemberId.None;
            _replicator.RetireLeft();
            if (Core.Options.CheckQuorum && !_replicator.QuorumActive())
            {
                Core.BecomeFollower(Core.Term, MemberId.None);
                return;
            }
        }
        bool readsAreLate = ++_partialRoundAge > 1 && _reads.IsInProgress;
        if (++_heartbeatElapsed >= Core.Options.HeartbeatTicks || readsAreLate) BroadcastHeartbeat();
        _membership.Tick();
        DriveMembership();
    }

    public override ProposeResult Propose(ReadOnlyMemory<byte> payload, ulong tag)
    {
        if (!_transferTarget.IsNone) return new ProposeResult(ProposeOutcome.Transferring);
        if (_uncommittedBytes > 0 && _uncommittedBytes + payload.Length > Core.Options.Limits.UncommittedBytes)
            return new ProposeResult(ProposeOutcome.TooManyUncommitted);
        var entry = Append(EntryKind.Normal, payload);
        return new ProposeResult(ProposeOutcome.Appended, entry.Term, entry.Index);
    }

    public override void OnProposeRequest(ProposeRequest request)
    {
        bool isOfThisTerm = ProposalTag.MayBeOf(Core.Term, request.Tag) || Core.Is(RaftMutant.ForwardedProposalOutlivesTerm);
        if (!isOfThisTerm || Propose(request.Payload, request.Tag).Outcome != ProposeOutcome.Appended) base.OnProposeRequest(request);
        else if (_replicator.Find(request.From) is { } peer) peer.Proposed = Core.Log.LastIndex;
    }

    public override ProposeResult ProposeMembership(MembershipChange change)
    {
        if (!_transferTarget.IsNone) return new ProposeResult(ProposeOutcome.Transferring);
        bool mayChange = CommittedInTerm && !_membership.ChangePending;
        if (!mayChange && !(Core.Is(RaftMutant.ChangeWhileChangePending) && !Core.Membership.IsJoint))
        {
            return new ProposeResult(ProposeOutcome.ChangePending);
        }
        var error = change.Apply(Core.Membership, out var next);
        if (error != MembershipError.None) return new ProposeResult(ProposeOutcome.InvalidChange, Error: error);
        if (!Core.Is(RaftMutant.MoveInOneEntry)) next = Core.Moves.Begin(Core.Membership, next);
        if (_membership.WouldBlock(next)) return new ProposeResult(ProposeOutcome.ChangePending);
        var entry = AppendMembership(next);
        return new ProposeResult(ProposeOutcome.Appended, entry.Term, entry.Index);
    }

    public override void OnAppendResponse(AppendResponse response)
    {
        if (_replicator.Find(response.From) is not { } peer) return;
        peer.RecentlyActive = true;
        peer.IsRebuilding = response.LostLog;
        if (response.Rejected)
        {
            OnRejected(peer, response);
            return;
        }
        if (response.Index > Core.Log.LastIndex)
        {
            // This leader has resumed from a snapshot of its memory, and has forgotten entries of its own term.
            Core.AbandonTerm();
            return;
        }
        if (!peer.Accepted(response.Index)) return;
        _sendDue = true;
        AdvanceCommit();
        if (Core.Role != this) return;
        TryTimeoutTransferTarget();
        DriveMembership();
    }

    public override void OnHeartbeatResponse(HeartbeatResponse response)
    {
        if (_replicator.Find(response.From) is not { } peer) return;
        peer.RecentlyActive = true;
        peer.ResumeProbe();
        if (Core.Is(RaftMutant.ReadReusesOldRound)) peer.ConfirmedRound = _reads.Newest;
        if (response.Round > peer.ConfirmedRound) peer.ConfirmedRound = Math.Min(response.Round, _reads.Newest);
        if (response.Round > peer.PromisedRound && _lease.Suffices(response.Promise))
        {
            peer.PromisedRound = Math.Min(response.Round, _reads.Newest);
        }
        if (peer.Match < Core.Log.LastIndex || peer.State == ReplicationState.Probe || peer.IsRebuilding) _replicator.Nudge(peer);
        ConfirmReads();
    }

    public override void OnPersisted() => AdvanceCommit();

    public override bool ReadIndex(ulong number)
    {
        TakeRead(new PendingRead(Core.Self, new ReadContext(Core.Options.Incarnation, number)));
        return true;
    }

    public override void OnReadRequest(ReadIndexRequest request) => TakeRead(new PendingRead(request.From, request.Context));

    public override bool TransferLeadership(MemberId target) => TransferLeadership(target, graceTicks: 0);

    public bool TransferLeadership(MemberId target, int graceTicks)
    {
        if (target.IsNone) target = BestSuccessor();
        if (target.IsNone || target == Core.Self || !Core.Membership.Voters.Contains(target)) return false;
        _transferTarget = target;
        _transferGrace = graceTicks;
        _lease.End();
        Core.Timer.RestartPeriod();
        TryTimeoutTransferTarget();
        _sendDue = true;
        return true;
    }

    public void OnSnapshotReported(MemberId to, bool delivered) => _replicator.Find(to)?.SnapshotReported(delivered);

    public void OnUnreachable(MemberId peer)
    {
        _replicator.Find(peer)?.Unreachable();
        _first.RemoveAll(follower => follower.Member == peer);
    }

    public override bool WantsFlush => _sendDue || (_reads.WantsRound && KnowsCommit);

    public override void Flush()
    {
        if (_reads.WantsRound && KnowsCommit) ConfirmLeadership();
        if (!_sendDue) return;
        _sendDue = false;
        _replicator.SendToAll();
    }

    private Entry Append(EntryKind kind, ReadOnlyMemory<byte> payload)
    {
        var entry = new Entry(Core.Term, Core.Log.LastIndex.Next, kind, Core.Clock.Next(), payload);
        Core.Log.Append(entry);
        _uncommitted.Enqueue((entry.Index, payload.Length));
        _uncommittedBytes += payload.Length;
        _sendDue = true;
        return entry;
    }

    private Entry AppendMembership(Membership next)
    {
        var entry = Append(EntryKind.Membership, RaftCodec.Encode(next));
        _replicator.FollowMembership();
        _lease.Lapse();
        return entry;
    }

    private void OnRejected(Progress peer, AppendResponse response)
    {
        var hint = response.HintIndex;
        if (response.HintTerm.Value > 0) hint = Core.Log.LastNotAbove(hint, response.HintTerm).Index;
        // The answer rejects an index that the member had acknowledged. Either it says that it lost its log, or the current
        // probe shows this. Later answers about the same loss are outdated; without this check, each would cause a full resend.
        bool denied = response.Index <= peer.Match && hint < peer.Match;
        if (denied && (response.LostLog || peer.IsProbedAt(response.Index)))
        {
            peer.LostLog(hint);
            _sendDue = true;
        }
        else if (peer.Rejected(response.Index, hint))
        {
            _sendDue = true;
            _replicator.TrySend(peer, evenEmpty: true);
        }
    }

    /// <summary>
    /// Commits what a quorum holds, if the entry is of this term. An entry of an older term can
    /// still be replaced even if a majority holds it. It is committed only together with a later
    /// entry of this term (thesis §3.6.2).
    /// </summary>
    private void AdvanceCommit()
    {
        var reached = _replicator.QuorumMatch();
        bool ofThisTerm = Core.Log.TermAt(reached) == Core.Term || Core.Is(RaftMutant.CommitOlderTermByCounting);
        if (reached <= Core.Log.Commit || !ofThisTerm) return;
        Core.Log.CommitTo(reached);
        while (_uncommitted.TryPeek(out var oldest) && oldest.Index <= reached) _uncommittedBytes -= _uncommitted.Dequeue().Bytes;
        _sendDue = true;
        DriveMembership();
    }

    /// <summary>Takes the next step of a membership change, if there is one.</summary>
    private void DriveMembership()
    {
        if (!CommittedInTerm) return;
        if (_membership.NextStep() is { } next && _transferTarget.IsNone) AppendMembership(next);
        if (!_membership.IsRemoved) return;
        // The entry that removes this leader is committed. The leader tells the others, asks the best one to take over, and
        // steps down (thesis §4.2.2).
        _replicator.SendToAll();
        var successor = BestSuccessor();
        if (!successor.IsNone) Core.Outbox.Send(new TimeoutNow(Core.Self, successor, Core.Term));
        Core.BecomeFollower(Core.Term, MemberId.None);
    }

    private void BroadcastHeartbeat()
    {
        (_heartbeatElapsed, _partialRoundAge) = (0, null);
        SendRound(_replicator.Peers);
        _unjudgedRound ??= _reads.Newest;
    }

    /// <summary>
    /// Starts a round for reads. It goes only to the followers that were the first to confirm the last
    /// heartbeat to all. If one of them is silent for more than a tick, all are asked, and others are
    /// chosen.
    /// </summary>
    private void ConfirmLeadership()
    {
        bool suffice = Core.Quorum.Tally(id => id == Core.Self || _first.Exists(peer => peer.Member == id)) == VoteOutcome.Won;
        if (!suffice)
        {
            BroadcastHeartbeat();
            return;
        }
        _partialRoundAge = 0;
        SendRound(_first);
    }

    private void SendRound(IEnumerable<Progress> peers)
    {
        ulong round = _reads.Start(KnowsCommit ? Core.Log.Commit : null);
        _lease.Sent(round, LeaseClock);
        foreach (var peer in peers)
        {
            bool holdsAll = peer.Match >= Core.Log.Commit || Core.Is(RaftMutant.HeartbeatCommitsBeyondMatch);
            var known = holdsAll ? Core.Log.Commit : peer.Match;
            Core.Outbox.Send(new Heartbeat(Core.Self, peer.Member, Core.Term, known, round));
        }
        ConfirmReads();
    }

    private void ConfirmReads()
    {
        var quorum = Core.Quorum;
        if (_lease.InUse)
        {
            _lease.Promised(quorum.Reached(id => id == Core.Self ? _reads.Newest : _replicator.Find(id)?.PromisedRound ?? 0), LeaseClock);
        }
        ulong round = quorum.Reached(id => id == Core.Self ? _reads.Newest : _replicator.Find(id)?.ConfirmedRound ?? 0);
        if (_unjudgedRound is { } heartbeat && round >= heartbeat)
        {
            _first = [.. _replicator.Peers.Where(peer => peer.ConfirmedRound >= heartbeat)];
            _unjudgedRound = null;
        }
        _reads.Confirm(round, _confirmed);
        foreach (var (read, index) in _confirmed) AnswerRead(read, index, refused: false);
        _confirmed.Clear();
    }

    private bool KnowsCommit => CommittedInTerm || Core.Is(RaftMutant.ReadBeforeOwnTerm);

    private void TakeRead(PendingRead read)
    {
        bool leased = HoldsLease;
        if (leased) Core.LeaseReads++;
        if (leased || ConfirmsItself(read) || Core.Is(RaftMutant.ReadWithoutQuorum)) AnswerRead(read, Core.Log.Commit, refused: false);
        else if (!_reads.TryAdd(read)) AnswerRead(read, LogIndex.Zero, refused: true);
    }

    /// <summary>
    /// True if a follower's request is all the confirmation that its read needs. When the follower
    /// sent it, it had not voted for a later leader. If the two of them are a quorum, there was none.
    /// </summary>
    private bool ConfirmsItself(PendingRead read) =>
        read.From != Core.Self && KnowsCommit
        && (Core.Quorum.Tally(id => id == Core.Self || id == read.From) == VoteOutcome.Won
            || Core.Is(RaftMutant.FollowerAloneConfirmsRead));

    private void AnswerRead(PendingRead read, LogIndex index, bool refused)
    {
        if (read.From == Core.Self) Core.Outbox.Answer(new ReadState(read.Context.Number, index, refused));
        else Core.Outbox.Send(new ReadIndexResponse(Core.Self, read.From, read.Context, index, refused));
    }

    /// <summary>
    /// True while no other leader can have been elected. False for a leader that is being removed:
    /// it does not vote, and a single remaining voter makes no promise.
    /// </summary>
    private bool HoldsLease => CommittedInTerm && Core.Membership.IsVoter(Core.Self) && _lease.Holds(LeaseClock);

    private TimeSpan LeaseClock => Core.Is(RaftMutant.LeaseByWallClock) ? TimeSpan.FromTicks(Core.Clock.Wall.Ticks) : Core.Clock.Monotonic;

    private void TryTimeoutTransferTarget()
    {
        if (_transferTarget.IsNone || _replicator.Find(_transferTarget) is not { } target || target.Match != Core.Log.LastIndex) return;
        Core.Outbox.Send(new TimeoutNow(Core.Self, _transferTarget, Core.Term));
    }

    /// <summary>The active voter with the longest log. Ties go to the lowest id.</summary>
    private MemberId BestSuccessor()
    {
        Progress? best = null;
        foreach (var peer in _replicator.Peers)
            if (peer is { RecentlyActive: true, IsRebuilding: false } && Core.Membership.Voters.Contains(peer.Member)
                && (best is null || peer.Match > best.Match))
            {
                best = peer;
            }
        return best?.Member ?? MemberId.None;
    }
}
