using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>
/// The effect of a pod's claims on its placement. A volume that exists only on some nodes restricts
/// the pod to them. A missing volume makes the pod wait.
/// </summary>
/// <param name="isPlaced">Returns true for pods that have a node, even if the view does not show it yet.</param>
/// <param name="taken">Volumes that the same decision gives to other pods.</param>
internal sealed class VolumePlacement(
    IView view, NodeColumns nodes, Func<Stored<Pod>, bool> isPlaced, IReadOnlySet<ObjectKey>? taken = null)
{
    private const string Unbound = "pod has unbound immediate PersistentVolumeClaims";

    /// <summary>The rules of the pod's volumes, or the reason why it must wait. Both are empty if any node will do.</summary>
    public (VolumeRules? Rules, string Problem) Of(Pod pod)
    {
        List<PersistentVolume>? bound = null;
        List<OpenClaim>? open = null;
        foreach (var volume in pod.Spec.Volumes)
        {
            if (PodClaims.NameOf(pod.Name, volume) is not { } name) continue;
            var claim = view.Find<PersistentVolumeClaim>(pod.Namespace, name);
            if (Obstacle(pod, volume, name, claim) is { } problem) return (null, problem);
            if (claim!.Value.Status.Phase == PersistentVolumeClaimPhase.Bound)
            {
                if (view.Find<PersistentVolume>("", claim.Value.Spec.VolumeName) is not { } held)
                {
                    return (null, $"persistentvolume \"{claim.Value.Spec.VolumeName}\" not found");
                }
                if ((VolumeMove.Obstacle(held.Value) ?? StandbyStorage.Obstacle(held.Value)) is { } move) return (null, move);
                if (held.Value.Spec.NodeAffinity?.Required is not null) (bound ??= []).Add(held.Value);
            }
            else if (Open(pod, claim) is not { } waiting) return (null, Unbound);
            else if (open?.Exists(other => other.Claim.Key == claim.Key) != true) (open ??= []).Add(waiting);
        }
        HashSet<string>? full = new VolumeLimits(view, nodes).FullFor(pod);
        if (bound is null && open is null && full is null) return (null, "");
        OpenClaim[] bySize = [.. (open ?? []).OrderBy(one => VolumeFit.SizeOf(one.Claim.Value.Spec.Resources.Requests))];
        return (new VolumeRules(bound ?? [], bySize, full), "");
    }

    private string? Obstacle(Pod pod, Volume volume, string name, Stored<PersistentVolumeClaim>? claim)
    {
        if (claim is null)
        {
            return volume.Ephemeral is null
                ? $"persistentvolumeclaim \"{name}\" not found"
                : $"waiting for ephemeral volume controller to create the persistentvolumeclaim \"{name}\"";
        }
        if (claim.IsTerminating) return $"persistentvolumeclaim \"{name}\" is being deleted";
        if (LocalStorage.LackOfData(claim.Value) is { } lack) return lack;
        if (claim.Value.Status.Phase == PersistentVolumeClaimPhase.Lost)
        {
            return $"persistentvolumeclaim \"{name}\" bound to non-existent persistentvolume \"{claim.Value.Spec.VolumeName}\"";
        }
        if (volume.Ephemeral is not null && !Ownership.IsControlledBy(claim.Value, pod.Metadata.Uid))
        {
            return $"PVC {pod.Namespace}/{name} was not created for pod {pod.Namespace}/{pod.Name} (pod is not owner)";
        }
        return PodClaims.IsForOnePod(claim.Value) && HasOtherUser(pod, claim)
            ? "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode"
            : null;
    }

    private bool HasOtherUser(Pod pod, Stored<PersistentVolumeClaim> claim) => UsedClaims.Users(view, claim.Key)
        .Any(other => other.Uid != pod.Metadata.Uid && isPlaced(other) && !PodStatuses.HasEnded(other.Value));

    /// <summary>Null if the claim gets its volume whatever node this pod gets.</summary>
    private OpenClaim? Open(Pod pod, Stored<PersistentVolumeClaim> claim)
    {
        StorageClass? kind = ClassOfClaim.Find(view, claim.Value);
        if (kind?.VolumeBindingMode != VolumeBindingMode.WaitForFirstConsumer || claim.Value.Spec.VolumeName.Length > 0
            || HasOtherUser(pod, claim))
        {
            return null;
        }
        if (VolumeMatching.Reserved(view, claim) is { } made) return new(claim, kind, [made], static _ => false, static _ => true);
        if (claim.Metadata.Annotations.Get(VolumeAnnotations.SelectedNode) is { Length: > 0 } selected)
        {
            // The driver may already have subtracted this volume from the room that it reports.
            return new OpenClaim(claim, kind, [], node => node.Name == selected, static _ => true);
        }
        Stored<PersistentVolume>[] free = [.. VolumeMatching.Free(view, claim.Value).Where(volume => taken?.Contains(volume.Key) != true)];
        PersistentVolume? source = null;
        bool provisions = kind.Provisioner == LocalStorage.Provisioner
            ? LocalVolumes.Obstacle(view, claim.Value, kind, out source) is null
            : StorageClasses.Provisions(kind);
        return new OpenClaim(claim, kind, free,
            node => provisions && IsAllowed(kind, node) && StandbyNodes.Allows(kind, node)
                && (source is null || VolumeMatching.IsReachable(source, node)),
            RoomFor(claim.Value, kind));
    }

    private static bool IsAllowed(StorageClass kind, Node node) => kind.AllowedTopologies.Count == 0 || kind.AllowedTopologies.Any(
        term => term.MatchLabelExpressions.Count > 0 && term.MatchLabelExpressions.All(
            wanted => node.Metadata.Labels.Get(wanted.Key) is { } value && wanted.Values.Contains(value, StringComparer.Ordinal)));

    private Func<Node, bool> RoomFor(PersistentVolumeClaim claim, StorageClass kind)
    {
        if (view.Find<CSIDriver>("", kind.Provisioner) is not { Value.Spec.StorageCapacity: true }) return static _ => true;
        long wanted = VolumeFit.SizeOf(claim.Spec.Resources.Requests);
        Selector[] places = [.. view.All<CSIStorageCapacity>().Select(room => room.Value)
            .Where(room => room.StorageClassName == kind.Name && (room.MaximumVolumeSize ?? room.Capacity)?.Value >= wanted)
            .Select(room => room.NodeTopology).OfType<LabelSelector>().Select(topology => Selector.Of(topology))];
        return node => places.Any(place => place.Matches(node.Metadata.Labels));
    }
}
