using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Hive.Api.Http;

namespace Hive.Api.Auditing;

/// <summary>
/// Reads the policy's document. Unknown fields and values are errors, because with a misspelt rule
/// too little or too much would be recorded.
/// </summary>
internal sealed class AuditPolicyReader
{
    /// <summary>The first error. Null if there is none.</summary>
    public string? Problem { get; private set; }

    public AuditPolicy Read(JsonObject document)
    {
        Check(document, "policy", "apiVersion", "kind", "metadata", "rules", "omitStages", "omitManagedFields");
        if (Text(document["apiVersion"]) != "audit.k8s.io/v1" || Text(document["kind"]) != "Policy")
        {
            Fail("apiVersion must be audit.k8s.io/v1 and kind must be Policy");
        }
        JsonArray rules = document["rules"] as JsonArray ?? [];
        if (rules.Count == 0) Fail("rules is empty, so nothing would be recorded");
        return new AuditPolicy
        {
            Stages = StagesWithout(document["omitStages"], "omitStages"),
            OmitManagedFields = Flag(document["omitManagedFields"], "omitManagedFields") ?? false,
            Rules = [.. rules.Select((rule, place) => ReadRule(rule, $"rules[{place}]"))],
        };
    }

    private AuditRule ReadRule(JsonNode? node, string at)
    {
        if (node is not JsonObject rule)
        {
            Fail($"{at} is not a rule");
            return new AuditRule { Level = AuditLevel.None };
        }
        Check(rule, at, "level", "users", "userGroups", "verbs", "resources", "namespaces", "nonResourceURLs",
            "omitStages", "omitManagedFields");
        if (!TryName(Text(rule["level"]), out AuditLevel level)) Fail($"{at}.level must be None, Metadata, Request or RequestResponse");
        if (rule["nonResourceURLs"] is JsonArray { Count: > 0 }
            && (rule["resources"] is JsonArray { Count: > 0 } || rule["namespaces"] is JsonArray { Count: > 0 }))
        {
            Fail($"{at} cannot contain nonResourceURLs together with resources or namespaces");
        }
        return new AuditRule
        {
            Level = level,
            Users = Texts(rule["users"], $"{at}.users"),
            UserGroups = Texts(rule["userGroups"], $"{at}.userGroups"),
            Verbs = Texts(rule["verbs"], $"{at}.verbs"),
            Resources = [.. Array(rule["resources"], $"{at}.resources")
                .Select((group, place) => ReadResources(group, $"{at}.resources[{place}]"))],
            Namespaces = Texts(rule["namespaces"], $"{at}.namespaces"),
            NonResourceUrls = Texts(rule["nonResourceURLs"], $"{at}.nonResourceURLs"),
            Stages = StagesWithout(rule["omitStages"], $"{at}.omitStages"),
            OmitManagedFields = Flag(rule["omitManagedFields"], $"{at}.omitManagedFields"),
        };
    }

    private AuditedResources ReadResources(JsonNode? node, string at)
    {
        if (node is not JsonObject group)
        {
            Fail($"{at} must have a group and resources");
            return default;
        }
        Check(group, at, "group", "resources", "resourceNames");
        var names = Texts(group["resourceNames"], $"{at}.resourceNames");
        var resources = Texts(group["resources"], $"{at}.resources");
        if (!names.IsEmpty && resources.IsEmpty) Fail($"{at}.resourceNames needs resources in the same rule");
        return new AuditedResources(Text(group["group"]), resources, names);
    }

    private AuditStages StagesWithout(JsonNode? omitted, string at)
    {
        var stages = AuditStages.All;
        foreach (string name in Texts(omitted, at))
        {
            if (TryName(name, out AuditStages stage) && stage is not (AuditStages.None or AuditStages.All)) stages &= ~stage;
            else Fail($"{at}: there is no stage \"{name}\"; the stages are RequestReceived, ResponseStarted, ResponseComplete and Panic");
        }
        return stages;
    }

    private ImmutableArray<string> Texts(JsonNode? node, string at)
    {
        JsonArray values = Array(node, at);
        if (values.Any(value => value is not JsonValue text || !text.TryGetValue(out string? _))) Fail($"{at} must be a list of strings");
        return [.. values.Select(Text)];
    }

    private JsonArray Array(JsonNode? node, string at)
    {
        if (node is not (null or JsonArray)) Fail($"{at} must be a list");
        return node as JsonArray ?? [];
    }

    private bool? Flag(JsonNode? node, string at)
    {
        if (node is null) return null;
        if (node is JsonValue value && value.TryGetValue(out bool flag)) return flag;
        Fail($"{at} must be true or false");
        return null;
    }

    private void Check(JsonObject given, string at, params ReadOnlySpan<string> known)
    {
        foreach (string name in given.Select(field => field.Key))
        {
            if (!known.Contains(name)) Fail($"{at} has no field \"{name}\"");
        }
    }

    private void Fail(string problem) => Problem ??= problem;

    private static string Text(JsonNode? node) => node is JsonValue value && value.TryGetValue(out string? text) ? text : "";

    private static bool TryName<T>(string name, out T value)
        where T : struct, Enum => Enum.TryParse(name, out value) && Enum.GetName(value) == name;
}
