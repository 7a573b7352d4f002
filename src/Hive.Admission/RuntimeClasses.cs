using Hive.Objects;

namespace Hive.Admission;

/// <summary>Gives a pod what its runtime class says: the runtime's own use of the node, and the nodes that have the runtime.</summary>
public sealed class RuntimeClasses : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (!call.IsCreate || call.New is not Pod pod) return null;
        PodSpec spec = pod.Spec;
        if (string.IsNullOrEmpty(spec.RuntimeClassName)) return null;
        // The mirror of a pod that a node runs by itself shows what runs there, whatever classes there are.
        if (pod.Metadata.Annotations.ContainsKey(MirrorPod.Annotation)) return null;
        if (call.Cluster.Find<RuntimeClass>("", spec.RuntimeClassName) is not { } chosen)
        {
            return AdmissionErrors.Forbidden(call, $"pod rejected: {nameof(RuntimeClass)} \"{spec.RuntimeClassName}\" not found");
        }
        if (chosen.Overhead?.PodFixed is { Count: > 0 } overhead)
        {
            if (spec.Overhead.Count > 0 && !spec.Overhead.Equals(overhead))
            {
                return AdmissionErrors.Forbidden(call, "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead");
            }
            spec = spec with { Overhead = overhead };
        }
        if (chosen.Scheduling is { } nodes)
        {
            foreach ((string label, string value) in nodes.NodeSelector)
            {
                if (spec.NodeSelector.TryGetValue(label, out string? wanted) && wanted != value)
                {
                    return AdmissionErrors.Forbidden(call,
                        $"conflict: runtimeClass.scheduling.nodeSelector[{label}] = {value}; pod.spec.nodeSelector[{label}] = {wanted}");
                }
                spec = spec with { NodeSelector = spec.NodeSelector.With(label, value) };
            }
            spec = spec with { Tolerations = [.. spec.Tolerations, .. nodes.Tolerations.Where(t => !spec.Tolerations.Contains(t))] };
        }
        call.New = pod with { Spec = spec };
        return null;
    }
}
