using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Writes the binding of a claim and a volume, both sides in one transaction.</summary>
internal static class ClaimBinding
{
    private const string Yes = "yes";

    private static readonly ControllerWriter Binder = ControllerWriter.Account("persistent-volume-binder");

    /// <summary>Writes nothing if they are bound already.</summary>
    public static void Write(PlanBuilder plan, Stored<PersistentVolumeClaim> claim, Stored<PersistentVolume> volume)
    {
        ControllerWriter chooser = plan.Writer;
        var (metadata, status) = (volume.Metadata, volume.Value.Status);
        if (!VolumeMatching.IsFor(volume.Value, claim))
        {
            metadata = metadata with { Annotations = metadata.Annotations.With(VolumeAnnotations.BoundByController, Yes) };
        }
        var held = volume.Value with
        {
            Metadata = metadata,
            Spec = volume.Value.Spec.ClaimRef?.Uid == claim.Uid
                ? volume.Value.Spec
                : volume.Value.Spec with { ClaimRef = Reference(claim) },
            // A scheduler only chooses the volume. The binder sets its phase when it sees the bound claim.
            Status = status.Phase == PersistentVolumePhase.Bound || chooser == ControllerWriter.Scheduler
                ? status
                : new PersistentVolumeStatus { Phase = PersistentVolumePhase.Bound, LastPhaseTransitionTime = plan.Time },
        };
        bool changesVolume = plan.Replace(volume, held);
        plan.Writer = Binder;
        bool changesClaim = plan.Replace(claim, Bound(claim.Value, held));
        plan.Writer = chooser;
        if (changesVolume) plan.PinIncarnation(claim);
        else if (changesClaim) plan.Pin(volume.Key);
    }

    public static ObjectReference Reference(Stored<PersistentVolumeClaim> claim) => new()
    {
        ApiVersion = "v1",
        Kind = "PersistentVolumeClaim",
        Namespace = claim.Key.Namespace,
        Name = claim.Key.Name,
        Uid = claim.Uid,
        ResourceVersion = claim.ModifiedAt.ToString(),
    };

    public static PersistentVolumeClaim Bound(PersistentVolumeClaim claim, PersistentVolume volume)
    {
        var notes = claim.Metadata.Annotations.With(VolumeAnnotations.BindCompleted, Yes);
        if (claim.Spec.VolumeName.Length == 0) notes = notes.With(VolumeAnnotations.BoundByController, Yes);
        return claim with
        {
            Metadata = claim.Metadata with { Annotations = notes },
            Spec = claim.Spec with { VolumeName = volume.Metadata.Name },
            Status = claim.Status with
            {
                Phase = PersistentVolumeClaimPhase.Bound,
                AccessModes = volume.Spec.AccessModes,
                // Once bound, the claim shows the size of the file system, which grows after the volume.
                Capacity = claim.Status.Phase == PersistentVolumeClaimPhase.Bound ? claim.Status.Capacity : UsableSize(volume),
                // Later changes are reported by the driver's resizer.
                CurrentVolumeAttributesClassName = claim.Status.Phase == PersistentVolumeClaimPhase.Pending
                    ? volume.Spec.VolumeAttributesClassName
                    : claim.Status.CurrentVolumeAttributesClassName,
            },
        };
    }

    private static OrdinalMap<Quantity> UsableSize(PersistentVolume volume) =>
        volume.Metadata.Annotations.Get(VolumeAnnotations.SizeBeforeGrowth) is { } text && Quantity.TryParse(text, out Quantity size)
            ? volume.Spec.Capacity.With(ResourceName.Storage, size)
            : volume.Spec.Capacity;
}
