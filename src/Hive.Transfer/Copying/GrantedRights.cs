using System.Text.Json.Nodes;

namespace Hive.Transfer.Copying;

/// <summary>Describes the rights that a saved object gives. An administrator may have removed them on purpose. Pure.</summary>
internal static class GrantedRights
{
    /// <summary>Returns null if the saved object gives no more than the present one.</summary>
    public static string? Of(SavedObject saved, SavedObject? present)
    {
        if (saved.IsJoinToken) return "lets machines join the cluster";
        if (IsConfined(present) && !IsConfined(saved)) return "ends the confinement, so its editors amount to root on the nodes";
        if (saved.Group != CopyOrder.Rbac) return null;
        string[] added = [.. PartsOf(saved).Except(present is null ? [] : PartsOf(present))];
        if (added.Length == 0) return null;
        return saved.Json["roleRef"] is { } role
            ? $"gives the {role["kind"]} {role["name"]} to {string.Join(", ", added)}"
            : $"allows {string.Join("; ", added)}";
    }

    private static bool IsConfined(SavedObject? item) => item is { Type: "Namespace" } && item.Label(Objects.Confinement.Key) == "true";

    private static IEnumerable<string> PartsOf(SavedObject item) =>
    [
        .. item.Json.Items("subjects").Select(Subject),
        .. item.Json.Items("rules").Select(Rule),
        .. item.Json["aggregationRule"].Items("clusterRoleSelectors").Select(selector => $"what the roles {selector.ToJsonString()} allow"),
        .. (item.Metadata["labels"] as JsonObject ?? []).Where(label => label.Key.Contains("aggregate-to-", StringComparison.Ordinal))
            .Select(label => $"its rules also by {label.Key}={label.Value}"),
    ];

    private static string Subject(JsonObject subject) =>
        $"{subject["kind"]} {(subject["namespace"] is { } space ? $"{space}/" : "")}{subject["name"]}";

    private static string Rule(JsonObject rule)
    {
        string Words(string field, string before = "") =>
            string.Join(',', rule[field] as JsonArray ?? []) is { Length: > 0 } words ? before + words : "";
        return Words("verbs") + Words("resources", " on ") + Words("nonResourceURLs", " on ") + Words("apiGroups", " of ")
            + Words("resourceNames", " named ");
    }
}
