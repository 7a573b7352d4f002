using Hive.Drone.Contracts;
using Hive.Drone.Features;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Compares what a pod asks for with what the runtime can honour.</summary>
/// <param name="Refusal">Why the pod must wait. Empty if it may start.</param>
/// <param name="Warnings">One for each feature without which it runs.</param>
internal sealed record FeatureCheck(string Refusal, IReadOnlyList<OrderWarning> Warnings, PodFeatures Lacking)
{
    public static Task<FeatureCheck> OfPodAsync(IFeatureSource runtime, Pod pod, string handler, CancellationToken cancellation) =>
        RunAsync(runtime.For(pod, PodContainers.Of(pod)), "the pod",
            FeatureTable.Rows.Where(row => row.OfPod?.Invoke(pod) == true), handler, cancellation);

    public static Task<FeatureCheck> OfContainerAsync(
        IFeatureSource runtime, Pod pod, Container container, string handler, CancellationToken cancellation) => RunAsync(
        runtime.For(pod, [container]), "the container",
        FeatureTable.Rows.Where(row => row.OfContainer?.Invoke(pod.Spec, container) == true), handler, cancellation);

    /// <summary>Why the runtime cannot honour a feature, and what to do. Null if it can.</summary>
    private static async Task<string?> FindLackAsync(
        IFeatureSource runtime, PodFeatures feature, string handler, CancellationToken cancellation)
    {
        RuntimeAbilities abilities = runtime.Abilities;
        if (abilities.Missing.HasFlag(feature)) return $"{abilities.Title} does not offer that. {abilities.Remedy}";
        return abilities.Conditional.HasFlag(feature) ? await runtime.FindLackAsync(feature, handler, cancellation) : null;
    }

    /// <summary>True if the container wants read-only mounts below a mount, if only where possible, and the runtime has them.</summary>
    public static async Task<bool> HasRecursiveMountsAsync(
        IFeatureSource runtime, Pod pod, Container container, string handler, CancellationToken cancellation)
    {
        if (!container.VolumeMounts.Any(ContainerMounts.WantsRecursion)) return false;
        Container demanding = container with { VolumeMounts = [new VolumeMount { RecursiveReadOnly = RecursiveReadOnlyMode.Enabled }] };
        return !(await OfContainerAsync(runtime, pod, demanding, handler, cancellation)).Lacking.HasFlag(PodFeatures.RecursiveReadOnly);
    }

    private static async Task<FeatureCheck> RunAsync(
        IFeatureSource runtime, string asker, IEnumerable<FeatureRow> asked, string handler, CancellationToken cancellation)
    {
        PodFeatures lacking = PodFeatures.None;
        var refusals = new List<string>();
        var warnings = new List<OrderWarning>();
        foreach (FeatureRow row in asked)
        {
            if (await FindLackAsync(runtime, row.Feature, handler, cancellation) is not { } lack) continue;
            lacking |= row.Feature;
            string wish = $"{row.What} ({row.Fields})";
            bool isWarned = runtime.Abilities.Warned.HasFlag(row.Feature);
            if (isWarned) warnings.Add(new(FeatureTable.NotEnforced, $"{asker} runs without {wish}, because {lack}"));
            else refusals.Add($"{asker} asks for {wish}, but {lack}, or remove the field");
        }
        return new FeatureCheck(string.Join("; ", refusals), warnings, lacking);
    }
}
