using System.Globalization;
using Hive.Operations.Verdicts;

namespace Hive.Operations;

/// <param name="Kind">Deployment, StatefulSet or DaemonSet.</param>
public sealed record UndoneWorkload(string Kind, string Name)
{
    /// <summary>The restored version. Null until the objects have gone back.</summary>
    public WorkloadVersion? Restored { get; init; }

    public override string ToString() => $"{Kind.ToLowerInvariant()}.apps/{Name}";
}

/// <summary>
/// Stops the pods of the versions that a rollback has undone. A rolling update keeps them until the
/// restored version is ready, so they could migrate the restored files again.
/// </summary>
internal sealed class UndoneVersions(Facts facts, string space, UndoneWorkload workload)
{
    private const string RevisionAnnotation = "deployment.kubernetes.io/revision";
    private const string RevisionLabel = "controller-revision-hash";

    /// <summary>Returns null when the controllers have taken up the restored version, and create no pod of another.</summary>
    public Decision? ScaleDown()
    {
        if (FindWorkload() is not var (present, observed)) return null;
        var waiting = new Decision.Hindered($"the controllers have not taken up {workload}");
        if (observed < present.Metadata.Generation) return waiting;

        ReplicaSet[] undone = ListUndoneSets(present);
        if (undone.FirstOrDefault(set => set.Spec.Replicas > 0) is { } running)
        {
            return new Decision.Run(Step.SetSpec<ReplicaSet>(space, running.Name, "replicas", 0));
        }
        return undone.Any(set => set.Status.ObservedGeneration < set.Metadata.Generation) ? waiting : null;
    }

    /// <summary>Returns null if the workload is gone.</summary>
    public WorkloadVersion? FindVersion() => FindWorkload() is var (present, _)
        ? WorkloadVersion.Of(present, present is Deployment ? ListOwned<ReplicaSet>(present) : [])
        : null;

    public IEnumerable<Pod> ListPods()
    {
        if (FindWorkload() is not var (present, _)) return [];
        if (present is Deployment) return ListUndoneSets(present).SelectMany(ListOwned<Pod>);
        if (ListOwned<ControllerRevision>(present).MaxBy(revision => revision.Revision) is not { } restored) return [];

        // The label has the revision's name in a StatefulSet, and the end of that name in a DaemonSet.
        bool IsOutdated(Pod pod) => !restored.Name.EndsWith(pod.Metadata.Labels.Get(RevisionLabel) ?? "", StringComparison.Ordinal);
        return ListOwned<Pod>(present).Where(IsOutdated);
    }

    /// <summary>Returns null when these pods have ended.</summary>
    public Decision? Stop(IReadOnlyList<string> uids)
    {
        if (uids.Count == 0) return null;
        Pod[] left = [.. facts.List<Pod>(space).Where(pod => uids.Contains(pod.Metadata.Uid) && !PodStatuses.HasEnded(pod))];
        if (left.Length == 0) return null;

        Pod? running = left.FirstOrDefault(pod => pod.Metadata.DeletionTimestamp is null);
        Decision next = running is null ? PodRestart.AwaitEnd(facts, left[0]) : new Decision.Run(new Step.Delete(running));
        return next.Say(left.Select(pod => $"stopping the pod {pod.Name}"));
    }

    private static long RevisionOf(ReplicaSet set) =>
        long.TryParse(set.Metadata.Annotations.Get(RevisionAnnotation), CultureInfo.InvariantCulture, out long revision) ? revision : 0;

    /// <summary>Finds the workload, with the generation that its controller has seen.</summary>
    private (HiveObject Present, long Observed)? FindWorkload() => workload.Kind switch
    {
        nameof(Deployment) when Find<Deployment>() is { } one => (one, one.Status.ObservedGeneration),
        nameof(StatefulSet) when Find<StatefulSet>() is { } one => (one, one.Status.ObservedGeneration),
        nameof(DaemonSet) when Find<DaemonSet>() is { } one => (one, one.Status.ObservedGeneration),
        _ => null,
    };

    private T? Find<T>() where T : HiveObject => facts.Find<T>(space, workload.Name);

    private ReplicaSet[] ListUndoneSets(HiveObject present) =>
        present is Deployment ? [.. ListOwned<ReplicaSet>(present).OrderBy(RevisionOf).SkipLast(1)] : [];

    private IEnumerable<T> ListOwned<T>(HiveObject owner) where T : HiveObject =>
        facts.List<T>(space).Where(one => one.Metadata.OwnerReferences.Any(reference => reference.Uid == owner.Metadata.Uid));
}
