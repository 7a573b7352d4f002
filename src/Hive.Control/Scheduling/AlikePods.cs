using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>
/// Finds out whether the scheduler treats two pods alike, so that both can have the same
/// <see cref="PodShape"/>. It compares everything from which a shape is made. Pods of the same template are
/// alike.
/// </summary>
internal sealed class AlikePods : IEqualityComparer<Pod>
{
    public static readonly AlikePods Comparer = new();

    private static readonly TypeSchema Affinities = TypeSchema.Of(typeof(Affinity));
    private static readonly TypeSchema Constraints = TypeSchema.Of(typeof(TopologySpreadConstraint));

    public bool Equals(Pod? left, Pod? right)
    {
        if (ReferenceEquals(left, right)) return true;
        if (left is null || right is null) return false;
        PodSpec one = left.Spec, other = right.Spec;
        return string.Equals(OwnerOf(left), OwnerOf(right), StringComparison.Ordinal)
            && string.Equals(left.Namespace, right.Namespace, StringComparison.Ordinal)
            && left.Metadata.Labels.Equals(right.Metadata.Labels)
            && (one.Priority ?? 0) == (other.Priority ?? 0) && one.HostNetwork == other.HostNetwork
            && one.NodeSelector.Equals(other.NodeSelector) && one.Overhead.Equals(other.Overhead)
            && Equals(one.Resources?.Requests, other.Resources?.Requests)
            && All(one.Containers, other.Containers, SameNeeds) && All(one.InitContainers, other.InitContainers, SameNeeds)
            && All(one.Tolerations, other.Tolerations, static (a, b) => a == b)
            && All(one.TopologySpreadConstraints, other.TopologySpreadConstraints, Constraints.Same)
            && (one.Affinity is null || other.Affinity is null
                ? one.Affinity is null && other.Affinity is null
                : Affinities.Same(one.Affinity, other.Affinity));
    }

    public int GetHashCode(Pod pod)
    {
        int hash = HashCode.Combine(OwnerOf(pod), pod.Namespace, pod.Spec.Priority ?? 0, pod.Spec.Containers.Count);
        var labels = pod.Metadata.Labels;
        for (int i = 0; i < labels.Count; i++) hash = HashCode.Combine(hash, labels.At(i).Value);
        return hash;
    }

    private static string OwnerOf(Pod pod) => OwnerFacts.ControllerOf(pod)?.Uid ?? "";

    private static bool SameNeeds(Container one, Container other) =>
        one.RestartPolicy == other.RestartPolicy && one.Resources.Requests.Equals(other.Resources.Requests)
        && All(one.Ports, other.Ports, static (a, b) => a == b);

    private static bool All<T>(IReadOnlyList<T> left, IReadOnlyList<T> right, Func<T, T, bool> same)
    {
        if (left.Count != right.Count) return false;
        for (int i = 0; i < left.Count; i++)
        {
            if (!same(left[i], right[i])) return false;
        }
        return true;
    }
}
