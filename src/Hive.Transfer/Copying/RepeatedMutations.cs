using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;

namespace Hive.Transfer.Copying;

/// <summary>
/// A saved pod already has the changes of mutating policies and webhooks, and its copy passes them again.
/// One that appends to a list then appends twice, which the user must learn.
/// </summary>
internal static class RepeatedMutations
{
    private const string Advice = "`hive get mutatingadmissionpolicies` and `hive get mutatingwebhookconfigurations` list them";

    /// <summary>Returns a note if the created pod runs something else than the sent one. Otherwise returns null.</summary>
    public static string? FindChange(SavedObject sent, JsonObject created)
    {
        if (sent.Type != "Pod") return null;
        string[] changed = [.. ContainersOf(created).Except(ContainersOf(sent.Json)).Select(container => container.Name)];
        if (changed.Length == 0) return null;
        return $"was changed by a mutating policy or webhook, in container {string.Join(", ", changed)}; {Advice}";
    }

    /// <summary>A saved pod was valid, so a duplicate in it most likely comes from admission. Returns null for other answers.</summary>
    public static string? ExplainRefusal(SavedObject sent, ApiAnswer answer)
    {
        bool hasDuplicate = answer.Code == 422 && answer.Message.Contains("Duplicate value", StringComparison.Ordinal);
        if (sent.Type != "Pod" || !hasDuplicate) return null;
        return $"{answer.Message}. A mutating policy or webhook may have added that a second time; {Advice}";
    }

    private static IEnumerable<(string Name, string Program)> ContainersOf(JsonObject pod)
    {
        JsonObject spec = pod["spec"] as JsonObject ?? [];
        foreach (JsonObject container in spec.Items("initContainers").Concat(spec.Items("containers")))
        {
            string variables = string.Join(' ', container.Items("env").Select(variable => variable["name"]));
            yield return ($"{container["name"]}", $"{container["image"]} {container["command"]} {container["args"]} {variables}");
        }
    }
}
