using Hive.Admission;
using Hive.Api.Drones;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;
using Hive.Store;

namespace Hive.Features.Standby;

/// <summary>The volumes of the class <c>standby</c>, their pods and the nodes, at one revision.</summary>
internal sealed class StandbyCluster(ObjectStorage storage, StoreSnapshot at)
{
    private readonly Dictionary<string, Pod[]> _pods = [];

    public StoreSnapshot At => at;

    public UsedVolume[] Volumes => field ??= [.. storage.Scan<PersistentVolume>(at, "").Select(WithPods).OfType<UsedVolume>()];

    public ReplicaOrder[] Orders => field ??= [.. Volumes.Select(OrderOf)];

    public Dictionary<string, Node> Nodes => field ??= storage.Scan<Node>(at, "").ToDictionary(node => node.Name);

    public IEnumerable<Namespace> Namespaces => storage.Scan<Namespace>(at, "");

    public IEnumerable<Pod> AllPods => storage.Scan<Pod>(at, "");

    public StandbyPlacement Placement => field ??= new StandbyPlacement(this);

    /// <summary>True if a volume has the class, or a claim waits for one.</summary>
    public bool UsesClass => Volumes.Length > 0 || storage.Scan<PersistentVolumeClaim>(at, "").Any(IsWaiting);

    public bool HasSession(string node) => at.Get(Sessions.Key(node)) is not null;

    /// <summary>Returns null if the node has no session or no address.</summary>
    public DroneAddress? DroneOf(string? name)
    {
        if (name is null || !HasSession(name)) return null;
        return Nodes.TryGetValue(name, out Node? node) ? DroneAddress.Of(node) : null;
    }

    /// <summary>Reads only the volumes of one namespace's claims.</summary>
    public IEnumerable<UsedVolume> VolumesIn(string space)
    {
        foreach (PersistentVolumeClaim claim in storage.Scan<PersistentVolumeClaim>(at, space))
        {
            PersistentVolume? volume = storage.Find<PersistentVolume>(at, "", claim.Spec.VolumeName)?.Value;
            if (volume?.Spec.ClaimRef?.Uid != claim.Metadata.Uid) continue;
            if (WithPods(volume) is { } used) yield return used;
        }
    }

    public PersistentVolumeClaim? ClaimOf(PersistentVolume volume)
    {
        if (volume.Spec.ClaimRef is not { } held) return null;
        PersistentVolumeClaim? claim = storage.Find<PersistentVolumeClaim>(at, held.Namespace, held.Name)?.Value;
        return claim?.Metadata.Uid == held.Uid ? claim : null;
    }

    /// <summary>Where the pod's volumes of other classes can be used.</summary>
    public IEnumerable<NodeSelector?> OtherVolumesOf(Pod pod) =>
        from name in PodMobility.SharedClaims(pod)
        let claim = storage.Find<PersistentVolumeClaim>(at, pod.Namespace, name)?.Value
        let volume = storage.Find<PersistentVolume>(at, "", claim?.Spec.VolumeName ?? "")?.Value
        where volume is not null && !StandbyStorage.Owns(volume)
        select volume.Spec.NodeAffinity?.Required;

    private bool IsWaiting(PersistentVolumeClaim claim)
    {
        if (claim.Spec.VolumeName.Length > 0) return false;
        string? name = StorageClasses.Of(claim);
        if (string.IsNullOrEmpty(name)) return false;

        return StandbyStorage.IsClass(storage.Find<StorageClass>(at, "", name)?.Value);
    }

    /// <summary>Returns null if the volume has another class.</summary>
    private UsedVolume? WithPods(PersistentVolume volume)
    {
        if (StandbyStorage.RecordOf(volume) is not { } record) return null;
        if (!LocalStorage.IsFolderName(LocalStorage.FolderOf(volume)!)) return null;
        if (ClaimOf(volume) is not { } claim) return new UsedVolume(volume, record, []);

        Pod[] users = [.. UnfinishedPodsIn(claim.Namespace).Where(pod => PodClaims.Of(pod).Contains(claim.Name))];
        return new UsedVolume(volume, record, users);
    }

    private Pod[] UnfinishedPodsIn(string space)
    {
        if (_pods.TryGetValue(space, out Pod[]? known)) return known;
        Pod[] pods = [.. storage.Scan<Pod>(at, space).Where(pod => !PodStatuses.HasEnded(pod))];
        _pods[space] = pods;
        return pods;
    }

    private ReplicaOrder OrderOf(UsedVolume volume)
    {
        StandbyRecord record = volume.Record;
        long bytes = Math.Max(1, VolumeFit.SizeOf(volume.Volume.Spec.Capacity));
        return new ReplicaOrder(volume.Folder, record, bytes, PeerOf(record.Standby))
        {
            CandidatePeer = PeerOf(record.Candidate),
            AdmitsMounts = true,
        };
    }

    private ReplicaPeer? PeerOf(string? node) => DroneOf(node) is { } drone ? new(drone.Node, drone.HostForDrones, drone.Port) : null;
}
