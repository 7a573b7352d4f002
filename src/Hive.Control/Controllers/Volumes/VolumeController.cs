using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Updates the state of persistent volumes. A volume without a claim is available. After its claim
/// is deleted, it is released. Hive then deletes its own volumes, and other provisioners delete
/// theirs. A deleted volume stays as long as its claim does.
/// </summary>
public sealed class VolumeController : IController
{
    private static readonly ControllerWriter Protector = ControllerWriter.Account("pv-protection-controller");

    public string Name => "persistentvolume-controller";

    public Priority Priority => Priority.Housekeeping;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.PersistentVolumes),
        new(Resources.PersistentVolumeClaims, WakeHeld),
        // A record is only looked up, so that it is not created twice.
        Watch.ReadOnly(Resources.ConfigMaps),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<PersistentVolume>(key) is not { } volume) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        var spec = volume.Value.Spec;
        var claim = spec.ClaimRef is { Uid.Length: > 0 } held && view.Find<PersistentVolumeClaim>(held.Namespace, held.Name) is { } found
            && found.Uid == held.Uid ? found.Value : null;
        if (claim is not null && ScratchVolumes.TryUnmark(volume.Value, claim) is { } lasting)
        {
            plan.Replace(volume, lasting);
            return plan.Build();
        }
        if (claim is not null && (claim.Spec.VolumeName.Length == 0 || claim.Spec.VolumeName == key.Name)) return Protected(plan, volume);
        var next = spec.ClaimRef is not { Uid.Length: > 0 } ? In(plan, volume.Value, PersistentVolumePhase.Available)
            : claim is null || IsMadeToBeDeleted(volume.Value) ? Released(plan, volume)
            : Unbound(plan, volume.Value);
        bool isOwnToDelete = next.Status.Phase == PersistentVolumePhase.Released && LocalStorage.Owns(next) && Deletes(next);
        if (isOwnToDelete && !TryRecord(view, plan, volume)) plan.Replace(volume, next);
        else if (volume.IsTerminating) Unprotect(plan, volume, next);
        else if (isOwnToDelete) Delete(plan, volume, next);
        else plan.Replace(volume, next);
        return plan.Count > 0 ? plan.Build() : Protected(plan, volume);
    }

    private static Plan Protected(PlanBuilder plan, Stored<PersistentVolume> volume)
    {
        plan.Writer = Protector;
        Protection.Restore(plan, volume, Deletion.VolumeFinalizer);
        return plan.Build();
    }

    /// <summary>Without its record, a deleted volume could not be brought back, and its space would never be freed.</summary>
    private static bool TryRecord(IView view, PlanBuilder plan, Stored<PersistentVolume> volume)
    {
        bool isRecorded = volume.IsTerminating && !volume.Metadata.Finalizers.Contains(Deletion.VolumeFinalizer);
        if (isRecorded || DeletedVolume.RecordFor(volume.Value, plan.Time) is not { } record
            || view.Find<ConfigMap>(record.Namespace, record.Name) is not null)
        {
            return true;
        }
        if (ScratchVolumes.IsMarked(volume.Value)) record = new DeletedVolume(record).Expired();
        if (plan.Try(() => plan.Create(record)) is not { } refusal) return true;
        plan.Report(refusal, volume, "VolumeFailedDelete", refusal.Message);
        return false;
    }

    private static bool Deletes(PersistentVolume volume) =>
        volume.Spec.PersistentVolumeReclaimPolicy == PersistentVolumeReclaimPolicy.Delete;

    private static bool IsMadeToBeDeleted(PersistentVolume volume) =>
        Deletes(volume) && volume.Metadata.Annotations.ContainsKey(VolumeAnnotations.ProvisionedBy);

    /// <summary>Hive deletes no data of other volumes. If no other program will, the volume says so.</summary>
    private static PersistentVolume Released(PlanBuilder plan, Stored<PersistentVolume> stored)
    {
        var volume = stored.Value;
        string policy = volume.Spec.PersistentVolumeReclaimPolicy;
        bool isServed = policy is "" or PersistentVolumeReclaimPolicy.Retain || IsMadeToBeDeleted(volume)
            || (Deletes(volume) && volume.Spec.Csi is not null);
        if (isServed) return In(plan, volume, PersistentVolumePhase.Released);
        string message = $"the reclaim policy {policy} needs a provisioner, and this volume has none. Remove it and its data yourself";
        plan.Tell(stored, EventWriting.Warning, Deletes(volume) ? "VolumeFailedDelete" : "VolumeFailedRecycle", message);
        return In(plan, volume, PersistentVolumePhase.Failed, message);
    }

    /// <summary>Frees a volume whose claim has got another one. A reservation that a user wrote stays.</summary>
    private static PersistentVolume Unbound(PlanBuilder plan, PersistentVolume volume)
    {
        bool isChosen = volume.Metadata.Annotations.ContainsKey(VolumeAnnotations.BoundByController);
        return In(plan, volume, PersistentVolumePhase.Available) with
        {
            Metadata = volume.Metadata with { Annotations = volume.Metadata.Annotations.Without(VolumeAnnotations.BoundByController) },
            Spec = volume.Spec with { ClaimRef = isChosen ? null : volume.Spec.ClaimRef! with { Uid = "" } },
        };
    }

    private static void Delete(PlanBuilder plan, Stored<PersistentVolume> volume, PersistentVolume next) =>
        plan.Delete(volume, Unprotected(next));

    private static void Unprotect(PlanBuilder plan, Stored<PersistentVolume> volume, PersistentVolume next)
    {
        next = Unprotected(next);
        plan.Writer = Protector;
        if (Deletion.IsDue(next)) plan.Remove(volume);
        else plan.Replace(volume, next);
    }

    private static PersistentVolume Unprotected(PersistentVolume volume) => volume with
    {
        Metadata = volume.Metadata with { Finalizers = [.. volume.Metadata.Finalizers.Where(name => name != Deletion.VolumeFinalizer)] },
    };

    /// <summary>Wakes the volumes that are reserved for the claim.</summary>
    private static void WakeHeld(in Change change, IView view, IWakeList wake)
    {
        foreach (var volume in view.All<PersistentVolume>())
        {
            if (volume.Value.Spec.ClaimRef is { } held && held.Namespace == change.Key.Namespace && held.Name == change.Key.Name)
            {
                wake.Add(volume.Key);
            }
        }
    }

    private static PersistentVolume In(PlanBuilder plan, PersistentVolume volume, string phase, string message = "") =>
        volume.Status.Phase == phase
            ? volume
            : volume with { Status = new PersistentVolumeStatus { Phase = phase, Message = message, LastPhaseTransitionTime = plan.Time } };
}
