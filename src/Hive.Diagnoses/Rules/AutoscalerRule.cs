using Hive.Objects.Contracts;

namespace Hive.Diagnoses;

/// <summary>An autoscaler has no target, or no metrics.</summary>
internal static class AutoscalerRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (HorizontalPodAutoscaler scaler in space.Each<HorizontalPodAutoscaler>())
        {
            ClusterView cluster = space.Cluster;
            if (!cluster.HasLasted(scaler.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace)) continue;
            CrossVersionObjectReference target = scaler.Spec.ScaleTargetRef;
            ObjectName name = cluster.NameOf(scaler);
            ObjectName? root = cluster.Kinds.TryFindStored(target.ApiVersion, target.Kind, out KindDefinition? kind)
                ? ClusterView.NameOf(kind, space.Name, target.Name)
                : null;
            if (root is not null && cluster.Lacks(kind!, space.Name, target.Name))
            {
                yield return new Trouble(name, "does not scale",
                    new Finding("autoscaler-target", $"{target.Kind} {target.Name} does not exist", "Correct scaleTargetRef.")
                    {
                        Severity = Severity.Warning,
                        Would = $"wait for {target.Kind} {target.Name}",
                        Blame = past => past.Newest(past.Deleted(root), past.Named(name, target.Name, "scaleTargetRef")),
                    });
                continue;
            }
            HorizontalPodAutoscalerCondition? failed = scaler.Status.Conditions.FirstOrDefault(
                one => one is { Type: "AbleToScale" or "ScalingActive", Status: ConditionStatus.False, Reason: not "ScalingDisabled" });
            if (failed is null || cluster.IsPlan) continue;
            bool lacksRequest = failed.Message.Contains(MessageParts.MissingRequest, StringComparison.Ordinal);
            if (!lacksRequest && !cluster.HasLasted(failed.LastTransitionTime, DiagnosisLimits.StartGrace)) continue;
            // Pods that are down have no metrics.
            if (space.Found.About(root) is { } first && !lacksRequest) first.Affected.Add(name);
            else
            {
                yield return new Trouble(name, "does not scale", new Finding("autoscaler", Words.Quote(failed.Message),
                    lacksRequest ? "Give each container a request for that resource."
                    : failed is { Type: "AbleToScale" } or { Reason: "AmbiguousSelector" or "InvalidSelector" }
                        ? "Correct what the message names."
                        : "Check the source of the metric.")
                {
                    Severity = Severity.Warning,
                    Blame = past => past.Newest(lacksRequest && root is not null ? past.Changed(root, RemovesRequest) : null,
                        past.Changes(name, change => Fields.Has(change, "metrics", "scaleTargetRef")).FirstOrDefault(
                            one => lacksRequest || IsShortlyBefore(one, failed.LastTransitionTime))),
                });
            }
        }
    }

    private static bool RemovesRequest(FieldChange change) => change.After is null && Fields.Has(change, "resources");

    private static bool IsShortlyBefore(Suspect change, Time? failed) =>
        failed - Time.From(change.Entry.Time) is { Ticks: >= 0 } gap && gap <= DiagnosisLimits.Grace;
}
