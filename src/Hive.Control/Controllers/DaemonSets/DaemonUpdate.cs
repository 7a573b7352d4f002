using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Replaces pods of older revisions. The DaemonSet's settings limit how many are replaced at the
/// same time.
/// </summary>
internal static class DaemonUpdate
{
    public static void Roll(OwnedPods pods, IReadOnlyList<DaemonNode> nodes, PodTemplateSpec template, RollingUpdateDaemonSet limits)
    {
        var wanted = nodes.Where(node => node.ShouldRun).ToArray();
        int surge = Scaled(limits.MaxSurge, wanted.Length);
        if (surge > 0) Surge(pods, wanted, template, surge);
        else Replace(pods, wanted, Math.Max(1, Scaled(limits.MaxUnavailable ?? 1, wanted.Length)));
    }

    /// <summary>
    /// Deletes the old pod first. Unavailable pods are replaced at once and do not count against
    /// the limit.
    /// </summary>
    private static void Replace(OwnedPods pods, DaemonNode[] nodes, int maxUnavailable)
    {
        int unavailable = nodes.Count(node => !node.IsAvailable);
        foreach (var node in nodes)
        {
            if (node.Living.Find(pod => !node.IsNew(pod)) is not { } old || node.HasNewPod) continue;
            if (node.IsReady(old))
            {
                if (unavailable >= maxUnavailable) continue;
                unavailable++;
            }
            node.Delete(pods, old);
        }
    }

    /// <summary>
    /// Creates the new pod first. Deletes the old pod when the new one is available, or if the old
    /// one is unavailable.
    /// </summary>
    private static void Surge(OwnedPods pods, DaemonNode[] nodes, PodTemplateSpec template, int maxExtra)
    {
        int extra = nodes.Count(node => node.HasNewPod && node.Living.Any(pod => !node.IsNew(pod)));
        foreach (var node in nodes)
        {
            // Two pods may run side by side, so a node need not wait for the end of its last one.
            if (node is { Living.Count: 0, Finished.Count: 0, Stopping.Count: > 0 }) node.Create(pods, template);
            if (node.Living.Find(pod => !node.IsNew(pod)) is not { } old) continue;
            var next = node.Living.Find(node.IsNew);
            if (next is not null && (node.IsReady(next) || !node.IsReady(old))) node.Delete(pods, old);
            else if (next is null && !node.IsReady(old)) node.Create(pods, template);
            else if (next is null && extra < maxExtra)
            {
                extra++;
                node.Create(pods, template);
            }
        }
    }

    private static int Scaled(IntOrString? amount, int total) =>
        amount is { } value && value.TryScale(total, true, out int scaled) ? scaled : 0;
}
