using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>One round of a volume and its partners on this node. Their snapshots are taken and sent together.</summary>
internal sealed class ReplicaRound(IReadOnlyList<(Replica Replica, ReplicaOrder Order)> members, ReplicaSite site)
{
    private readonly Replica[] _replicas = [.. members.Select(member => member.Replica)];

    /// <summary>Takes the node's role, sends what is new, and frees room. A failure becomes part of the reports.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        long asOf = site.Clock.GetTimestamp();
        Replica[] saved = await SnapshotAsync(cancellation);
        foreach (Replica primary in _replicas.Where(replica => replica.Report!.IsServing))
        {
            await primary.ReportFailureAsync(primary.Store.LimitAsync(cancellation), cancellation);
        }
        await DeliverAsync([.. saved.Where(replica => replica.Report!.IsServing)], asOf, cancellation);

        SnapshotId[]? common = IsWholeGroup(_replicas) ? Moments.FindNewest([.. _replicas.Select(one => one.Report!.Snapshots)]) : null;
        SnapshotId[] marked = [.. members.SelectMany(member => SnapshotRetention.Marked(member.Order.Record))];
        foreach ((int at, Replica replica) in _replicas.Index()) await replica.EndRoundAsync(common?[at], marked, cancellation);
    }

    /// <summary>The first part of a round. Returns the primaries whose newest snapshot has all earlier writes.</summary>
    public async Task<Replica[]> SnapshotAsync(CancellationToken cancellation)
    {
        foreach ((Replica replica, ReplicaOrder order) in members) await replica.BeginRoundAsync(order, cancellation);
        Replica[] primaries = [.. _replicas.Where(replica => replica.CanProtect)];
        if (primaries.Length == 0 || AreSaved(primaries)) return primaries;

        Task taking = TakeAsync(primaries, cancellation);
        foreach (Replica replica in primaries) await replica.ReportFailureAsync(taking, cancellation);
        return taking.IsCompletedSuccessfully ? primaries : [];
    }

    private static bool AreSaved(Replica[] primaries) => primaries[0].Report!.Current is { } first
        && primaries.All(replica => replica.Report!.Current?.SharesMomentWith(first) == true);

    private static bool IsWholeGroup(Replica[] replicas) =>
        replicas.All(replica => replica.Order.Record.Partners.Count == replicas.Length - 1);

    private static async Task DeliverAsync(Replica[] saved, long asOf, CancellationToken cancellation)
    {
        bool isProtected = IsWholeGroup(saved);
        foreach (Replica replica in saved)
        {
            isProtected &= await replica.Sender.TryDeliverAsync(replica.Order, replica.Report!.Snapshots, cancellation);
        }
        if (!isProtected) return;
        foreach (Replica replica in saved) replica.Sender.NoteProtected(asOf);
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
        foreach (Replica replica in primaries) replica.Store.MarkWhole(IdOf(replica));
        foreach (Replica replica in primaries) await replica.ObserveAsync(cancellation);
    }
}
