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

    private async Task AskAsync(DroneAddress drone, StandbyCluster cluster, HashSet<string> idle, CancellationToken cancellation)
    {
        KnownReports known = _known[drone.Node];
        bool IsDue(ReplicaOrder order) => !idle.Contains(order.Folder) && order.Record.Nodes.Contains(drone.Node);
        ReplicaOrder[] orders = [.. cluster.Orders.Where(IsDue).Select(order => OrderFor(drone.Node, order))];
        if (orders.Length == 0 && !known.IsDue(_now)) return;

        // The first answer shows the copies that the records have forgotten, if the cluster went back.
        ReplicaAnswer? answer = await drones.TryAskAsync(drone, orders, wantsIdleCopies: known.Answer is null, cancellation);
        known.Note(orders, idle, answer, _now);
    }
}
