using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>The provisioner of Hive's own volumes. It writes the objects, and a drone makes the folder when a pod first needs it.</summary>
internal static class LocalVolumes
{
    /// <summary>Why no volume can be made for the claim. Null if one can.</summary>
    /// <param name="source">The volume that the new one is a copy of, if any.</param>
    public static string? Obstacle(IView view, PersistentVolumeClaim claim, StorageClass kind, out PersistentVolume? source)
    {
        source = null;
        if (kind.VolumeBindingMode != VolumeBindingMode.WaitForFirstConsumer)
        {
            return $"a class of {LocalStorage.Provisioner} needs volumeBindingMode: WaitForFirstConsumer";
        }
        if (VolumeFit.IsBlock(claim.Spec.VolumeMode)) return $"{LocalStorage.Provisioner} makes folders, and no block devices";
        if (claim.Spec.Selector is not null) return "a claim with a selector needs an existing volume that matches it";
        if (SourceOf(claim) is not { } wanted) return null;
        if (wanted is not { ApiGroup: null or "", Kind: "PersistentVolumeClaim" })
        {
            return $"{LocalStorage.Provisioner} can copy another claim, but cannot fill a volume from a {wanted.Kind}";
        }
        if (view.Find<PersistentVolumeClaim>(claim.Namespace, wanted.Name) is not { IsTerminating: false } original
            || original.Value.Status.Phase != PersistentVolumeClaimPhase.Bound)
        {
            return $"the claim \"{wanted.Name}\", which it copies, is missing or not bound";
        }
        if (view.Find<PersistentVolume>("", original.Value.Spec.VolumeName) is not { } volume || !LocalStorage.Owns(volume.Value)
            || !VolumeMatching.IsFor(volume.Value, original))
        {
            return $"the claim \"{wanted.Name}\", which it copies, has no volume of {LocalStorage.Provisioner}";
        }
        source = volume.Value;
        return VolumeFit.SizeOf(claim.Spec.Resources.Requests) < VolumeFit.SizeOf(source.Spec.Capacity)
            ? $"it must request at least the size of the claim \"{wanted.Name}\", which it copies"
            : null;
    }

    public static TypedObjectReference? SourceOf(PersistentVolumeClaim claim) => claim.Spec.DataSourceRef
        ?? (claim.Spec.DataSource is { } old
            ? new TypedObjectReference { ApiGroup = old.ApiGroup, Kind = old.Kind, Name = old.Name }
            : null);

    public static void Provision(
        PlanBuilder plan, Stored<PersistentVolumeClaim> claim, StorageClass kind, string node, PersistentVolume? source)
    {
        var spec = claim.Value.Spec;
        string name = $"pvc-{claim.Uid}";
        StringMap notes = StringMap.Of((VolumeAnnotations.ProvisionedBy, LocalStorage.Provisioner), (LocalStorage.UsedAnnotation, "false"));
        var volume = new PersistentVolume
        {
            Metadata = new() { Name = name, Annotations = ScratchVolumes.Mark(notes, claim.Value) },
            Spec = new PersistentVolumeSpec
            {
                Capacity = spec.Resources.Requests,
                AccessModes = spec.AccessModes,
                StorageClassName = kind.Name,
                PersistentVolumeReclaimPolicy = kind.ReclaimPolicy ?? PersistentVolumeReclaimPolicy.Delete,
                MountOptions = kind.MountOptions,
                VolumeMode = spec.VolumeMode,
                Csi = new CSIPersistentVolumeSource
                {
                    Driver = LocalStorage.Provisioner,
                    VolumeHandle = name,
                    VolumeAttributes = source is null
                        ? StringMap.Empty
                        : StringMap.Of((LocalStorage.CopyOf, source.Spec.Csi!.VolumeHandle)),
                },
                NodeAffinity = LocalStorage.AffinityTo(node),
                ClaimRef = ClaimBinding.Reference(claim),
            },
            Status = new PersistentVolumeStatus { Phase = PersistentVolumePhase.Bound },
        };
        if (plan.Try(() => plan.Create(volume)) is { } refusal)
        {
            plan.Report(refusal, claim, "ProvisioningFailed", refusal.Message);
            return;
        }
        plan.Replace(claim, ClaimBinding.Bound(claim.Value, volume));
        plan.Tell(claim, EventWriting.Normal, "ProvisioningSucceeded", $"Successfully provisioned volume {name}");
        if (!spec.AccessModes.Any(mode => mode is "ReadWriteMany" or "ReadOnlyMany")) return;
        plan.Tell(claim, EventWriting.Warning, "NotShared",
            $"the volume is a folder of {node}, so all its pods run there. To share it between nodes, use NFS or a CSI driver");
    }

    /// <summary>
    /// Grows a bound volume, whose size is only a number. Marks it once a container has run on it,
    /// so that no drone replaces a lost folder by an empty one. Completes a move, because users cannot change its node.
    /// </summary>
    public static void Maintain(IView view, PlanBuilder plan, Stored<PersistentVolumeClaim> claim, Stored<PersistentVolume> volume)
    {
        var (now, wanted) = (VolumeMove.Completed(volume.Value), claim.Value.Spec.Resources.Requests);
        if (!LocalStorage.HasData(now) && UsedClaims.Users(view, claim.Key).Any(pod => HasRun(pod.Value)))
        {
            var notes = now.Metadata.Annotations.With(LocalStorage.UsedAnnotation, "true");
            now = now with { Metadata = now.Metadata with { Annotations = notes } };
        }
        if (VolumeFit.SizeOf(wanted) > VolumeFit.SizeOf(now.Spec.Capacity))
        {
            now = now with { Spec = now.Spec with { Capacity = wanted } };
        }
        if (claim.Value.Spec.VolumeAttributesClassName is { Length: > 0 } attributes)
        {
            plan.TellOnce(claim, EventWriting.Warning, "VolumeModifyFailed",
                $"the class {attributes} has no effect, because volumes of {LocalStorage.Provisioner} are folders without attributes");
        }
        plan.Replace(volume, now);
        plan.Replace(claim, claim.Value with { Status = claim.Value.Status with { Capacity = now.Spec.Capacity } });
    }

    /// <summary>A drone starts a container only after it has prepared all volumes of the pod.</summary>
    private static bool HasRun(Pod pod) => pod.Status.InitContainerStatuses.Concat(pod.Status.ContainerStatuses)
        .Any(status => status.State.Running is not null || status.State.Terminated is { StartedAt: not null });
}
