using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Warns if a container's own restart policy defeats its workload. Earlier releases dropped that
/// field, so a manifest that has worked may have it.
/// </summary>
public sealed class RestartPolicyWarning : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call is not { Subresource: "", IsDelete: false, New: not (Pod or PodTemplate) }) return null;
        if (ControllerWrites.IsController(call.Writer) || PodSpecs.Of(call.New) is not { } spec) return null;
        bool isJob = call.New is Job or CronJob;
        Container? cause = isJob ? FindEndless(spec) : FindFatal(spec);
        if (cause is null) return null;
        string effect = isJob ? "the Job never completes" : "a failure ends the pod, which may be replaced without a back-off";
        call.Warnings.Add($"container {cause.Name} has its own restartPolicy {cause.RestartPolicy}, so {effect}");
        return null;
    }

    private static Container? FindEndless(PodSpec spec) =>
        spec.Containers.FirstOrDefault(container => container.RestartPolicy == RestartPolicy.Always);

    /// <summary>A pod ends with one failed init container, or with the last of its main containers.</summary>
    private static Container? FindFatal(PodSpec spec) =>
        spec.Containers.Count > 0 && spec.Containers.All(RunsOnce) ? spec.Containers[0] : spec.InitContainers.FirstOrDefault(RunsOnce);

    private static bool RunsOnce(Container container) => container is { RestartPolicy: RestartPolicy.Never, RestartPolicyRules.Count: 0 };
}
