using Hive.Journal;
using Hive.Primitives;
using Hive.Queen.Core;
using Hive.Queen.Storage;
using Hive.Raft;

namespace Hive.Simulation.Machines;

/// <summary>
/// Replaces the journal thread of a member, in simulated time. All requests that are waiting when
/// the disk is free become one write.
/// </summary>
internal sealed class JournalPart(SimMember member, QueenStorage storage)
{
    private readonly Journal.Journal _journal = storage.Journal;

    private sealed record Order(Ready? Ready, ReceivedFile? Received, LogPosition? Compact, bool Repaired);

    private readonly List<Order> _queue = [];
    private readonly SealDelay _sealDelay = new(member.World.Limits);
    private readonly JournalBatch _batch = new();
    private bool _busy;
    private long _writes;
    private TimeSpan _sealEnd;
    private int _mostOrders;

    public void Put(Ready ready, ReceivedFile? received)
    {
        if (member.World.Mutant == Mutant.AcknowledgeBeforeSync) SendAcknowledgements(ready);
        Put(new Order(ready, received, null, false));
    }

    public void Compact(LogIndex through)
    {
        var term = _journal.TermAt(through) ?? throw Invariant.Fail($"compaction through {through}, which the journal does not hold");
        Put(new Order(null, null, new LogPosition(through, term), false));
    }

    public void MarkRepaired() => Put(new Order(null, null, null, true));

    private void Put(Order order)
    {
        _queue.Add(order);
        PlanWrite();
    }

    private void PlanWrite()
    {
        if (_busy || _queue.Count == 0) return;
        _busy = true;
        // Orders that arrive during a long sync wait for the next one.
        _mostOrders = member.Disk.SyncTime is null ? int.MaxValue : _queue.Count;
        TimeSpan wait = _sealEnd > Now ? _sealEnd - Now : TimeSpan.Zero;
        if (_queue.Exists(order => order.Ready is not { HardState: null, Snapshot: null, Entries.IsEmpty: true }))
        {
            TimeSpan sync = member.Disk.DrawSyncTime();
            _sealDelay.Synced(sync);
            wait += sync;
        }
        member.Later(member.DrawDiskLatency() + wait, Write);
    }

    private TimeSpan Now => member.World.Timeline.Now;

    private void Write()
    {
        var orders = _queue.Take(_mostOrders).ToArray();
        _batch.Clear();
        bool compacts = false;
        foreach (var order in orders)
        {
            Encode(order);
            compacts |= order.Compact is not null || order.Received is not null;
        }
        storage.NoteApplied();
        if (orders.Any(order => storage.Prepare(order.Ready, order.Repaired) != DiskStatus.Ok) || _journal.Write(_batch) != DiskStatus.Ok)
        {
            member.World.Trace.Event("disk-full", member.Id.Value, 0, 0);
            member.Later(member.World.Limits.DiskFullRetry, Write);
            return;
        }
        _queue.RemoveRange(0, orders.Length);
        if (orders.Any(order => order.Repaired)) member.Remembers = true;
        if (compacts) _journal.DeleteObsoleteSegments();
        Complete(orders);
        _busy = false;
        long writes = ++_writes;
        PlanWrite();
        if (_busy) return;
        member.Later(_sealDelay.Current, () =>
        {
            if (writes != _writes || _busy) return;
            long syncs = member.Disk.Syncs;
            storage.NoteApplied();
            _journal.Seal();
            for (_sealEnd = Now; syncs < member.Disk.Syncs; syncs++) _sealEnd += member.Disk.DrawSyncTime();
            _sealDelay.Sealed();
        });
    }

    private void Encode(Order order)
    {
        _sealDelay.Written(order.Compact is null && !order.Repaired ? order.Ready : null);
        if (order.Compact is { } start) _batch.Compact(start);
        if (order.Repaired) _batch.MarkRepaired();
        if (order.Ready is not { } ready) return;
        order.Received?.Publish();
        if (ready.Snapshot is { } snapshot) _batch.Reset(new LogPosition(snapshot.Index, snapshot.Term));
        foreach (var entry in ready.Entries)
            _batch.Append(new JournalEntry(entry.Index, entry.Term, (byte)entry.Kind, entry.Stamp, entry.Payload));
        if (ready.HardState is { } state) _batch.SetHardState(new Journal.HardState(state.Term, state.Vote));
    }

    private void Complete(Order[] orders)
    {
        PersistTicket? last = null;
        foreach (var order in orders)
        {
            order.Received?.MarkLogReplaced();
            if (order.Ready?.Ticket is not { } ticket) continue;
            if (member.World.Mutant != Mutant.AcknowledgeBeforeSync) SendAcknowledgements(order.Ready);
            last = ticket;
        }
        if (last is { } done) member.Put(new QueenInput.Persisted(done));
    }

    private void SendAcknowledgements(Ready ready)
    {
        foreach (var message in ready.SendAfterPersist) member.Send(message);
    }
}
