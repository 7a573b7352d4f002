using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Admission;

/// <summary>
/// Enforces the pod security level in a namespace's labels. The label <c>enforce</c> refuses pods.
/// <c>warn</c> only adds warnings, also for pod templates in other objects. The checks are those of
/// the served Kubernetes version, but a label with a version before 1.34 allows probes to name a host.
/// </summary>
public sealed class PodSecurity : IAdmissionRule
{
    private const string Labels = "pod-security.kubernetes.io/";
    private const string Privileged = "privileged", Baseline = "baseline", Restricted = "restricted";
    private const int CheckedPods = 3000;

    public Status? Admit(AdmissionCall call)
    {
        if (call.IsDelete || call.Body is not null) return null;
        if (call.New is Namespace named) return call.Subresource.Length > 0 ? null : Admit(call, named);
        if (!IsJudged(call) || PodSpecs.Of(call.New) is not { } spec
            || call.Cluster.Find<Namespace>("", call.New.Metadata.Namespace) is not { Metadata.Labels: var labels })
        {
            return null;
        }
        if (call.New is Pod && Violations(labels, "enforce", spec) is { } refused)
        {
            return AdmissionErrors.Forbidden(call, "violates " + refused);
        }
        // Without a level for warnings, the author of a workload learns that its pods will be refused.
        string mode = labels.ContainsKey(Labels + "warn") ? "warn" : "enforce";
        if (Violations(labels, mode, spec) is { } warning) call.Warnings.Add("would violate " + warning);
        return null;
    }

    /// <summary>
    /// A new level does not stop running pods, so the user is told which of them break it. A confinement
    /// does that itself.
    /// </summary>
    private static Status? Admit(AdmissionCall call, Namespace space)
    {
        StringMap labels = space.Metadata.Labels;
        if (BadLabel(call, labels) is { } refused) return refused;
        string level = labels.Get(Labels + "enforce") ?? Privileged;
        if (level == Privileged || call.Old is null || call.Old.Metadata.Labels.Get(Labels + "enforce") == level) return null;
        if (level == Baseline && Confinement.IsConfined(space)) return null;
        string? version = labels.Get(Labels + "enforce-version");
        string[] broken =
        [
            .. call.Cluster.All<Pod>(space.Name).Take(CheckedPods)
                .GroupBy(pod => string.Join(", ", PodSecurityChecks.Run(pod.Spec, level != Baseline, version).Select(WithoutDetail)))
                .Where(same => same.Key.Length > 0).Select(same => $"{same.First().Name}{Others(same.Count() - 1)}: {same.Key}"),
        ];
        if (broken.Length == 0) return null;
        call.Warnings.Add($"existing pods in namespace \"{space.Name}\" violate the new PodSecurity enforce level "
            + $"\"{level}:{version ?? "latest"}\"");
        call.Warnings.AddRange(broken.Order(StringComparer.Ordinal));
        return null;

        static string WithoutDetail(string violation) => violation.Split(" (")[0];

        static string Others(int count) => count switch { 0 => "", 1 => " (and 1 other pod)", _ => $" (and {count} other pods)" };
    }

    /// <summary>A pod is checked when it is created, and when its containers or images change.</summary>
    private static bool IsJudged(AdmissionCall call) =>
        call.Subresource is "" or "ephemeralcontainers"
            && (call.Old is not Pod old || !Images(old.Spec).SequenceEqual(Images(((Pod)call.New).Spec)));

    internal static IEnumerable<string> Images(PodSpec spec) =>
        [.. spec.InitContainers.Select(container => container.Image), .. spec.Containers.Select(container => container.Image),
            .. spec.EphemeralContainers.Select(container => container.Image)];

    private static string? Violations(StringMap labels, string mode, PodSpec spec)
    {
        string level = labels.Get(Labels + mode) ?? Privileged;
        if (level == Privileged) return null;
        string? version = labels.Get($"{Labels}{mode}-version");
        string[] found = [.. PodSecurityChecks.Run(spec, restricted: level != Baseline, version)];
        return found.Length == 0
            ? null
            : $"{MessageParts.PodSecurity} \"{level}:{version ?? "latest"}\": {string.Join(", ", found)}";
    }

    private static Status? BadLabel(AdmissionCall call, StringMap labels)
    {
        foreach (string mode in (string[])["enforce", "warn", "audit"])
        {
            if (labels.Get(Labels + mode) is not { } level || level is Privileged or Baseline or Restricted) continue;
            return AdmissionErrors.Invalid(call, $"metadata.labels[{Labels}{mode}]",
                $"Invalid value: \"{level}\": must be one of {Privileged}, {Baseline}, {Restricted}");
        }
        return null;
    }
}
