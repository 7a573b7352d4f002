using System.Globalization;
using System.Text.Json.Nodes;

namespace Hive.Transfer.Copying;

/// <summary>
/// Quotas and policies are created last, so that they refuse nothing that existed. A workload that lacked
/// pods must wait for them, or it would get the pods that they had refused. Pure.
/// </summary>
internal static class GuardedWorkloads
{
    public const string Warning = "lacked pods, so it comes after the quotas and policies; check that they admit its pods";

    public static IEnumerable<CopyStep> Mark(IReadOnlyList<CopyStep> steps)
    {
        HashSet<string> guarded = [.. steps.Where(step => step.Changes && IsGuard(step.Saved)).Select(step => step.Object.Namespace)];
        bool Waits(CopyStep step) =>
            step.Action == CopyAction.Create && guarded.Overlaps(["", step.Object.Namespace]) && LacksPods(step.Object);
        return steps.Select(step => Waits(step) ? step with { IsGuarded = true } : step);
    }

    private static bool IsGuard(SavedObject? item) => item is { Type: "ResourceQuota" } or { Group: CopyOrder.Admission };

    /// <summary>True if the workload's controller had not made all pods of its present template. Users cannot write a status.</summary>
    private static bool LacksPods(SavedObject item)
    {
        if (!item.IsWorkload || item.Json["status"] is not JsonObject { Count: > 0 } status) return false;
        static long Count(JsonNode? number) => long.TryParse($"{number}", CultureInfo.InvariantCulture, out long count) ? count : 0;
        long wanted = Count(item.Spec["replicas"]);
        return item.Kind switch
        {
            "Deployment" or "StatefulSet" => Count(status["updatedReplicas"]) < wanted,
            "DaemonSet" => Count(status["updatedNumberScheduled"]) < Count(status["desiredNumberScheduled"]),
            "ReplicaSet" when item.IsRevision => Count(status["replicas"]) < wanted,
            // Their templates can change without a trace in the status.
            "ReplicaSet" or "ReplicationController" => Count(status["replicas"]) < wanted || Count(item.Metadata["generation"]) > 1,
            "Job" when CopyForms.IsFinishedJob(item) || $"{item.Spec["suspend"]}" == "true" => false,
            "Job" => Count(status["active"]) + Count(status["succeeded"])
                < Math.Min(Count(item.Spec["parallelism"]), Count(item.Spec["completions"] ?? item.Spec["parallelism"])),
            _ => false,
        };
    }
}
