using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Creates the claims of a pod's ephemeral volumes. The pod owns them, so they are deleted together
/// with it.
/// </summary>
public sealed class EphemeralClaimController : IController
{
    public string Name => "ephemeral-volume-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Pods, static (in change, _, wake) =>
        {
            if (change.Is<Pod>() is { } pod && HasEphemeral(pod)) wake.Add(change.Key);
        }),
        new(Resources.PersistentVolumeClaims, static (in change, view, wake) =>
        {
            foreach (var pod in UsedClaims.Users(view, change.Key).Where(user => HasEphemeral(user.Value))) wake.Add(pod.Key);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Pod>(key) is not { IsTerminating: false } pod || PodStatuses.HasEnded(pod.Value)) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        foreach (var volume in pod.Value.Spec.Volumes)
        {
            if (volume.Ephemeral?.VolumeClaimTemplate is not { } template || plan.IsFull) continue;
            string name = PodClaims.NameOf(key.Name, volume)!;
            if (view.Find<PersistentVolumeClaim>(key.Namespace, name) is { } present)
            {
                if (Ownership.IsControlledBy(present.Value, pod.Uid)) continue;
                plan.TellOnce(pod, EventWriting.Warning, "FailedBinding",
                    $"ephemeral volume {volume.Name}: PVC {key.Namespace}/{name} was not created for this pod (pod is not owner)");
                continue;
            }
            var claim = new PersistentVolumeClaim
            {
                Metadata = new ObjectMeta
                {
                    Name = name,
                    Namespace = key.Namespace,
                    Labels = template.Metadata.Labels,
                    Annotations = template.Metadata.Annotations,
                    OwnerReferences = [Ownership.By(pod.Value)],
                },
                Spec = template.Spec with { VolumeMode = template.Spec.VolumeMode ?? PersistentVolumeMode.Filesystem },
                Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Pending },
            };
            if (plan.Try(() => plan.Create(claim)) is not { } refusal) continue;
            plan.Report(refusal, pod, "FailedBinding", $"ephemeral volume {volume.Name}: create PVC {name}: {refusal.Message}");
        }
        if (plan.Count > 0) plan.PinIncarnation(pod);
        return plan.Build();
    }

    private static bool HasEphemeral(Pod pod)
    {
        foreach (var volume in pod.Spec.Volumes)
        {
            if (volume.Ephemeral is not null) return true;
        }
        return false;
    }
}
