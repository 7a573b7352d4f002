using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Sets a pod's priority and preemption policy from its priority class. A pod without a class gets
/// the cluster's default class, or priority 0.
/// </summary>
public sealed class PodPriority : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.New is PriorityClass { GlobalDefault: true } wanted) return SecondDefault(call, wanted);
        if (call.New is not Pod pod) return null;
        if (call.Old is Pod old)
        {
            call.New = Kept(pod, old.Spec);
            return null;
        }
        var spec = pod.Spec;
        var chosen = spec.PriorityClassName.Length == 0 ? Default(call.Cluster) : Find(call.Cluster, spec.PriorityClassName);
        if (chosen is null && spec.PriorityClassName.Length > 0)
        {
            return AdmissionErrors.Forbidden(call, $"no {nameof(PriorityClass)} with name {spec.PriorityClassName} was found");
        }
        int priority = chosen?.Value ?? 0;
        if (spec.Priority is { } given && given != priority)
        {
            return AdmissionErrors.Forbidden(call,
                $"the integer value of priority ({given}) must not be provided in pod spec; priority admission controller computed {priority} from the given PriorityClass name");
        }
        string preemption = chosen?.PreemptionPolicy is { Length: > 0 } policy ? policy : PreemptionPolicy.PreemptLowerPriority;
        call.New = pod with
        {
            Spec = spec with
            {
                PriorityClassName = chosen?.Metadata.Name ?? "",
                Priority = priority,
                PreemptionPolicy = spec.PreemptionPolicy ?? preemption,
            },
        };
        return null;
    }

    /// <summary>An update may leave out the fields that the creation has filled in.</summary>
    private static Pod Kept(Pod pod, PodSpec old) => pod.Spec is { Priority: not null, PreemptionPolicy: not null } ? pod : pod with
    {
        Spec = pod.Spec with
        {
            Priority = pod.Spec.Priority ?? old.Priority,
            PreemptionPolicy = pod.Spec.PreemptionPolicy ?? old.PreemptionPolicy,
        },
    };

    private static Status? SecondDefault(AdmissionCall call, PriorityClass wanted)
    {
        if (call.Old is PriorityClass { GlobalDefault: true } || Default(call.Cluster) is not { } other || other.Name == wanted.Name)
        {
            return null;
        }
        return AdmissionErrors.Forbidden(call, $"PriorityClass {other.Name} is already marked as default. Only one default can exist");
    }

    private static PriorityClass? Find(IClusterReader cluster, string name)
    {
        // These count from the first moment, stored or not.
        if (SystemPriorities.All.TryGetValue(name, out int value))
        {
            return new PriorityClass { Metadata = new ObjectMeta { Name = name }, Value = value };
        }
        return cluster.Find<PriorityClass>("", name);
    }

    /// <summary>If there are several default classes, the one with the lowest value is used.</summary>
    private static PriorityClass? Default(IClusterReader cluster) => cluster.All<PriorityClass>()
        .Where(candidate => candidate.GlobalDefault).MinBy(candidate => candidate.Value);
}
