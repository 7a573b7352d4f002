using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Timeline;

/// <summary>
/// Separates the fields that users set from those that the cluster fills in. Only the first kind is
/// compared between versions and restored.
/// </summary>
public static class ObjectContent
{
    /// <summary>Metadata fields that users set.</summary>
    private static readonly string[] OwnMetadata = ["name", "namespace", "labels", "annotations"];

    /// <summary>Annotations that controllers write.</summary>
    private static readonly string[] AssignedAnnotations = ["deployment.kubernetes.io/", "pv.kubernetes.io/", "volume.kubernetes.io/",
        "volume.beta.kubernetes.io/", "deprecated.daemonset.template.generation"];

    /// <summary>Annotations that describe the files of a volume. The files do not go back, so these do not either.</summary>
    private static readonly string[] MarksOfData =
    [
        LocalStorage.AwaitingData, LocalStorage.UsedAnnotation, StandbyStorage.Annotation,
        VolumeMove.To, VolumeMove.Verified, VolumeMove.From, VolumeMove.StoppedPods,
    ];

    /// <summary>Finalizers that a deletion adds.</summary>
    private static readonly string[] DeletionFinalizers = ["foregroundDeletion", "orphan"];

    private static readonly string[] JobLabels = ["controller-uid", "job-name", "batch.kubernetes.io/controller-uid",
        "batch.kubernetes.io/job-name"];

    /// <summary>Returns the object without fields that the cluster fills in.</summary>
    public static JsonObject Of(JsonObject value)
    {
        JsonObject content = Body(value);
        content["metadata"] = new JsonObject(OwnMetadata.Select(name => KeyValuePair.Create(name, value["metadata"]?[name]?.DeepClone()))
            .Where(field => field.Value is not null));
        if (content["metadata"]!["annotations"] is JsonObject all)
        {
            var own = new JsonObject();
            Copy(all, assigned: false, own);
            content["metadata"]!["annotations"] = own;
        }
        if (content["metadata"]!["annotations"] is JsonObject { Count: 0 }) ((JsonObject)content["metadata"]!).Remove("annotations");
        foreach (string field in AssignedSpec(value)) (content["spec"] as JsonObject)?.Remove(field);
        return content;
    }

    /// <summary>Returns the object to create in order to restore a deleted one.</summary>
    public static JsonObject ToCreate(JsonObject then)
    {
        JsonObject made = Of(then);
        JsonArray finalizers = [.. (then["metadata"]?["finalizers"] as JsonArray ?? []).Where(
            one => !DeletionFinalizers.Contains((string?)one)).Select(one => one?.DeepClone())];
        if (finalizers.Count > 0) made["metadata"]!["finalizers"] = finalizers;
        // A Service keeps its address, because clients may know it. Other assigned fields get new values.
        if (IsKind(then, "Service") && then["spec"] is JsonObject spec) made["spec"] = spec.DeepClone();
        if (IsKind(then, "Job") && (bool?)then["spec"]?["manualSelector"] != true) RemoveJobLabels(made);
        return made;
    }

    /// <summary>
    /// Returns the current object with its old content. It keeps its UID and resourceVersion, so
    /// that a conflict is noticed.
    /// </summary>
    public static JsonObject ToReplace(JsonObject then, JsonObject now)
    {
        JsonObject made = Body(then);
        foreach (string field in AssignedSpec(now))
        {
            if (made["spec"] is not JsonObject spec) break;
            spec.Remove(field);
            if (now["spec"]?[field] is { } assigned) spec[field] = assigned.DeepClone();
        }
        var metadata = (JsonObject)now["metadata"]!.DeepClone();
        metadata.Remove("labels");
        if (then["metadata"]?["labels"] is { } labels) metadata["labels"] = labels.DeepClone();
        var annotations = new JsonObject();
        Copy(then["metadata"]?["annotations"] as JsonObject, assigned: false, annotations);
        Copy(now["metadata"]?["annotations"] as JsonObject, assigned: true, annotations);
        foreach (string mark in MarksOfData)
        {
            annotations.Remove(mark);
            if (now["metadata"]?["annotations"]?[mark] is { } value) annotations[mark] = value.DeepClone();
        }
        metadata.Remove("annotations");
        if (annotations.Count > 0) metadata["annotations"] = annotations;
        made["metadata"] = metadata;
        return made;
    }

    /// <summary>True for a finished Job or pod. Creating it again would repeat its work.</summary>
    public static bool IsDone(JsonObject value) =>
        (IsKind(value, "Job") && (value["status"]?["conditions"] as JsonArray ?? []).Any(
            condition => (string?)condition?["type"] is "Complete" or "Failed" && (string?)condition["status"] == "True"))
        || (IsKind(value, "Pod") && PodStatuses.IsFinal((string?)value["status"]?["phase"]));

    /// <summary>Both contents for display. For a Secret, shows only which values differ.</summary>
    public static (JsonObject Before, JsonObject After) Shown(JsonObject before, JsonObject after)
    {
        // A custom kind of this name is likely to hold secrets, too.
        if ((string?)before["kind"] != "Secret") return (before, after);
        (before, after) = ((JsonObject)before.DeepClone(), (JsonObject)after.DeepClone());
        foreach (string field in new[] { "data", "stringData" })
        {
            var (left, right) = (before[field] as JsonObject, after[field] as JsonObject);
            foreach (string key in (left ?? []).Select(pair => pair.Key).Union((right ?? []).Select(pair => pair.Key)).ToArray())
            {
                bool same = JsonNode.DeepEquals(left?[key], right?[key]);
                if (left?.ContainsKey(key) == true) left[key] = same ? "***" : "*** (before)";
                if (right?.ContainsKey(key) == true) right[key] = same ? "***" : "*** (after)";
            }
        }
        // The annotation of kubectl apply contains the values, too.
        foreach (JsonObject side in new[] { before, after })
        {
            (side["metadata"]?["annotations"] as JsonObject)?.Remove(Objects.LastApplied.Annotation);
        }
        return (before, after);
    }

    /// <summary>All fields except metadata and status.</summary>
    private static JsonObject Body(JsonObject value) =>
        new(value.Where(field => field.Key is not ("metadata" or "status"))
            .Select(field => KeyValuePair.Create(field.Key, field.Value?.DeepClone())));

    /// <summary>Fields of the spec that the cluster assigns for this kind.</summary>
    private static string[] AssignedSpec(JsonObject value) => BuiltInKind(value) switch
    {
        "Pod" => ["nodeName"],
        "PersistentVolumeClaim" => ["volumeName"],
        "Service" when (string?)value["spec"]?["clusterIP"] != "None" => ["clusterIP", "clusterIPs"],
        "Job" when (bool?)value["spec"]?["manualSelector"] != true => ["selector"],
        _ => [],
    };

    private static void RemoveJobLabels(JsonObject job)
    {
        foreach (JsonNode? metadata in new[] { job["metadata"], job["spec"]?["template"]?["metadata"] })
        {
            foreach (string label in JobLabels) (metadata?["labels"] as JsonObject)?.Remove(label);
        }
    }

    private static void Copy(JsonObject? annotations, bool assigned, JsonObject into)
    {
        foreach ((string key, JsonNode? value) in annotations ?? [])
        {
            if (IsAssigned(key) == assigned) into[key] = value?.DeepClone();
        }
    }

    private static bool IsAssigned(string annotation) =>
        AssignedAnnotations.Any(prefix => annotation.StartsWith(prefix, StringComparison.Ordinal));

    private static bool IsKind(JsonObject value, string kind) => BuiltInKind(value) == kind;

    /// <summary>Null outside the core group and <c>batch</c>, because a custom kind may have the name of a built-in one.</summary>
    private static string? BuiltInKind(JsonObject value) =>
        (string?)value["apiVersion"] is null or "v1" or "batch/v1" ? (string?)value["kind"] : null;
}
