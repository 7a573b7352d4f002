namespace Hive.Raft;

/// <summary>
/// What a leader knows about one member's log. Match &lt; Next always holds. In state Probe, the
/// leader sends one message per heartbeat period until it finds the last matching entry. In state
/// Replicate, it pipelines messages within the window. In state Snapshot, it sends nothing until
/// the snapshot is reported or acknowledged.
/// </summary>
internal sealed class Progress(MemberId member, LogIndex next, RaftLimits limits)
{
    private readonly InflightWindow _inflight = new(limits.InflightMessages, limits.InflightBytes);
    private bool _probeSent;
    private LogIndex _snapshotIndex;

    public MemberId Member => member;

    /// <summary>Highest index at which the member's durable log is known to match.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>Index of the next entry to send.</summary>
    public LogIndex Next { get; private set; } = next;

    public ReplicationState State { get; private set; } = ReplicationState.Probe;

    /// <summary>True if the member has answered since the last quorum check.</summary>
    public bool RecentlyActive { get; set; }

    /// <summary>True if the member's last answer said that it lost data. It must not be promoted or made leader.</summary>
    public bool IsRebuilding { get; set; }

    /// <summary>Highest confirmation round that the member has answered.</summary>
    public ulong ConfirmedRound { get; set; }

    /// <summary>
    /// Highest round that the member has answered with a promise that counts for the lease.
    /// </summary>
    public ulong PromisedRound { get; set; }

    /// <summary>Highest commit index that was sent to it.</summary>
    public LogIndex SentCommit { get; set; }

    /// <summary>The last entry that the member proposed in this term. Its client waits for the commit.</summary>
    public LogIndex Proposed { get; set; }

    /// <summary>True if nothing may be sent now.</summary>
    public bool IsPaused => State switch
    {
        ReplicationState.Probe => _probeSent,
        ReplicationState.Replicate => _inflight.IsFull,
        _ => true,
    };

    /// <summary>Records that an append with entries up to <paramref name="last"/> was sent.</summary>
    public void Sent(LogIndex last, int entries, long bytes)
    {
        if (State == ReplicationState.Probe)
        {
            _probeSent = true;
            return;
        }
        if (entries == 0) return;
        Next = last.Next;
        _inflight.Add(last, bytes);
    }

    /// <summary>Records that a snapshot was sent.</summary>
    public void SentSnapshot(LogIndex index)
    {
        State = ReplicationState.Snapshot;
        _snapshotIndex = index;
        _inflight.Clear();
        _probeSent = false;
    }

    /// <summary>
    /// Records that the member holds everything up to <paramref name="index"/>. True if this is
    /// new, or if it ends a probe.
    /// </summary>
    public bool Accepted(LogIndex index)
    {
        bool news = index > Match;
        if (news) Match = index;
        if (Next <= Match) Next = Match.Next;
        switch (State)
        {
            case ReplicationState.Probe when index >= Next.Previous:
                BecomeReplicate();
                return true;
            case ReplicationState.Snapshot when Match >= _snapshotIndex:
                BecomeReplicate();
                return true;
            case ReplicationState.Replicate:
                _inflight.FreeUpTo(index);
                return news;
            default:
                return news;
        }
    }

    /// <summary>
    /// Records that the member's log does not hold <paramref name="rejected"/>. The logs may match
    /// up to <paramref name="hint"/>. False if the answer is outdated.
    /// </summary>
    public bool Rejected(LogIndex rejected, LogIndex hint)
    {
        if (State == ReplicationState.Replicate)
        {
            if (rejected <= Match) return false;
            BecomeProbe();
            return true;
        }
        if (State == ReplicationState.Snapshot || Next.Previous != rejected) return false;
        var candidate = hint.Next < rejected ? hint.Next : rejected;
        Next = candidate > Match ? candidate : Match.Next;
        _probeSent = false;
        return true;
    }

    /// <summary>
    /// True if the leader is probing and <paramref name="previous"/> is the index it is trying.
    /// </summary>
    public bool IsProbedAt(LogIndex previous) => State == ReplicationState.Probe && Next.Previous == previous;

    /// <summary>The member lost entries that it had acknowledged. Starts again at its hint.</summary>
    public void LostLog(LogIndex hint)
    {
        Match = LogIndex.Zero;
        BecomeProbe();
        Next = hint.Next;
    }

    /// <summary>The connection broke, so messages in flight may be lost.</summary>
    public void Unreachable()
    {
        if (State == ReplicationState.Replicate) BecomeProbe();
    }

    /// <summary>Records that the transfer of a snapshot has ended.</summary>
    public void SnapshotReported(bool delivered)
    {
        if (State != ReplicationState.Snapshot) return;
        var sent = _snapshotIndex;
        BecomeProbe();
        if (delivered && sent.Next > Next) Next = sent.Next;
        _probeSent = delivered;
    }

    /// <summary>Allows another probe, because the member has answered.</summary>
    public void ResumeProbe() => _probeSent = false;

    private void BecomeProbe()
    {
        State = ReplicationState.Probe;
        Next = Match.Next;
        _inflight.Clear();
        _probeSent = false;
    }

    private void BecomeReplicate()
    {
        State = ReplicationState.Replicate;
        Next = Match.Next;
        _inflight.Clear();
        _probeSent = false;
    }
}
