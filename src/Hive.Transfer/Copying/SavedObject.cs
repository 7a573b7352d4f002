using System.Text.Json.Nodes;

namespace Hive.Transfer.Copying;

/// <summary>An object as an API server returned it, with its <c>apiVersion</c> and <c>kind</c>.</summary>
internal sealed class SavedObject(JsonObject json)
{
    /// <summary>The name of the network policy that isolates the copy of a namespace.</summary>
    public const string IsolationName = "hive-isolation";

    public JsonObject Json { get; } = json;

    public string ApiVersion { get; } = $"{json["apiVersion"]}";

    public string Kind { get; } = $"{json["kind"]}";

    /// <summary>The kind with its group, such as <c>Deployment.apps</c> or <c>Pod</c>. A custom kind may be called Service, too.</summary>
    public string Type { get; } = TypeOf(json);

    public string Name { get; } = $"{json["metadata"]?["name"]}";

    public string Namespace { get; } = $"{json["metadata"]?["namespace"]}";

    public string Uid { get; } = $"{json["metadata"]?["uid"]}";

    public string Group => Type.Length == Kind.Length ? "" : Type[(Kind.Length + 1)..];

    public (string Type, string Namespace, string Name) Key => (Type, Namespace, Name);

    public JsonObject Metadata => Json["metadata"] as JsonObject ?? [];

    public JsonObject Spec => Json["spec"] as JsonObject ?? [];

    public IEnumerable<JsonObject> Owners => Metadata.Items("ownerReferences");

    public JsonObject? Controller => Owners.FirstOrDefault(owner => $"{owner["controller"]}" == "true");

    public bool IsWorkload => Type is "Pod" or "ReplicationController" or "Deployment.apps" or "ReplicaSet.apps" or "StatefulSet.apps"
        or "DaemonSet.apps" or "Job.batch" or "CronJob.batch";

    /// <summary>True for a version of a workload's template that its controller has stored.</summary>
    public bool IsRevision => Type is "ReplicaSet.apps" or "ControllerRevision.apps"
        && Controller is { } owner && TypeOf(owner) is "Deployment.apps" or "StatefulSet.apps" or "DaemonSet.apps";

    public bool IsTokenSecret => Type == "Secret" && $"{Json["type"]}" == "kubernetes.io/service-account-token";

    public bool IsJoinToken => Type == "Secret" && $"{Json["type"]}" == "bootstrap.kubernetes.io/token";

    public bool IsClaim => Type == "PersistentVolumeClaim";

    public bool IsCustom => !Objects.KindCatalog.BuiltIn.TryFindKind(ApiVersion, Kind, out _);

    /// <summary>A controller would create such an object again, but not with the same password or data.</summary>
    public bool HoldsData => IsClaim || Type == "Secret";

    public bool IsNetworkPolicy => Type == "NetworkPolicy.networking.k8s.io";

    public bool IsIsolation => IsNetworkPolicy && Name == IsolationName;

    /// <summary>No workload of its namespace is created without it.</summary>
    public bool IsPrerequisite => HoldsData || IsIsolation;

    public bool MayManageClaims => Type == "StatefulSet.apps" || IsCustom;

    public bool IsLeaving => Metadata["deletionTimestamp"] is not null;

    /// <summary>The volume that a claim names. Otherwise empty.</summary>
    public string VolumeName => IsClaim ? $"{Spec["volumeName"]}" : "";

    /// <summary><c>deployment.apps/web</c>, as commands take it.</summary>
    public string Title => $"{Type.ToLowerInvariant()}/{Name}";

    /// <summary>Null if this is no workload.</summary>
    public JsonObject? PodSpec => !IsWorkload ? null
        : (Type == "Pod" ? Json : Type == "CronJob.batch" ? Spec["jobTemplate"]?["spec"]?["template"] : Spec["template"])?["spec"]
            as JsonObject;

    /// <param name="value">An object, or a reference to one.</param>
    public static string TypeOf(JsonObject value) =>
        $"{value["apiVersion"]}".Split('/') is [var group, _] ? $"{value["kind"]}.{group}" : $"{value["kind"]}";

    public string? Label(string name) => Metadata["labels"]?[name]?.ToString();

    public string? Annotation(string name) => Metadata["annotations"]?[name]?.ToString();

    /// <summary>False for an object of another namespace, whatever its owner references say.</summary>
    public bool CanOwn(SavedObject other) => Namespace.Length == 0 || Namespace == other.Namespace;

    public SavedObject Clone() => new((JsonObject)Json.DeepClone());

    public override string ToString() => $"{Kind} {Namespace}{(Namespace.Length > 0 ? "/" : "")}{Name}";
}

/// <summary>Reads and changes optional parts of objects.</summary>
internal static class JsonParts
{
    /// <summary>The objects in a list. None if there is no such list.</summary>
    public static IEnumerable<JsonObject> Items(this JsonNode? parent, string name) =>
        ((parent as JsonObject)?[name] as JsonArray ?? []).OfType<JsonObject>();

    /// <summary>The object in a field. It is created if it is missing.</summary>
    public static JsonObject Part(this JsonObject parent, string name) => (JsonObject)(parent[name] ??= new JsonObject());

    public static void Drop(this JsonNode? parent, params ReadOnlySpan<string> names)
    {
        foreach (string name in names) (parent as JsonObject)?.Remove(name);
    }
}
