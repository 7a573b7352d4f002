using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Transfer.Copying;

/// <summary>The steps of a copy, in their order. The objects of one step are created at the same time.</summary>
internal enum CopyStage
{
    Definitions,

    /// <summary>Newer quotas and limits, and the addresses of later Services, would be in the way of the saved objects.</summary>
    Obstacles,

    /// <summary>Accounts, roles, classes, volumes, ConfigMaps and Secrets.</summary>
    Basics,

    /// <summary>Objects whose admission reads the basics.</summary>
    Dependents,

    /// <summary>They have their status before an operator starts, and their Secrets before it could make new ones.</summary>
    CustomResources,

    /// <summary>Limit ranges, webhooks and mutating policies, which must see the new pods.</summary>
    PodRules,

    /// <summary>A workload adopts its revisions. Without them it would make a new one.</summary>
    Revisions,

    /// <summary>An operator would make its workloads again if it started before them.</summary>
    OwnedWorkloads,

    Workloads,

    /// <summary>Quotas and policies might refuse objects that are older than they are. An API needs its running server.</summary>
    Guards,

    /// <summary>A guard may have refused the pods that these lacked. Before the guards, those pods would start.</summary>
    GuardedRevisions,
    GuardedWorkloads,

    /// <summary>A later object goes only after the saved ones are back.</summary>
    Deletions,
}

/// <summary>A Service that must answer before an object can work.</summary>
internal readonly record struct NeededService(string Namespace, string Name)
{
    public override string ToString() => $"{Namespace}/{Name}";
}

/// <summary>Decides when an object is created. Pure.</summary>
internal static class CopyOrder
{
    public const string Definition = "CustomResourceDefinition.apiextensions.k8s.io", ApiService = "APIService.apiregistration.k8s.io";

    public const string Rbac = "rbac.authorization.k8s.io";

    public const string Admission = "admissionregistration.k8s.io";

    public static CopyStage StageOf(CopyStep step) => (step.Action, step.Object.Type) switch
    {
        (CopyAction.Replace, "ResourceQuota") when IsStricter(step.Object, step.Present!) => CopyStage.Guards,
        (CopyAction.Delete or CopyAction.Replace, "ResourceQuota" or "LimitRange") or (CopyAction.Delete, "Service") => CopyStage.Obstacles,
        (CopyAction.Delete, _) => CopyStage.Deletions,
        (CopyAction.Create, _) when step.IsGuarded => step.Object.IsRevision ? CopyStage.GuardedRevisions : CopyStage.GuardedWorkloads,
        _ => StageOf(step.Object),
    };

    public static CopyStage StageOf(SavedObject item) => item switch
    {
        { Type: "Namespace" or Definition } => CopyStage.Definitions,
        { IsRevision: true } => CopyStage.Revisions,
        { IsWorkload: true } => item.Owners.Any() ? CopyStage.OwnedWorkloads : CopyStage.Workloads,
        { IsTokenSecret: true } or { Type: "PersistentVolumeClaim" or "Ingress.networking.k8s.io" } => CopyStage.Dependents,
        { Group: Rbac, Kind: "RoleBinding" or "ClusterRoleBinding" } => CopyStage.Dependents,
        _ when item.Type == "LimitRange" || IsWebhook(item) => CopyStage.PodRules,
        { Group: Admission, Kind: "MutatingAdmissionPolicyBinding" } => CopyStage.PodRules,
        { Group: Admission, Kind: "MutatingAdmissionPolicy" } when MutatesPods(item) => CopyStage.PodRules,
        { Type: "ResourceQuota" or ApiService } or { Group: Admission } => CopyStage.Guards,
        _ => item.IsCustom ? CopyStage.CustomResources : CopyStage.Basics,
    };

    /// <summary>The <see cref="SavedObject.Type"/> of the objects of a definition.</summary>
    public static string DefinedType(SavedObject definition) => $"{definition.Spec["names"]?["kind"]}.{definition.Spec["group"]}";

    public static bool IsWebhook(SavedObject item) =>
        item is { Group: Admission, Kind: "MutatingWebhookConfiguration" or "ValidatingWebhookConfiguration" };

    /// <summary>The webhooks that refuse all requests while their Service has no pods.</summary>
    public static IEnumerable<JsonObject> BlockingWebhooks(SavedObject item) =>
        Webhooks(item).Where(hook => $"{hook["failurePolicy"]}" != "Ignore" && hook["clientConfig"]?["service"] is not null);

    /// <summary>The Services that must answer before the object gets its final form.</summary>
    public static IEnumerable<NeededService> Needs(SavedObject item) =>
        item.Type == ApiService ? Services([item.Spec]) : Services(BlockingWebhooks(item).Select(hook => hook["clientConfig"]));

    /// <summary>The Services of webhooks that change pods. Their namespaces start first, so that other pods get those changes.</summary>
    public static IEnumerable<NeededService> PodMutators(SavedObject item) => Services(Webhooks(item)
        .Where(hook => item.Kind == "MutatingWebhookConfiguration" && hook.Items("rules").Any(NamesPods))
        .Select(hook => hook["clientConfig"]));

    /// <summary>True if the rule of a webhook covers claims, volumes or their status.</summary>
    public static bool NamesVolumes(JsonObject rule) => Names(rule, "apiGroups", "", "*")
        && (rule["resources"] as JsonArray ?? [])
            .Any(name => $"{name}".Split('/')[0] is "*" or "persistentvolumeclaims" or "persistentvolumes");

    /// <summary>Pods are made anew and need the policy. Other objects are copied with its changes.</summary>
    private static bool MutatesPods(SavedObject policy) =>
        policy.Spec["matchConstraints"] is JsonObject match && match.Items("resourceRules").Any(NamesPods);

    private static bool NamesPods(JsonObject rule) => Names(rule, "apiGroups", "", "*") && Names(rule, "resources", "pods", "*", "*/*");

    private static bool IsStricter(SavedObject quota, SavedObject present)
    {
        static Quantity? Amount(JsonNode? text) => Quantity.TryParse($"{text}", out Quantity amount) ? amount : null;
        return (quota.Spec["hard"] as JsonObject ?? [])
            .Any(limit => Amount(present.Spec["hard"]?[limit.Key]) is not { } now || Amount(limit.Value) < now);
    }

    private static IEnumerable<JsonObject> Webhooks(SavedObject item) => IsWebhook(item) ? item.Json.Items("webhooks") : [];

    private static bool Names(JsonObject rule, string field, params string[] wanted) =>
        (rule[field] as JsonArray ?? []).Any(name => wanted.Contains($"{name}"));

    private static IEnumerable<NeededService> Services(IEnumerable<JsonNode?> parents) => parents.Select(parent => parent?["service"])
        .OfType<JsonObject>().Select(service => new NeededService($"{service["namespace"]}", $"{service["name"]}")).Distinct();
}
