using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Carries out <see cref="RestartOnFailure"/>. A completed pod keeps the place of its replica until its
/// owner has been scaled to 0. Then it gets a mark, so that a later scaling starts a new pod.
/// </summary>
internal static class CompletedReplicas
{
    public static PodTemplateSpec WithPolicy(PodTemplateSpec template) => RestartOnFailure.AppliesTo(template.Metadata)
        ? template with { Spec = template.Spec with { RestartPolicy = RestartPolicy.OnFailure } }
        : template;

    /// <summary>True if the Deployment's present version has done its work.</summary>
    public static bool AreAll(IView view, Rollout rollout)
    {
        if (rollout.Wanted == 0 || rollout.New?.Stored is not { } set) return false;
        if (!RestartOnFailure.AppliesTo(set.Value.Spec.Template.Metadata)) return false;

        // A new version that ends at once must not take the old one with it.
        if (rollout.Old.Any(old => old.AvailableAtLeast > 0)) return false;
        return view.OwnedBy<Pod>(set.Uid).Count(pod => RestartOnFailure.HoldsReplica(pod.Value)) >= rollout.Wanted;
    }

    /// <summary>Ends the run of an owner without replicas. Its pods stay for their logs, and those of earlier runs go.</summary>
    public static void EndRun(PlanBuilder plan, OwnedPods pods)
    {
        Stored<Pod>[] completed = [.. pods.Finished.Where(pod => RestartOnFailure.HoldsReplica(pod.Value))];
        if (completed.Length == 0) return;
        foreach (Stored<Pod> earlier in pods.Finished.Where(pod => IsOfEarlierRun(pod.Value)).ToArray()) pods.Delete(earlier);
        foreach (Stored<Pod> pod in completed)
        {
            if (!plan.HasRoomOrLooksAgain()) return;
            StringMap annotations = pod.Metadata.Annotations.With(RestartOnFailure.EarlierRunAnnotation, "true");
            ObjectMeta marked = pod.Metadata with { Annotations = annotations };
            plan.Try(() => plan.Replace(pod, pod.Value with { Metadata = marked }));
        }
    }

    private static bool IsOfEarlierRun(Pod pod) => pod.Metadata.Annotations.ContainsKey(RestartOnFailure.EarlierRunAnnotation);
}
