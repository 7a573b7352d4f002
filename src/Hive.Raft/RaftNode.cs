using System.Collections.Immutable;
using Hive.Histories;

namespace Hive.Raft;

/// <summary>
/// One member's part in consensus: a deterministic function from inputs to <see cref="Ready"/>.
/// Inputs are messages, ticks, proposals, and completions of disk writes and apply. It holds no
/// clock, socket, file or task, and belongs to one thread. After each input, the shell calls
/// <see cref="TakeReady"/> until <see cref="HasReady"/> is false.
/// </summary>
public sealed class RaftNode
{
    private readonly RaftCore _core;
    private readonly ConflictWatch _conflicts;
    private HardState _handedHardState;
    private SoftState _toldSoftState;
    private Membership _toldMembership;
    private ulong _sequence;

    /// <summary>
    /// Starts from the durable state. Reads the log once to find its membership entries. The state
    /// machine must be at the log's snapshot.
    /// </summary>
    public RaftNode(RaftOptions options, HardState hardState, ILogView log, IElectionJitter jitter)
    {
        Invariant.Check(!options.Self.IsNone && options.HeartbeatTicks > 0 && options.ElectionTimeoutTicks > options.HeartbeatTicks);
        Invariant.Check(options.Memory == MemberMemory.Intact || !options.Marker.IsEmpty);
        _core = new RaftCore(options, hardState, log, jitter);
        if (_core.IsWhole) _core.Log.CommitTo(options.AppliedBefore.Index);
        _conflicts = new ConflictWatch(_core);
        _handedHardState = hardState;
        _toldSoftState = CurrentSoftState;
        _toldMembership = _core.Membership;
    }

    /// <summary>Internal state, for tests that only observe.</summary>
    internal RaftCore Core => _core;

    public MemberId Self => _core.Self;
    public Term Term => _core.Term;

    /// <summary>The leader of the current term, or none.</summary>
    public MemberId Leader => _core.Leader;
    public RaftRole Role => _core.Role.Kind;

    /// <summary>Highest index known to be committed.</summary>
    public LogIndex CommitIndex => _core.Log.Commit;

    /// <summary>Term of an entry. Null if the log does not have it.</summary>
    public Term? TermAt(LogIndex index) => _core.Log.TermAt(index);

    /// <summary>Highest index reported by <see cref="Applied"/>.</summary>
    public LogIndex AppliedIndex => _core.Log.Applied;
    public LogIndex LastIndex => _core.Log.LastIndex;

    /// <summary>Highest index that is durable here.</summary>
    public LogIndex PersistedIndex => _core.Log.Persisted;

    /// <summary>The membership in force: that of the newest membership entry in the log, committed or not.</summary>
    public Membership Membership => _core.Membership;

    /// <summary>Whether a membership change is under way (as far as this member knows).</summary>
    public bool MembershipChangePending => _core.Log.Memberships.CurrentIndex > _core.Log.Commit || _core.Membership.IsJoint;

    /// <summary>True while this member may have forgotten something (<see cref="RaftOptions.Memory"/>).</summary>
    public bool IsRebuilding => _core.Rebuild is not null;

    /// <summary>How far the rebuild is. Null if there is none.</summary>
    public RebuildProgress? RebuildProgress => _core.Rebuild?.Progress;

    /// <summary>
    /// True once everything that damage removed has been restored, or was replaced by a newer
    /// leader's log. The shell may then mark the damage as repaired
    /// (<see cref="RaftOptions.PromisedEnd"/>, <see cref="RaftOptions.Memory"/>).
    /// </summary>
    public bool IsWhole => _core.IsWhole;

    /// <summary>
    /// The members to which the shell must keep connections. During a repair, this includes others
    /// that may have copies of missing entries (<see cref="RaftOptions.Acquaintances"/>).
    /// </summary>
    public ImmutableArray<Member> Reach => _core.Reach;

    /// <inheritdoc cref="AddressBook.IsMovePending"/>
    public bool IsMovePending => _core.Addresses.IsMovePending;

    /// <summary>True while this member is being moved, and counts in no quorum.</summary>
    public bool IsSuspended => _core.Addresses.IsSuspended(Self);

    /// <summary>
    /// Set if the leader's history lacks entries that this member knows to be committed: the newest
    /// committed entry. The member then takes no more messages, and the shell must keep its files.
    /// </summary>
    public EntryId? Contradicted => _core.Histories.ReplacedAfter is null ? _conflicts.Contradicted : Settled.Id;

    /// <summary>With <see cref="Contradicted"/>: the time of the last entry that the leader has too. Zero if that is unknown.</summary>
    public WallTime ContradictedAfter => _core.Histories.ReplacedAfter ?? default;

    /// <summary>The time of the log's last entry, which this member may not have applied yet.</summary>
    public WallTime LastEntryAt => _core.Log.LastStamp.Wall;

    /// <inheritdoc cref="PeerGate.Dismissal"/>
    public Dismissal? Dismissal => _core.Histories.Dismissal;

    /// <inheritdoc cref="PeerGate.Refused"/>
    public ImmutableArray<RefusedPeer> RefusedPeers => _core.Histories.Refused;

    /// <inheritdoc cref="PeerGate.Epoch"/>
    public ClusterEpoch Epoch => _core.Histories.Epoch;

    /// <inheritdoc cref="ConflictWatch.Settled"/>
    public SettledEntry Settled => _conflicts.Settled;

    /// <summary>
    /// The stamp that a leader would give now. On other members an estimate: the last entry's stamp
    /// plus the time since it arrived.
    /// </summary>
    public Stamp Now => _core.Clock.Now;

    /// <summary>
    /// Number of reads that this member has answered as a leader under its lease since it started
    /// (<see cref="RaftOptions.VoterLease"/>).
    /// </summary>
    public long LeaseReads => _core.LeaseReads;

    /// <summary>The state of all followers, by id. Empty if this member does not lead.</summary>
    public ImmutableArray<PeerStatus> Peers => _core.Role is LeaderRole leader ? leader.Peers : [];

    /// <summary>
    /// Takes a clock reading. Call this before each batch of inputs. Entries get this time until
    /// the next call.
    /// </summary>
    public void Observe(ClockReading now) => _core.Observe(now);

    /// <summary>Advances time by one tick.</summary>
    public void Tick() => _core.Tick();

    /// <summary>Takes a message from another member. Drops it if it is addressed to someone else.</summary>
    /// <param name="origin">Where the sender says that it listens. No vote depends on it.</param>
    public void Step(RaftMessage message, string? origin = null)
    {
        if (message.To != Self || message.From == Self) return;
        if (!_core.Histories.Admit(message, origin)) return;
        if (message is HistoryReport report)
        {
            if (_core.Histories.Take(report, origin) is { } held) Step(held, origin);
            return;
        }
        _core.Router.Hear(message, origin);
        _core.Rebuild?.Hear(message);
        if (!TermRules.Admit(_core, message) || !_conflicts.Admit(message)) return;
        switch (message)
        {
            case AppendRequest m: _core.Role.OnAppend(m); break;
            case AppendResponse m: _core.Role.OnAppendResponse(m); break;
            case Heartbeat m: _core.Role.OnHeartbeat(m); break;
            case HeartbeatResponse m: _core.Role.OnHeartbeatResponse(m); break;
            case ProposeRequest m: _core.Role.OnProposeRequest(m); break;
            case ReadIndexRequest m: _core.Role.OnReadRequest(m); break;
            case ReadIndexResponse m: OnReadResponse(m); break;
            case ProposeRefused m: OnProposeRefused(m); break;
            case PreVoteRequest m: VoteRules.Answer(_core, m); break;
            case PreVoteResponse m: _core.Role.OnPreVoteResponse(m); break;
            case VoteRequest m: VoteRules.Answer(_core, m); break;
            case VoteResponse m: _core.Role.OnVoteResponse(m); break;
            case InstallSnapshot { Term.Value: 0 } m: _core.Repair?.OnSnapshot(m); break;
            case InstallSnapshot m: _core.Role.OnSnapshot(m); break;
            case TimeoutNow m: _core.Role.OnTimeoutNow(m); break;
            case LineageRequest m: RepairAnswers.Answer(_core, m); break;
            case CopyRequest m: RepairAnswers.Answer(_core, m); break;
            case RecallRequest m: _core.Outbox.Send(Recall.Describe(_core, m.From, m.Incarnation)); break;
            case RecallResponse or LagReport or RenewalMessage: break;
            case LineageResponse m: _core.Repair?.OnLineage(m); break;
            case CopyResponse m: _core.Repair?.OnCopies(m); break;
            case TransferRequest m: if (_core.Role is LeaderRole) _core.Role.TransferLeadership(m.Target); break;
            default: throw Invariant.Fail($"unknown message {message}");
        }
    }

    /// <summary>
    /// Proposes a command. A follower forwards it. The tag appears in
    /// <see cref="Ready.RefusedProposals"/> if the leader refuses it. A tag must not be reused
    /// within one start. The leader appends a forwarded proposal only in the term in which it was
    /// forwarded.
    /// </summary>
    public ProposeResult Propose(ReadOnlyMemory<byte> payload, ulong tag) => _core.Role.Propose(payload, tag);

    /// <summary>
    /// Reports that the machine at an address was restored into a later epoch. It has another cluster id,
    /// so it can send no message. Only the address of a present member counts: any other one may be a rehearsal.
    /// </summary>
    public void Supersede(string address, ClusterEpoch later)
    {
        bool isOfMember = Membership.Members.Any(member => _core.Addresses.PlaceOf(member.Id).Address == address);
        if (isOfMember && IsWhole && later > Epoch) _core.Histories.Dismiss(new Dismissal(later, HasOwnWrites: false));
    }

    /// <summary>Sends a message about sessions with the next Ready. It does not wait for the disk.</summary>
    public void Send(RenewalMessage message) => _core.Outbox.Send(message);

    /// <summary>Refuses a proposal that a peer forwarded, instead of stepping its message: its proposer learns that nothing was appended.</summary>
    public void Refuse(ProposeRequest request) =>
        _core.Outbox.Send(new ProposeRefused(Self, request.From, request.Incarnation, request.Tag));

    /// <summary>
    /// Proposes a membership change. Works on the leader only. The change is in force once it is
    /// appended, and finished once it is applied. A joint change is finished when the entry that
    /// ends the joint membership is applied.
    /// </summary>
    public ProposeResult ProposeMembership(MembershipChange change) => _core.Role.ProposeMembership(change);

    /// <summary>
    /// Calls the members at other addresses than the log has; null ends that. Meanwhile only all voters
    /// together are a quorum, and a leader appends these addresses first. This is safe unless a
    /// majority still runs at the old addresses. A candidate or a leader ignores the call.
    /// </summary>
    public void Relocate(IReadOnlyDictionary<MemberId, string>? addresses) => _core.Relocate(addresses);

    /// <summary>
    /// The leader answers at the address that it names. Forwarded requests then go there, because a
    /// leader of an older version may run at an address that it has never written to the log.
    /// </summary>
    public void LeaderAnswersAt(string origin) => _core.Router.ConfirmedOrigin = origin;

    /// <summary>Sends a message that belongs to no term to any address.</summary>
    public void SendTo(string address, RaftMessage message)
    {
        Invariant.Check(message.Term == Term.Zero, $"{message}");
        _core.Outbox.Send(message with { Destination = address });
    }

    /// <summary>
    /// Asks for a read index. The answer is a <see cref="ReadState"/>; there is none if a message
    /// was lost. Returns false if no leader is known: ask again later. Numbers must not be reused
    /// within one start.
    /// </summary>
    public bool ReadIndex(ulong number) => _core.Role.ReadIndex(number);

    /// <summary>
    /// Transfers leadership to a voter, or to the one with the most complete log if
    /// <paramref name="target"/> is none. A follower forwards the request. False if the transfer
    /// cannot be tried.
    /// </summary>
    /// <param name="graceTicks">A leader gives up after one election time-out, but not before this time.</param>
    public bool TransferLeadership(MemberId target, int graceTicks = 0) =>
        _core.Role is LeaderRole leader ? leader.TransferLeadership(target, graceTicks) : _core.Role.TransferLeadership(target);

    /// <summary>Sends a <see cref="LagReport"/>. It waits for no disk.</summary>
    public void ReportLag(MemberId to, ulong ticks, bool wantsAnswer) => _core.Outbox.Send(new LagReport(Self, to, ticks, wantsAnswer));

    /// <summary>
    /// Starts an election at once, as after a time-out. Does nothing on a leader, or if this member
    /// may not start an election (yet: <see cref="RaftOptions.VoterLease"/>).
    /// </summary>
    public void Campaign()
    {
        if (_core.Role is not LeaderRole) _core.Campaign(transfer: false);
    }

    /// <summary>
    /// True while this member has promised its leader not to start an election
    /// (<see cref="RaftOptions.VoterLease"/>).
    /// </summary>
    public bool StandsByLeader => _core.StandsByLeader;

    /// <summary>
    /// Reports that all writes up to and including this ticket are durable. A ticket that was
    /// already covered changes nothing.
    /// </summary>
    public void Persisted(PersistTicket ticket)
    {
        Invariant.Check(ticket.Sequence <= _sequence, $"ticket {ticket} does not exist");
        if (_core.Writes.Complete(ticket.Sequence) is not { } durable) return;
        _core.DurableHardState = durable.HardState;
        _core.Log.PersistedTo(durable.LastIndex);
        _core.Role.OnPersisted();
        _core.Repair?.OnPersisted();
        _core.Rebuild?.Decide();
    }

    /// <summary>
    /// Reports that the state machine has applied everything up to this index, by entries or by a
    /// snapshot.
    /// </summary>
    public void Applied(LogIndex index) => _core.Log.AppliedTo(index);

    /// <summary>
    /// Reports that the transfer of a snapshot has ended. <paramref name="delivered"/> is true if
    /// the <see cref="InstallSnapshot"/> message was sent after the data.
    /// </summary>
    public void ReportSnapshot(MemberId to, bool delivered) => (_core.Role as LeaderRole)?.OnSnapshotReported(to, delivered);

    /// <summary>Reports a broken connection. Messages in flight may be lost.</summary>
    public void ReportUnreachable(MemberId peer) => (_core.Role as LeaderRole)?.OnUnreachable(peer);

    /// <summary>
    /// Makes the metadata of a snapshot taken at an applied index. The index must not be below the
    /// newest snapshot.
    /// </summary>
    public SnapshotMetadata SnapshotMetadataAt(LogIndex index) => _core.Log.MetadataAt(index);

    /// <summary>
    /// Reports that the log view's snapshot moved forward and older entries may be gone. The core
    /// forgets what lies before.
    /// </summary>
    public void Compacted() => _core.Log.Compacted();

    /// <summary>
    /// Changes the election time-out at run time, for adaptive time-outs. It must stay above the
    /// heartbeat period.
    /// </summary>
    public void SetElectionTimeout(int ticks)
    {
        Invariant.Check(ticks > _core.Options.HeartbeatTicks);
        if (ticks != _core.Timer.TimeoutTicks) _core.Timer.SetTimeout(ticks);
    }

    /// <summary>True if <see cref="TakeReady"/> would return something.</summary>
    public bool HasReady =>
        !_core.Outbox.IsEmpty || _core.Role.WantsFlush || _core.Log.HasUnhanded || _core.Log.HasCommitted
        || CurrentHardState != _handedHardState || CurrentSoftState != _toldSoftState
        || !ReferenceEquals(_core.Membership, _toldMembership);

    /// <summary>Returns the work gathered since the last call.</summary>
    public Ready TakeReady()
    {
        _core.Role.Flush();
        HardState? hardState = CurrentHardState == _handedHardState ? null : CurrentHardState;
        var (snapshot, entries) = _core.Log.TakeUnhanded();
        PersistTicket? ticket = null;
        if (hardState is not null || snapshot is not null || entries.Length > 0 || _core.Outbox.HasAfterPersist)
        {
            ticket = new PersistTicket(++_sequence, _core.Log.LastTerm, _core.Log.LastIndex);
            _core.Writes.Add(new InflightWrite(_sequence, _core.Log.LastIndex, CurrentHardState));
        }
        _handedHardState = CurrentHardState;
        var ready = new Ready
        {
            Ticket = ticket,
            HardState = hardState,
            Snapshot = snapshot,
            Entries = entries,
            SendNow = _core.Outbox.TakeNow(),
            SendAfterPersist = _core.Outbox.TakeAfterPersist(),
            Committed = _core.Log.TakeCommitted(),
            ReadStates = _core.Outbox.TakeReads(),
            RefusedProposals = _core.Outbox.TakeRefused(),
            SoftState = CurrentSoftState == _toldSoftState ? null : CurrentSoftState,
            Membership = ReferenceEquals(_core.Membership, _toldMembership) ? null : _core.Membership,
        };
        _toldSoftState = CurrentSoftState;
        _toldMembership = _core.Membership;
        return ready;
    }

    private HardState CurrentHardState => new(_core.Term, _core.Vote);

    private SoftState CurrentSoftState => new(_core.Leader, _core.Role.Kind, _core.Term);

    /// <summary>
    /// Ignore answers to requests of an earlier start of this member. Their numbers may be in use
    /// again.
    /// </summary>
    private void OnReadResponse(ReadIndexResponse response)
    {
        if (response.Context.Incarnation != _core.Options.Incarnation && !_core.Is(RaftMutant.ReadAnswerOfEarlierStart)) return;
        _core.Outbox.Answer(new ReadState(response.Context.Number, response.Index, response.Refused));
    }

    private void OnProposeRefused(ProposeRefused refused)
    {
        if (refused.Incarnation == _core.Options.Incarnation) _core.Outbox.RefuseProposal(ProposalTag.NumberOf(refused.Tag));
    }
}
