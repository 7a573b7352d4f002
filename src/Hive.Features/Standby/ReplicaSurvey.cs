using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Features.Standby;

/// <summary>Gives the drones their orders, and collects their reports, with at most one call for each node.</summary>
internal sealed class ReplicaSurvey(IStandbyDrones drones, TimeProvider time)
{
    private const int AtOnce = 64;

    private Dictionary<string, KnownReports> _known = [];

    /// <summary>The folders of the volumes whose former standbys must keep their images.</summary>
    private HashSet<string> _inDoubt = [];

    /// <summary>The folders of the volumes whose standbys have damaged blocks.</summary>
    private HashSet<string> _damaged = [];

    /// <summary>The start of the last survey.</summary>
    private TimeSpan _now;

    /// <summary>Returns null if the node has not answered its last call.</summary>
    public ReplicaAnswer? AnswerOf(string node) => _known.GetValueOrDefault(node)?.Answer;

    public ReplicaReport? ReportOf(string node, string folder) => _known.GetValueOrDefault(node)?.Find(folder, _now);

    /// <summary>The nodes whose last answer has shown an image of a volume, or a role for it.</summary>
    public IEnumerable<string> HoldersOf(string folder)
    {
        foreach ((string node, KnownReports known) in _known)
        {
            if (known.Answer?.Replicas.GetValueOrDefault(folder) is not { } report) continue;
            if (RestoreRules.IsHolder(node, report)) yield return node;
        }
    }

    /// <summary>Applies <see cref="MissedEndRules.HasData"/> to the volume's own node. Returns null while that is unknown.</summary>
    public bool? HasData(PersistentVolume volume, StandbyRecord ended)
    {
        if (LocalStorage.NodeOf(volume) is not { } home || AnswerOf(home) is not { } answer) return null;
        ReplicaReport? report = answer.Replicas.GetValueOrDefault(LocalStorage.FolderOf(volume)!);

        // A node reports on each volume of the class, but only after it has looked at the image.
        bool isUnknown = report is null ? StandbyStorage.Owns(volume) : report.IsBroken;
        return isUnknown ? null : MissedEndRules.HasData(ended, report);
    }

    public async Task RunAsync(StandbyCluster cluster, CancellationToken cancellation)
    {
        _now = time.GetElapsedTime(0);
        DroneAddress[] reachable = [.. cluster.Nodes.Keys.Select(cluster.DroneOf).OfType<DroneAddress>()];
        _known = reachable.ToDictionary(drone => drone.Node, drone => _known.GetValueOrDefault(drone.Node) ?? new KnownReports());
        HashSet<string> idle = [.. cluster.Orders.Where(IsIdle).Select(order => order.Folder)];
        _inDoubt = [.. cluster.Orders.Where(IsCopyInDoubt).Select(order => order.Folder)];
        _damaged = [.. cluster.Orders.Where(IsStandbyDamaged).Select(order => order.Folder)];
        foreach (DroneAddress[] some in reachable.Chunk(AtOnce))
        {
            await Task.WhenAll(some.Select(drone => AskAsync(drone, cluster, idle, cancellation)));
        }
    }

    private bool IsIdle(ReplicaOrder order)
    {
        StandbyRecord record = order.Record;
        bool isProtected = record is { IsSettled: true, HasCopy: true, LateSince: null, Candidate: null };
        if (!isProtected || !_known.ContainsKey(record.Primary) || order.Peer is null) return false;
        return record.Nodes.Where(_known.ContainsKey).All(node => _known[node].IsIdle(order));
    }

    private bool IsCopyInDoubt(ReplicaOrder order)
    {
        if (order.Record.Retired.Count == 0) return false;
        if (order.Record.Standby is not { } standby || ReportOf(standby, order.Folder) is not { IsDamaged: false } report) return true;
        Dictionary<string, ReplicaReport> reports = new() { [standby] = report };
        return !new VolumeStanding(order.Folder, order.Record, reports, new LagWatch()).IsCopySeen;
    }

    private bool IsStandbyDamaged(ReplicaOrder order) => order.Peer is { } peer && ReportOf(peer.Node, order.Folder) is { IsDamaged: true };

    private ReplicaOrder OrderFor(string node, ReplicaOrder order) => order with
    {
        IsCopyInDoubt = _inDoubt.Contains(order.Folder) && order.Record.Retired.Contains(node),
        Peer = _damaged.Contains(order.Folder) ? order.Peer! with { IsDamaged = true } : order.Peer,
    };

    /// <summary>Returns the orders that make a returned node remove its former copies.</summary>
    private IEnumerable<ReplicaOrder> EndsMissedBy(string node, StandbyCluster cluster)
    {
        foreach (PersistentVolume volume in cluster.WithMissedEnds)
        {
            if (MissedEnds.Of(volume).GetValueOrDefault(node) is not { } ended) continue;
            if (StandbyCluster.IsNamedByRecord(volume, node) || HasData(volume, ended) != true) continue;
            yield return new ReplicaOrder(LocalStorage.FolderOf(volume)!, ended, StandbyCluster.BytesOf(volume)) { AdmitsMounts = true };
        }
    }

    private async Task AskAsync(DroneAddress drone, StandbyCluster cluster, HashSet<string> idle, CancellationToken cancellation)
    {
        KnownReports known = _known[drone.Node];
        bool IsDue(ReplicaOrder order) => !idle.Contains(order.Folder) && order.Record.Nodes.Contains(drone.Node);
        IEnumerable<ReplicaOrder> due = cluster.Orders.Where(IsDue).Select(order => OrderFor(drone.Node, order));
        ReplicaOrder[] orders = [.. due, .. EndsMissedBy(drone.Node, cluster)];
        if (orders.Length == 0 && !known.IsDue(_now)) return;

        // The first answer shows the copies that the records have forgotten, if the cluster went back.
        // A volume with missed ends needs the report of its own node, also while it has no orders.
        bool wantsIdleCopies = known.Answer is null || cluster.WithMissedEnds.Any(volume => LocalStorage.NodeOf(volume) == drone.Node);
        ReplicaAnswer? answer = await drones.TryAskAsync(drone, orders, wantsIdleCopies, cancellation);
        known.Note(orders, idle, answer, _now);
    }
}
