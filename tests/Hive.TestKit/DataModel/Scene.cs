using System.Collections.Immutable;
using Hive.Objects;

namespace Hive.DataModel;

/// <summary>A folder of a drone. The node is empty for a <c>hostPath</c>.</summary>
public sealed record Place(string Node, string Name);

/// <summary>The objects of a cluster and the rows in its folders, at one moment.</summary>
public sealed record Scene(IReadOnlyList<HiveObject> Objects, ImmutableDictionary<Place, ImmutableHashSet<string>> Folders)
{
    /// <summary>Without those that are being deleted.</summary>
    public IEnumerable<PersistentVolumeClaim> Claims =>
        Objects.OfType<PersistentVolumeClaim>().Where(claim => claim.Metadata.DeletionTimestamp is null);

    /// <summary>The claims whose deletion waits for a running pod. Backups and imports must still bring their rows.</summary>
    public IEnumerable<PersistentVolumeClaim> HeldClaims =>
        Objects.OfType<PersistentVolumeClaim>().Where(claim => claim.Metadata.DeletionTimestamp is not null && IsInUse(claim));

    public static string KeyOf(HiveObject claim) => $"{claim.Namespace}/{claim.Name}";

    public T? Find<T>(string space, string name) where T : HiveObject =>
        Objects.OfType<T>().FirstOrDefault(value => value.Namespace == space && value.Name == name);

    public PersistentVolume? VolumeOf(PersistentVolumeClaim claim) => Find<PersistentVolume>("", claim.Spec.VolumeName);

    /// <summary>Where the claim's folder is or will be. Null if it has no volume.</summary>
    public Place? PlaceOf(PersistentVolumeClaim claim) => VolumeOf(claim) switch
    {
        null => null,
        { Spec.HostPath: not null } host => new("", host.Name),
        var own => new(LocalStorage.NodeOf(own)!, LocalStorage.FolderOf(own)!),
    };

    /// <summary>Null if the claim has no folder.</summary>
    public ImmutableHashSet<string>? RowsOf(PersistentVolumeClaim claim) =>
        PlaceOf(claim) is { } place ? Folders.GetValueOrDefault(place) : null;

    public IEnumerable<Pod> PodsOf(PersistentVolumeClaim claim) =>
        Objects.OfType<Pod>().Where(pod => pod.Namespace == claim.Namespace && PodClaims.Of(pod).Contains(claim.Name));

    public bool IsInUse(PersistentVolumeClaim claim) =>
        RowsOf(claim) is not null && PodsOf(claim).Any(pod => pod.Status.Phase == PodPhase.Running);

    /// <summary>True if its claim keeps the pod from starting.</summary>
    public bool IsHeld(Pod pod)
    {
        PersistentVolumeClaim? claim = Find<PersistentVolumeClaim>(pod.Namespace, PodClaims.Of(pod).Single());
        if (claim is not { Metadata.DeletionTimestamp: null } || LocalStorage.LackOfData(claim) is not null) return true;
        if (claim.Spec.VolumeName.Length == 0) return false;
        if (VolumeOf(claim) is not { } volume || !ClaimReference.Names(volume, claim) || VolumeMove.Obstacle(volume) is not null)
        {
            return true;
        }
        return RowsOf(claim) is null && LocalStorage.Owns(volume) && !LocalStorage.MayCreateFolder(volume, pod);
    }
}
