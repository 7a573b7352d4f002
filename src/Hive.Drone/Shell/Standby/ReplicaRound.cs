using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>One round of a volume and its partners on this node. Their snapshots are taken and sent together.</summary>
internal sealed class ReplicaRound(IReadOnlyList<(Replica Replica, ReplicaOrder Order)> members, ReplicaSite site)
{
    private readonly Replica[] _replicas = [.. members.Select(member => member.Replica)];
    private readonly SnapshotId[] _marked = [.. members.SelectMany(member => SnapshotRetention.Marked(member.Order.Record))];
    private readonly Gates _snapshots = new();

    /// <summary>The primaries whose transfers run, each with its report from before.</summary>
    private (Replica Replica, ReplicaReport Own)[] _sending = [];

    /// <summary>Takes the node's role, sends what is new, and frees room. A failure becomes part of the reports.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        foreach (Replica replica in _replicas.Where(replica => replica.AwaitsContact && replica.CanProtect))
        {
            await replica.TryDeliverAsync(replica.Report!, cancellation);
        }

        long asOf = site.Clock.GetTimestamp();
        await _snapshots.RunAsync("", () => PrepareTransfersAsync(cancellation));
        try
        {
            await DeliverAsync(asOf, cancellation);
        }
        finally
        {
            await _snapshots.RunAsync("", EndTransfersAsync);
        }

        SnapshotId[]? common = IsWholeGroup(_replicas) ? Moments.FindNewest([.. _replicas.Select(one => one.Report!.Snapshots)]) : null;
        foreach ((int at, Replica replica) in _replicas.Index()) await replica.EndRoundAsync(common?[at], _marked, cancellation);
    }

    /// <summary>The first part of a round. Returns the primaries whose newest snapshot has all earlier writes.</summary>
    public async Task<Replica[]> SnapshotAsync(CancellationToken cancellation)
    {
        foreach ((Replica replica, ReplicaOrder order) in members) await replica.BeginRoundAsync(order, cancellation);
        return await SaveAsync(cancellation);
    }

    /// <summary>Takes a snapshot beside the round's transfers, which may last long. Returns null if they are over.</summary>
    public async Task<SnapshotId?> TrySnapshotDuringTransferAsync(Replica wanted, CancellationToken cancellation)
    {
        SnapshotId? snapshot = null;
        await _snapshots.RunAsync("", async () =>
        {
            if (_sending.Length == 0) return;
            foreach ((Replica replica, _) in _sending) await replica.ReportFailureAsync(replica.ObserveAsync(cancellation), cancellation);
            Replica[] saved = await SaveAsync(cancellation);
            if (saved.Contains(wanted)) snapshot = wanted.Report!.Snapshots[^1];
        });
        return snapshot;
    }

    private async Task PrepareTransfersAsync(CancellationToken cancellation)
    {
        Replica[] saved = await SnapshotAsync(cancellation);
        foreach (Replica primary in _replicas.Where(replica => replica.Report!.IsServing))
        {
            await primary.ReportFailureAsync(primary.Store.LimitAsync(cancellation), cancellation);
        }
        _sending = [.. saved.Where(replica => replica.Report!.IsServing).Select(replica => (replica, replica.Report!))];
    }

    private Task EndTransfersAsync()
    {
        _sending = [];
        return Task.CompletedTask;
    }

    private async Task<Replica[]> SaveAsync(CancellationToken cancellation)
    {
        foreach (Replica replica in _replicas) replica.Mount.Hold();
        try
        {
            return await SaveAdmittedAsync(cancellation);
        }
        finally
        {
            foreach (Replica replica in _replicas) replica.Mount.Release();
        }
    }

    private async Task<Replica[]> SaveAdmittedAsync(CancellationToken cancellation)
    {
        Replica[] primaries = [.. _replicas.Where(replica => replica.CanProtect)];
        bool needsSnapshot = primaries.Any(replica => replica.Sender.NeedsSnapshot);
        if (primaries.Length == 0 || (AreSaved(primaries) && !needsSnapshot)) return primaries;
        if (primaries.Any(replica => replica.AwaitsContact)) return [];

        Task taking = TakeAsync(primaries, cancellation);
        foreach (Replica replica in primaries) await replica.ReportFailureAsync(taking, cancellation);
        return taking.IsCompletedSuccessfully ? primaries : [];
    }

    private static bool AreSaved(Replica[] primaries) => primaries[0].Report!.Current is { } first
        && primaries.All(replica => replica.Report!.Current?.SharesMomentWith(first) == true);

    private static bool IsWholeGroup(Replica[] replicas) =>
        replicas.All(replica => replica.Order.Record.Partners.Count == replicas.Length - 1);

    private async Task DeliverAsync(long asOf, CancellationToken cancellation)
    {
        await FeedCandidateAsync();
        bool isProtected = IsWholeGroup([.. _sending.Select(one => one.Replica)]);
        foreach ((Replica replica, ReplicaReport own) in _sending)
        {
            isProtected &= await replica.TryDeliverAsync(own, cancellation);
        }
        if (!isProtected) return;
        await Task.WhenAll(_sending.Select(one => one.Replica.Feed?.KeepPaceAsync(cancellation) ?? Task.CompletedTask));
        foreach ((Replica replica, _) in _sending) replica.Sender.NoteProtected(asOf);
        foreach ((Replica replica, ReplicaReport own) in _sending)
        {
            await replica.Sender.SendUndoPointsAsync(replica.Order, own, _marked, cancellation);
        }
    }

    /// <summary>The transfers of partners begin together, so that the candidate gets snapshots of one moment.</summary>
    private async Task FeedCandidateAsync()
    {
        if (_sending.Any(one => one.Replica.Feed?.IsSending == true)) return;
        foreach ((Replica replica, ReplicaReport own) in _sending)
        {
            if (replica.Feed is { } feed) await feed.BeginAsync(replica.Order, own);
        }
    }

    private async Task TakeAsync(Replica[] primaries, CancellationToken cancellation)
    {
        primaries[0].DemandRoom();
        IEnumerable<long> used = primaries.SelectMany(replica => replica.Report!.Snapshots).Select(snapshot => snapshot.Number);
        long number = site.NextSnapshotNumber(above: used.DefaultIfEmpty().Max());
        long seconds = site.Clock.GetUtcNow().ToUnixTimeSeconds();
        SnapshotId IdOf(Replica replica) => new(replica.Order.Record.Epoch, number, seconds);

        SnapshotDraft[] drafts = [.. primaries.Select(replica => new SnapshotDraft(replica.Store, $"{IdOf(replica)}"))];
        await CommonMoment.TakeAsync(site.Host, drafts, mayPause: true, cancellation);
        foreach (Replica replica in primaries) replica.Store.MarkWhole(IdOf(replica), replica.Label);
        foreach (Replica replica in primaries) replica.NoteSnapshot();
        foreach (Replica replica in primaries) await replica.ObserveAsync(cancellation);
    }
}
