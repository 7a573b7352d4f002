using System.Diagnostics;
using Hive.Journal;
using Hive.Primitives;
using Hive.Queen.Core;
using Hive.Queen.Peers;
using Hive.Queen.Storage;
using Hive.Raft;

namespace Hive.Queen.Shell;

/// <summary>
/// Makes the data that consensus produced durable. All waiting orders become one write and one sync
/// (group commit). Messages that promise this data are sent only afterwards. It has its own thread;
/// another thread that may block on the disk can do the work, too (<see cref="Help"/>).
/// </summary>
/// <param name="report">Adds an input to the loop. The thread that ran the work then runs the loop.</param>
internal sealed class JournalWorker(
    QueenStorage storage, QueenOptions options, QueenMetrics metrics, PeerNetwork peers, Action<QueenInput> report, Action turn,
    CancellationToken stopping)
{
    /// <summary>Data that one round of the core needs on the disk.</summary>
    /// <param name="Ready">Null if there is only a compaction.</param>
    /// <param name="Received">The file of <see cref="Ready.Snapshot"/>.</param>
    /// <param name="Repaired">True if damage has been repaired.</param>
    public sealed record Order(Ready? Ready, ReceivedSnapshot? Received, LogPosition? Compact, bool Repaired);

    private readonly Journal.Journal _journal = storage.Journal;
    private readonly JournalBatch _batch = new();
    private readonly Inbox<Order> _inbox = new();
    private readonly SealDelay _sealDelay = new(options.Limits);
    private bool _saidFull;
    private long _lastWrite;
    private volatile bool _isSlow;

    /// <summary>Adds an order. The caller must then call <see cref="Wake"/> or <see cref="Help"/>.</summary>
    public void Add(Order order) => _inbox.Add(order);

    public void Wake() => _inbox.Wake();

    public void Close() => _inbox.Close();

    public void Run()
    {
        while (_inbox.Take(options.Limits.JournalIdle, out List<Order> orders))
        {
            if (orders.Count == 0 && Stopwatch.GetElapsedTime(_lastWrite) >= _sealDelay.Current)
            {
                storage.NoteApplied();
                _journal.Seal();
                _sealDelay.Sealed();
            }
            Write(orders);
            _inbox.Release();
            turn();
        }
    }

    /// <summary>
    /// Writes queued orders on the current thread if no other thread is writing. Blocks on the
    /// disk. Returns whether it did anything.
    /// </summary>
    public bool Help()
    {
        // The caller reads no messages meanwhile, and the sender closes a connection that is not read.
        if (_isSlow)
        {
            Wake();
            return false;
        }
        if (!_inbox.TryTake(out List<Order> orders)) return false;
        try
        {
            Write(orders);
            _inbox.Release();
        }
        catch (Exception error)
        {
            _inbox.Break(error);
        }
        return true;
    }

    private void Write(List<Order> orders)
    {
        for (int next = 0; next < orders.Count && !stopping.IsCancellationRequested;) next = WriteFrom(orders, next);
    }

    private int WriteFrom(List<Order> orders, int from)
    {
        _batch.Clear();
        int next = from;
        bool compacts = false;
        while (next < orders.Count && (next == from || _batch.Bytes < options.Limits.BatchBytes))
        {
            Order order = orders[next++];
            Encode(order);
            compacts |= order.Compact is not null || order.Received is not null;
        }
#if HIVE_FAULTS
        bool early = KnownFault.Is(KnownFault.AcknowledgeBeforeSync);
        if (early)
        {
            Acknowledge(orders, from, next);
            stopping.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(300));
        }
#endif
        if (!WriteWhenThereIsRoom(orders, from, next)) return orders.Count;
        if (compacts) _journal.DeleteObsoleteSegments();
#if HIVE_FAULTS
        if (early) return next;
#endif
        Acknowledge(orders, from, next);
        return next;
    }

    /// <summary>Sends the messages that were waiting for these orders to be durable.</summary>
    private void Acknowledge(List<Order> orders, int from, int next)
    {
        PersistTicket? last = null;
        for (int i = from; i < next; i++)
        {
            Order order = orders[i];
            order.Received?.LogReplaced.Set();
            if (order.Ready?.Ticket is not { } ticket) continue;
            foreach (RaftMessage message in order.Ready.SendAfterPersist) peers.Send(message);
            last = ticket;
        }
        peers.Flush();
        if (last is { } done) report(new QueenInput.Persisted(done));
    }

    private void Encode(Order order)
    {
        _sealDelay.Written(order.Compact is null && !order.Repaired ? order.Ready : null);
        if (order.Compact is { } start) _batch.Compact(start);
        if (order.Repaired) _batch.MarkRepaired();
        if (order.Ready is not { } ready) return;
        order.Received?.Publish();
        if (ready.Snapshot is { } snapshot) _batch.Reset(new LogPosition(snapshot.Index, snapshot.Term));
        foreach (Entry entry in ready.Entries)
        {
            _batch.Append(new JournalEntry(entry.Index, entry.Term, (byte)entry.Kind, entry.Stamp, entry.Payload));
        }
        if (ready.HardState is { } state) _batch.SetHardState(new Journal.HardState(state.Term, state.Vote));
    }

    /// <summary>
    /// Waits while the disk is full. Nothing is acknowledged until there is space. False if the
    /// member is stopping.
    /// </summary>
    private bool WriteWhenThereIsRoom(List<Order> orders, int from, int next)
    {
        while (WriteOnce(orders, from, next) != DiskStatus.Ok)
        {
            if (!_saidFull)
            {
                options.Log(QueenLogLevel.Error, "journal: the disk is full; this member acknowledges no writes until there is free space");
            }
            _saidFull = true;
            if (stopping.WaitHandle.WaitOne(options.Limits.DiskFullRetry)) return false;
        }
        if (_saidFull) options.Log(QueenLogLevel.Information, "journal: there is free space on the disk again");
        _saidFull = false;
        return true;
    }

    private DiskStatus WriteOnce(List<Order> orders, int from, int next)
    {
        for (int i = from; i < next; i++)
        {
            if (storage.Prepare(orders[i].Ready, orders[i].Repaired) != DiskStatus.Ok) return DiskStatus.NoSpace;
        }
        storage.NoteApplied();
        long start = Stopwatch.GetTimestamp();
        DiskStatus status = _journal.Write(_batch);
        _lastWrite = Stopwatch.GetTimestamp();
        TimeSpan took = Stopwatch.GetElapsedTime(start, _lastWrite);
        metrics.LogWrites.Observe(took);
        if (_batch.IsEmpty) return status;
        _sealDelay.Synced(took);
        _isSlow = took >= options.Limits.Tick * options.Limits.NotableLagTicks;
        return status;
    }
}

/// <summary>A snapshot from the leader. The journal's thread publishes it before the journal names it.</summary>
internal sealed record ReceivedSnapshot(UnpublishedSnapshot Part, SnapshotMetadata Metadata) : IDisposable
{
    private SnapshotInfo? _file;

    public SnapshotInfo File => _file ?? throw Invariant.Fail("the snapshot is not published yet");

    /// <summary>
    /// Set once the journal states that the log begins after the snapshot. Only then may the state
    /// be replaced.
    /// </summary>
    public ManualResetEventSlim LogReplaced { get; } = new();

    public void Publish() => _file = Part.Publish();

    public void Dispose()
    {
        Part.Discard();
        LogReplaced.Dispose();
    }
}
