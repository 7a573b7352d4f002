using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>The object that an autoscaler scales, with its pods.</summary>
internal sealed record ScaleTarget(Stored Stored, KindDefinition Kind, ReplicaState Replicas, IReadOnlyList<Pod> Pods)
{
    /// <summary>Null if there is none; <paramref name="error"/> then contains the reason.</summary>
    public static ScaleTarget? Find(IView view, string ns, CrossVersionObjectReference reference, out string error)
    {
        error = "";
        if (!view.TryFindResource(reference.ApiVersion, reference.Kind, out string resource, out _))
        {
            error = $"no matches for kind \"{reference.Kind}\" in group \"{(reference.ApiVersion.Contains('/', StringComparison.Ordinal) ? reference.ApiVersion.Split('/')[0] : "")}\"";
            return null;
        }
        if (view.Find(new ObjectKey(resource, ns, reference.Name)) is not { } stored)
        {
            error = $"{resource} \"{reference.Name}\" not found";
            return null;
        }
        if (Scalable.Of(view, stored) is not var (kind, replicas))
        {
            error = $"{resource} \"{reference.Name}\" has no sub-resource scale";
            return null;
        }
        IReadOnlyList<Pod> pods = LabelQuery.TryParse(replicas.Selector, out var query, out _) && !query.MatchesEverything
            ? [.. view.All<Pod>(ns).Select(pod => pod.Value).Where(pod => query.Matches(pod.Metadata.Labels))]
            : [];
        return new ScaleTarget(stored, kind, replicas, pods);
    }
}
