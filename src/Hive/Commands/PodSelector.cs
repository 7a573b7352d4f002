using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Commands;

/// <summary>Reads the selector with which a workload or a Service chooses its pods.</summary>
internal static class PodSelector
{
    /// <summary>Converts a selector to the value of the parameter <c>labelSelector</c>.</summary>
    /// <param name="selector">A label selector, or a plain map of labels as in a Service.</param>
    /// <returns>Null if the selector is missing, empty or invalid.</returns>
    public static string? ToQuery(JsonNode? selector)
    {
        if (selector is not JsonObject written) return null;
        bool isPlain = !written.ContainsKey("matchLabels") && !written.ContainsKey("matchExpressions");
        JsonObject whole = isPlain ? new JsonObject { ["matchLabels"] = written.DeepClone() } : written;

        LabelSelector? parsed = HiveJson.Read<LabelSelector>(HiveJson.WriteNode(whole)).Value;
        if (parsed is null || !LabelQuery.TryCompile(parsed, out LabelQuery? query)) return null;
        string text = query.ToString();
        return text.Length > 0 ? text : null;
    }
}
