using System.Collections.Immutable;
using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Sends this member's renewals of sessions to the leader in batches. A batch is repeated under the same
/// number until it is answered. It never gains a renewal, so a late answer to any copy is valid.
/// </summary>
internal sealed class RenewalForwarder(
    RaftNode raft, QueenLimits limits, ulong incarnation, Action<RenewalMessage> send, Action<CoreAnswer> answer)
{
    private readonly List<Batch> _batches = [];
    private List<Renewal> _gathered = [];
    private ulong _lastBatch;
    private TimeSpan _nextFlush;
    private int _waiting;

    public void Renew(ulong number, LeaseId lease, long seconds)
    {
        Invariant.Check(seconds > 0);
        if (_waiting >= limits.Waiters)
        {
            answer(new CoreAnswer(number, QueenCode.TooManyRequests));
            return;
        }
        _waiting++;
        _gathered.Add(new Renewal(number, lease, seconds));
    }

    public void Take(RenewalResponse response)
    {
        if (response.Batch.Incarnation != incarnation) return;
        Batch? batch = _batches.Find(one => one.Number == response.Batch.Number);
        if (batch is null) return;
        HashSet<LeaseId> renewed = [.. response.Sessions];
        Answer(batch, renewed.Contains, QueenCode.Ok, isRenewed: true);
    }

    /// <summary>Answers the renewals of sessions that the store no longer has.</summary>
    public void Follow(ImmutableSortedDictionary<LeaseId, long> stored, TimeSpan now)
    {
        CloseBatch(now);
        foreach (Batch batch in _batches)
        {
            Answer(batch, lease => !stored.ContainsKey(lease), QueenCode.Ok, isRenewed: false);
        }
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
        _batches.Add(new Batch(++_lastBatch, _gathered, now + limits.RequestTimeout));
        _gathered = [];
    }

    private void Send(Batch batch, TimeSpan now)
    {
        batch.NextSend = now + limits.ReadRetry;
        ImmutableArray<LeaseId> leases = [.. batch.Renewals.Select(renewal => renewal.Lease)];
        send(new RenewalRequest(raft.Self, raft.Leader, new ReadContext(incarnation, batch.Number), leases));
    }

    private void GiveUp(Batch batch)
    {
        QueenCode code = raft.Leader.IsNone ? QueenCode.NoLeader : QueenCode.TimedOut;
        Answer(batch, _ => true, code, isRenewed: false);
    }

    private void Answer(Batch batch, Func<LeaseId, bool> isMeant, QueenCode code, bool isRenewed)
    {
        foreach (Renewal renewal in batch.Renewals)
        {
            if (!isMeant(renewal.Lease)) continue;
            answer(new CoreAnswer(renewal.Number, code, null, isRenewed ? renewal.Seconds : 0));
        }
        _waiting -= batch.Renewals.RemoveAll(renewal => isMeant(renewal.Lease));
        Invariant.Check(_waiting >= 0);
    }

    private sealed record Renewal(ulong Number, LeaseId Lease, long Seconds);

    private sealed record Batch(ulong Number, List<Renewal> Renewals, TimeSpan Deadline)
    {
        public TimeSpan NextSend { get; set; }
    }
}
