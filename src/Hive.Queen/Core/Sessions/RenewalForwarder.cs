using System.Collections.Immutable;
using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Sends this member's requests about sessions to the leader in batches. A batch is repeated under the same
/// number until it is answered. It never gains a renewal, so a late answer to any copy is valid.
/// </summary>
/// <param name="send">Sends the request for a batch to the leader.</param>
internal sealed class RenewalForwarder(
    RaftNode raft, QueenLimits limits, Func<ReadContext> nextBatch, Action<ReadContext, ImmutableArray<LeaseId>> send,
    Action<LeaseId, CoreAnswer> answer)
{
    private readonly List<Batch> _batches = [];
    private List<Renewal> _gathered = [];
    private TimeSpan _nextFlush;
    private int _waiting;

    public void Add(ulong number, LeaseId lease)
    {
        if (_waiting >= limits.Waiters)
        {
            answer(lease, new CoreAnswer(number, QueenCode.TooManyRequests));
            return;
        }
        _waiting++;
        _gathered.Add(new Renewal(number, lease));
    }

    /// <param name="seconds">Returns the leader's answer for a lease, or null if there is none yet.</param>
    public void Take(ReadContext id, Func<LeaseId, long?> seconds)
    {
        Batch? batch = _batches.Find(one => one.Id == id);
        if (batch is not null) Answer(batch, QueenCode.Ok, seconds);
    }

    /// <summary>Answers the renewals of sessions that the store no longer has.</summary>
    public void Follow(ImmutableSortedDictionary<LeaseId, long> stored, TimeSpan now)
    {
        CloseBatch(now);
        foreach (Batch batch in _batches) Answer(batch, QueenCode.Ok, lease => stored.ContainsKey(lease) ? null : 0);
    }

    /// <summary>Sends the open renewals again with the next flush, because a new leader has begun to answer.</summary>
    public void RepeatSoon()
    {
        foreach (Batch batch in _batches) batch.NextSend = TimeSpan.Zero;
    }

    public void Flush(TimeSpan now)
    {
        if (_waiting == 0 || now < _nextFlush) return;
        _nextFlush = now + SessionLimits.BatchEvery;
        CloseBatch(now);
        _batches.RemoveAll(batch => batch.Renewals.Count == 0);
        foreach (Batch batch in _batches)
        {
            if (now >= batch.Deadline) GiveUp(batch);
            else if (now >= batch.NextSend && !raft.Leader.IsNone) Send(batch, now);
        }
    }

    private void CloseBatch(TimeSpan now)
    {
        if (_gathered.Count == 0) return;
        _batches.Add(new Batch(nextBatch(), _gathered, now + limits.RequestTimeout));
        _gathered = [];
    }

    private void Send(Batch batch, TimeSpan now)
    {
        batch.NextSend = now + limits.ReadRetry;
        send(batch.Id, [.. batch.Renewals.Select(renewal => renewal.Lease)]);
    }

    private void GiveUp(Batch batch) => Answer(batch, raft.Leader.IsNone ? QueenCode.NoLeader : QueenCode.TimedOut, _ => 0);

    private void Answer(Batch batch, QueenCode code, Func<LeaseId, long?> seconds)
    {
        foreach (Renewal renewal in batch.Renewals)
        {
            if (seconds(renewal.Lease) is { } known) answer(renewal.Lease, new CoreAnswer(renewal.Number, code, null, known));
        }
        _waiting -= batch.Renewals.RemoveAll(renewal => seconds(renewal.Lease) is not null);
        Invariant.Check(_waiting >= 0);
    }

    private sealed record Renewal(ulong Number, LeaseId Lease);

    private sealed record Batch(ReadContext Id, List<Renewal> Renewals, TimeSpan Deadline)
    {
        public TimeSpan NextSend { get; set; }
    }
}
