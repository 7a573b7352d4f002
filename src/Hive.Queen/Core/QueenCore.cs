using System.Buffers;
using System.Collections.Immutable;
using Hive.Queen.Moves;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// The decisions of a queen: consensus, and around it proposals, reads, lease renewals, leadership
/// and snapshots. Deterministic and owned by one thread, without clock, task or socket. The shell
/// or a simulator calls <see cref="Take"/> with inputs and carries out the result of
/// <see cref="TakeReady"/>.
/// </summary>
public sealed class QueenCore
{
    /// <summary>The core uses numbers from here on for its own proposals. Callers use lower ones.</summary>
    public const ulong FirstOwnNumber = 1UL << 63;

    private readonly RaftNode _raft;
    private readonly LogView _log;
    private readonly QueenLimits _limits;
    private readonly MemberId _self;
    private readonly ulong _incarnation;
    private readonly ClusterLevel _cluster;
    private readonly PendingProposals _proposals;
    private readonly ProposalBatches _batches;
    private readonly ReadBarrier _reads;
    private readonly RenewalRouter _renewals;
    private readonly MembershipWaiters _membership;
    private readonly MoveWatch _moves;
    private readonly List<CoreAnswer> _answers = [];
    private readonly List<ScopeChange> _scopes = [];
    private readonly List<(ulong Number, MemberId Target, TimeSpan Deadline)> _transfers = [];
    private readonly SnapshotPolicy _snapshots;
    private readonly FastFailover _deadLeader;
    private readonly AdaptiveElectionTimeout _timeout;
    private readonly HandOverRule _handOver;
    private readonly ProgressJudge _progress;
    private ulong _lastOwnNumber = FirstOwnNumber;
    private ulong _tickProposal;
    private LogTime? _nextDeadline;
    private Term? _scope;
    private TimeSpan _now;

    /// <param name="log">The view that <paramref name="raft"/> reads. The core updates its start.</param>
    /// <param name="incarnation">See <see cref="RaftOptions.Incarnation"/>.</param>
    /// <param name="nextDeadline">When the loaded store next has something due.</param>
    /// <param name="jitter">Random delays, so that members do not act at the same moment.</param>
    /// <param name="addresses"><see cref="QueenOptions.PeerAddresses"/>.</param>
    public QueenCore(
        RaftNode raft, LogView log, QueenLimits limits, ulong incarnation, LogTime? nextDeadline, IElectionJitter jitter,
        IReadOnlyDictionary<MemberId, string>? addresses = null)
    {
        _timeout = new AdaptiveElectionTimeout(raft, limits);
        _deadLeader = new FastFailover(raft, limits, jitter);
        _progress = new ProgressJudge(raft, limits);
        _handOver = new HandOverRule(raft, limits, _progress);
        (_raft, _log, _limits, _incarnation) = (raft, log, limits, incarnation);
        _self = raft.Self;
        _nextDeadline = nextDeadline;
        _cluster = new ClusterLevel(raft, limits.Mutant);
        _proposals = new PendingProposals(raft, limits, _cluster, Answered);
        _batches = new ProposalBatches(_cluster, limits, _self, incarnation, _proposals, () => ++_lastOwnNumber, _answers.Add);
        _reads = new ReadBarrier(raft, limits, _answers.Add);
        var own = new OwnProposals(() => ++_lastOwnNumber,
            (number, command) => ProposeOwn(number, command, _now, leaderOnly: false),
            (number, command) => ProposeOwn(number, command, _now, leaderOnly: true));
        _renewals = new RenewalRouter(raft, limits, _cluster, incarnation, own, _answers.Add);
        _membership = new MembershipWaiters(raft, limits, _answers.Add);
        _snapshots = new SnapshotPolicy(limits, log);
        _moves = new MoveWatch(raft, limits.Moves, addresses, limits.Mutant);
    }

    public RaftNode Raft => _raft;

    internal MoveReport Moves => _moves.Report;

    /// <summary>The lowest format level that the members have announced.</summary>
    public FormatLevel Level => _cluster.Level;

    /// <summary>True if there is a leader and no write is in progress. Ticks may then come a little late, and several together.</summary>
    public bool IsAtRest => !_raft.Leader.IsNone && !_deadLeader.IsCounting && _raft.IsWhole && _raft.AppliedIndex == _raft.LastIndex;

    /// <summary>Whether this member advances.</summary>
    public QueenStall Stall => _progress.Stall;

    /// <summary>The inside, for checkers that only watch.</summary>
    internal ProposalBatches Batches => _batches;

    /// <summary>The current election time-out, before randomisation.</summary>
    public int ElectionTicks => _timeout.Ticks;

    /// <summary>
    /// How often this member gave up leadership because it was too slow, and the last reason.
    /// </summary>
    public (int Times, string Reason) HandedOver => _handOver.Attempts;

    /// <summary>The number of calls of <see cref="Observe"/>. It stands still if the loop is blocked.</summary>
    public long Turns { get; private set; }

    /// <inheritdoc cref="QueenStatus.SlowWrite"/>
    public TimeSpan SlowWrite => _progress.IsDiskSlow ? _limits.Tick * _progress.LongestWrite : TimeSpan.Zero;

    /// <summary>
    /// Takes a clock reading. Call this before each batch of inputs, then <see cref="Tick"/> for
    /// each tick that has passed.
    /// </summary>
    public void Observe(ClockReading now)
    {
        _now = now.Monotonic;
        Turns++;
        _progress.Wakes.Woke(_now);
        _raft.Observe(now);
        _renewals.Observe(_now);
    }

    /// <summary>
    /// Called once, after the first <see cref="Observe"/>. A single member becomes leader at once.
    /// </summary>
    public void Start()
    {
        if (_raft.Membership.Voters.Length == 1 && _raft.Membership.Voters[0] == _self) _raft.Campaign();
    }

    /// <summary>Advances time by one <see cref="QueenLimits.Tick"/>.</summary>
    public void Tick()
    {
        _raft.Tick();
        _deadLeader.Tick();
        _timeout.Tick(_now);
        _progress.Tick();
        _handOver.Tick(_now);
        if (Stall.RefusesCalls) _reads.RefuseAll();
        _batches.Tick();
        TimeSpan expired = _now - DiskAllowance();
        // The callers of a stalled follower learn the outcome sooner from another member.
        bool givesUp = Stall.RefusesCalls && _raft.Role != RaftRole.Leader;
        _proposals.Expire(givesUp ? TimeSpan.MaxValue : expired);
        _proposals.TryParked();
        _reads.Repeat(_now);
        _reads.Expire(expired);
        _membership.Expire(expired);
        _moves.Tick();
        _transfers.RemoveAll(transfer =>
        {
            if (transfer.Deadline > expired) return false;
            _answers.Add(new CoreAnswer(transfer.Number, QueenCode.TimedOut));
            return true;
        });
    }

    public void Take(QueenInput input)
    {
        switch (input)
        {
            case QueenInput.Message { Content: LagReport report }:
                _progress.Peers.Take(report);
                break;
            case QueenInput.Message message:
                if (_moves.TryTake(message.Content, message.Origin)) break;
                _deadLeader.Heard(message.Content.From);
                // The sender does not know yet that a member has joined. The leader's own membership decides, because the entry will
                // come after it in the log.
                if (message.Content is ProposeRequest request && !_cluster.Allows(request.Payload))
                {
                    _raft.Refuse(request);
                }
                else _raft.Step(message.Content, message.Origin);
                _renewals.Take(message.Content);
                _timeout.Heard(message.Content.From, _now);
                break;
            case QueenInput.Propose propose:
                if (propose.LeaderOnly || !_batches.TryGather(propose.Number, propose.Payload))
                {
                    _proposals.Propose(propose.Number, propose.Payload, propose.LeaderOnly, _now);
                }
                break;
            case QueenInput.Read read:
                _reads.Read(read.Number, _now);
                break;
            case QueenInput.Renew renew:
                _renewals.Renew(renew);
                break;
            case QueenInput.TimeLeft question:
                _renewals.Ask(question);
                break;
            case QueenInput.Persisted persisted:
                _raft.Persisted(persisted.Ticket);
                _progress.Persisted(persisted.Ticket);
                break;
            case QueenInput.Applied applied:
                TakeApplied(applied.Batch);
                break;
            case QueenInput.Transfer transfer:
                TakeTransfer(transfer);
                break;
            case QueenInput.ChangeMembership change:
                _membership.Change(change.Number, change.Change, _now);
                break;
            default:
                TakeRare(input);
                break;
        }
    }

    /// <summary>Returns the work that results from a batch of inputs. Null if there is none.</summary>
    public CoreReady? TakeReady()
    {
        _batches.Flush(_now);
        _renewals.Flush();
        _reads.Ask(_now);
        ProposeTickWhenDue();
        Ready? ready = _raft.HasReady ? _raft.TakeReady() : null;
        if (ready is not null) TakeIn(ready);
        LogIndex? compactThrough = _snapshots.TakeCompaction();
        bool capture = _snapshots.TakeOrder();
        SnapshotMetadata? write = _snapshots.TakeCaptured() is { } at ? MetadataAt(at) : null;
        if (compactThrough is { } through)
        {
            _log.DropThrough(through);
            _raft.Compacted();
        }
        if (ready is null && _answers.Count == 0 && _scopes.Count == 0 && !capture && write is null && compactThrough is null) return null;
        var taken = new CoreReady(ready, [.. _answers], [.. _scopes], capture, write, compactThrough);
        _answers.Clear();
        _scopes.Clear();
        return taken;
    }

    /// <summary>An earlier program must be able to read the snapshot, until all members have once had the level of its terms.</summary>
    private SnapshotMetadata MetadataAt(LogIndex index)
    {
        SnapshotMetadata metadata = _raft.SnapshotMetadataAt(index);
        bool hasLevel = MemberAttributes.LevelOf(metadata.Membership) >= FormatLevel.Sessions;
        return hasLevel || _log.Snapshot.Terms is not null ? metadata : metadata with { Terms = null };
    }

    private void TakeRare(QueenInput input)
    {
        switch (input)
        {
            case QueenInput.ApiChanged api:
                _renewals.IsApiOpen = api.IsOpen;
                break;
            case QueenInput.Installed installed:
                _nextDeadline = installed.NextDeadline;
                _renewals.Follow(installed.Sessions);
                _proposals.Installed();
                _raft.Applied(installed.Snapshot.Index);
                _reads.Applied(installed.Snapshot.Index);
                _snapshots.Restart();
                break;
            case QueenInput.StateCaptured captured:
                _snapshots.Captured(captured.Index);
                break;
            case QueenInput.SnapshotTaken taken:
                _snapshots.Taken(taken.Snapshot);
                break;
            case QueenInput.SnapshotSent sent:
                _raft.ReportSnapshot(sent.To, sent.Delivered);
                break;
            case QueenInput.Superseded superseded:
                _raft.Supersede(superseded.Address, superseded.Epoch);
                break;
            case QueenInput.PeerLost lost:
                _raft.ReportUnreachable(lost.Peer);
                _deadLeader.Lost(lost.Peer);
                break;
            default:
                throw Invariant.Fail($"unknown input {input.GetType().Name}");
        }
    }

    private void TakeIn(Ready ready)
    {
        foreach (ulong tag in ready.RefusedProposals) _proposals.Refused(tag);
        foreach (ReadState state in ready.ReadStates)
        {
            if (state.Number == ProgressJudge.Question) _progress.Answered(state);
            else if (!_renewals.TryTake(state)) _reads.Confirmed(state);
        }
        if (ready.Ticket is { } write) _progress.Ordered(write);
        if (ready.SoftState is { } soft) TakeSoftState(soft);
        if (ready.Snapshot is { } snapshot) _log.Expect(snapshot);
    }

    private void TakeSoftState(SoftState soft)
    {
        if (_scope is { } term && (soft.Role != RaftRole.Leader || soft.Term != term))
        {
            _scope = null;
            _scopes.Add(new ScopeChange(term, null));
        }
        _reads.LeaderChanged();
        _timeout.LeaderChanged();
        if (soft.Leader.IsNone) return;
        _progress.LeaderFound();
        _proposals.TryParked();
        for (int i = _transfers.Count - 1; i >= 0; i--)
        {
            bool isDone = _transfers[i].Target.IsNone ? soft.Leader != _self : soft.Leader == _transfers[i].Target;
            if (!isDone) continue;
            _answers.Add(new CoreAnswer(_transfers[i].Number, QueenCode.Ok));
            _transfers.RemoveAt(i);
        }
    }

    private void TakeApplied(AppliedBatch batch)
    {
        _nextDeadline = batch.NextDeadline;
        _renewals.Follow(batch.Sessions);
        foreach (var (number, result) in batch.Own) _proposals.Applied(number, result);
        foreach (var (term, revision) in batch.FirstsOfTerm)
        {
            _proposals.FirstOfTermApplied(term);
            _renewals.RepeatSoon();
            if (term != _raft.Term || _raft.Role != RaftRole.Leader) continue;
            _scope = term;
            _renewals.Lead();
            _scopes.Add(new ScopeChange(term, revision));
        }
        _raft.Applied(batch.Index);
        _reads.Applied(batch.Index);
        _membership.Applied();
        _snapshots.Applied(batch.Index, batch.Bytes);
    }

    private void TakeTransfer(QueenInput.Transfer transfer)
    {
        int grace = (int)Math.Min(HandOverRule.WritesPerTransfer * _progress.LongestWrite, _limits.StallTicks);
        if (_raft.Leader == transfer.Target && !transfer.Target.IsNone) _answers.Add(new CoreAnswer(transfer.Number, QueenCode.Ok));
        else if (!_raft.TransferLeadership(transfer.Target, grace)) _answers.Add(new CoreAnswer(transfer.Number, QueenCode.NoLeader));
        else _transfers.Add((transfer.Number, transfer.Target, _now + _limits.RequestTimeout));
    }

    /// <summary>
    /// The time that requests get beyond their time-out. A request waits for the write in progress and
    /// for its own, and the others' disks may be slower still. A stalled member gives no more time.
    /// </summary>
    private TimeSpan DiskAllowance()
    {
        const int Writes = 3;
        bool isFixed = _limits.Mutant == QueenMutant.RequestTimeoutIgnoresDisks;
        if (Stall.IsFault || Stall.IsOutdated || isFixed) return TimeSpan.Zero;
        TimeSpan write = _limits.Tick * _progress.LongestWrite;
        return Writes * (write < _limits.RequestTimeout ? write : _limits.RequestTimeout);
    }

    private void ProposeTickWhenDue()
    {
        if (_tickProposal != 0 || _scope is null || _nextDeadline is not { } due || _raft.Now.Log < due) return;
        _tickProposal = ++_lastOwnNumber;
        ProposeOwn(_tickProposal, new TickCommand(), _now, leaderOnly: true);
    }

    /// <summary>Proposes a command of the core itself. Its answer may come before this returns, so the caller must already know the number.</summary>
    private void ProposeOwn(ulong number, Command command, TimeSpan now, bool leaderOnly)
    {
        _proposals.Propose(number, new ProposalHeader(_self, _incarnation, number).Encode(command), leaderOnly, now);
    }

    private void Answered(CoreAnswer answer)
    {
        if (answer.Number < FirstOwnNumber) _answers.Add(answer);
        else if (answer.Number == _tickProposal) _tickProposal = 0;
        else if (!_batches.TryTake(answer)) _renewals.Take(answer);
    }
}
