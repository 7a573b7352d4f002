using System.Collections.Immutable;
using Hive.Journal;
using Hive.Queen.Core;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Store;
using Hive.Store.Transfer;

namespace Hive.Queen.Shell;

/// <summary>
/// The only writer of the store. It applies committed entries in order, installs received
/// snapshots, and captures states for snapshots. It has its own thread. Small work is done by the
/// thread that learned of the commit (<see cref="Help"/>).
/// </summary>
internal sealed class ApplyWorker(
    KeyValueStore store, SnapshotFiles snapshots, QueenOptions options, ulong incarnation, StateComparison comparison,
    Action<QueenInput> report, Action turn, CancellationToken stopping)
{
    /// <summary>A piece of work.</summary>
    public abstract record Order
    {
        public sealed record Apply(ImmutableArray<Entry> Entries) : Order;

        public sealed record Install(ReceivedSnapshot Snapshot) : Order;

        public sealed record Capture : Order;
    }

    private readonly EntryApplier _applier = new(store, options.Self, incarnation);
    private readonly Action<Entry> _compare = comparison.Applied;
    private readonly Inbox<(Order Order, bool IsSmall)> _inbox = new();

    /// <summary>The last captured state, for the snapshot writer.</summary>
    public StoreSnapshot? Captured { get; set; }

    /// <summary>Adds an order. The caller must then call <see cref="Help"/>.</summary>
    public void Add(Order order) => _inbox.Add((order, IsSmall(order)));

    public void Close() => _inbox.Close();

    public void Run()
    {
        while (_inbox.Take(Timeout.InfiniteTimeSpan, out List<(Order, bool)> orders))
        {
            Do(orders);
            _inbox.Release();
            turn();
        }
    }

    /// <summary>
    /// Applies queued orders on the current thread if they are small and no other thread is
    /// applying. Otherwise wakes the worker's own thread. Returns whether it did anything.
    /// </summary>
    public bool Help()
    {
        if (!_inbox.TryTakeIfAll(static order => order.IsSmall, out List<(Order, bool)> orders)) return false;
        try
        {
            Do(orders);
            _inbox.Release();
        }
        catch (Exception error)
        {
            _inbox.Break(error);
        }
        return true;
    }

    /// <summary>True for a few single puts. They take a fraction of a millisecond, whatever the store contains.</summary>
    private bool IsSmall(Order order)
    {
        if (order is not Order.Apply apply || apply.Entries.Length > options.Limits.PutsAppliedAtOnce) return false;
        if (store.NextLeaseEnd is { } end && apply.Entries is [.., var last] && last.Stamp.Log >= end) return false;
        int puts = 0;
        long bytes = 0;
        foreach (Entry entry in apply.Entries)
        {
            if (entry.Kind != EntryKind.Normal || (bytes += entry.Payload.Length) > options.Limits.BytesAppliedAtOnce) return false;
            if (!ProposalHeader.TryRead(entry.Payload, out _, out ReadOnlyMemory<byte> command)
                || CommandCodec.CountSinglePuts(command) is not (> 0 and var more))
            {
                return false;
            }
            puts += more;
        }
        return puts <= options.Limits.PutsAppliedAtOnce;
    }

    private void Do(List<(Order, bool)> orders)
    {
        foreach ((Order order, _) in orders)
        {
            if (stopping.IsCancellationRequested) break;
            Do(order);
        }
    }

    private void Do(Order order)
    {
        switch (order)
        {
            case Order.Apply apply:
                report(new QueenInput.Applied(_applier.Apply(apply.Entries, _compare)));
                break;
            case Order.Install install:
                Install(install.Snapshot);
                break;
            default:
                StoreSnapshot captured = store.Snapshot();
                Captured = captured;
                report(new QueenInput.StateCaptured(captured.AppliedIndex));
                break;
        }
    }

    private void Install(ReceivedSnapshot received)
    {
        received.LogReplaced.Wait(stopping);
        StateImport import = QueenStorage.Read(snapshots, received.File)
            ?? throw new IOException($"{received.File.Path} was complete when it arrived, but is damaged now");
        store.Install(import);
        snapshots.DeleteOld(received.File.Position);
        report(new QueenInput.Installed(received.Metadata, store.NextDeadline, StoredSessions.Of(store)));
        options.Log(QueenLogLevel.Information, $"installed the leader's snapshot of entry {received.Metadata.Index}");
    }
}
