using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Timeline;

/// <summary>Tells what the return of a deleted object cannot take back.</summary>
public static class Finalizers
{
    private const int NamesShown = 3;

    /// <summary>These only delay a deletion, or delete objects that an undo restores too.</summary>
    private static readonly string[] Harmless =
    [
        Deletion.OrphanFinalizer, Deletion.ForegroundFinalizer, Deletion.CustomResourceFinalizer, Deletion.ClaimFinalizer,
        Deletion.VolumeFinalizer, Deletion.AttributesFinalizer, "batch.kubernetes.io/job-tracking",
    ];

    /// <summary>Names the finalizers of other programs that a deleted object had. Returns null if it had none.</summary>
    public static string? DescribeWork(JsonObject deleted)
    {
        string[] names = [.. (deleted["metadata"]?["finalizers"] as JsonArray ?? []).Select(name => $"{name}").Except(Harmless)];
        if (names.Length == 0) return null;
        string told = $"what the finalizer {string.Join(", ", names.Take(NamesShown))} did at the deletion is not undone";
        string[] marks = [.. ListAnnotationsOfOperator(deleted, names).Take(NamesShown)];
        return marks.Length == 0
            ? $"{told}; check that its operator makes it again"
            : $"{told}. If its operator ignores the object, remove the operator's annotation {string.Join(", ", marks)}";
    }

    /// <summary>An operator may note in an annotation that it has handled the object, as those built on kopf do.</summary>
    private static IEnumerable<string> ListAnnotationsOfOperator(JsonObject value, string[] finalizers) =>
        from owner in (value["metadata"]?["managedFields"] as JsonArray ?? []).OfType<JsonObject>()
        let fields = owner["fieldsV1"] as JsonObject
        let metadata = fields?["f:metadata"] as JsonObject
        where metadata?["f:finalizers"] is JsonObject own && finalizers.Any(name => own.ContainsKey($"v:\"{name}\""))
        where !fields!.ContainsKey("f:spec")
        from annotation in metadata!["f:annotations"] as JsonObject ?? []
        where annotation.Key.StartsWith("f:", StringComparison.Ordinal)
        select annotation.Key[2..];
}
