using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Hive.EndToEnd.Kubelet;

/// <summary>Describes what a watcher sees of a pod, without times, ids and addresses.</summary>
internal static partial class PodLines
{
    private static readonly string[] OnlyPresent =
        ["startTime", "startedAt", "finishedAt", "containerID", "imageID", "podIP", "podIPs", "hostIP", "hostIPs"];

    private static readonly string[] Skipped = ["lastProbeTime", "lastTransitionTime", "type", "name"];

    public static IEnumerable<string> OfStatus(JsonObject status)
    {
        foreach ((string field, JsonNode? value) in Fields(status))
        {
            if (value is not JsonArray items || OnlyPresent.Contains(field))
            {
                yield return $"{field}: {Show(field, value)}";
                continue;
            }
            if (field != "conditions") yield return $"{field}: {string.Join(' ', items.Select(item => item!["name"]))}";
            foreach (string line in items.Select(OfItem).Order(StringComparer.Ordinal)) yield return line;
        }
    }

    public static string OfEvent(JsonObject news) =>
        $"event {news["type"]} {news["reason"]} {news["involvedObject"]!["fieldPath"]}: {news["message"]}";

    /// <summary>Replaces what differs between two runs of the same pod.</summary>
    public static string Mask(string line, JsonObject pod)
    {
        line = line.Replace($"{pod["metadata"]!["uid"]}", "UID", StringComparison.Ordinal);
        line = line.Replace($"{pod["spec"]!["nodeName"]}", "NODE", StringComparison.Ordinal);
        line = TestFolder().Replace(line, "FOLDER");
        line = PodAddress().Replace(line, "POD_IP");
        return line.Replace("\n", "\\n", StringComparison.Ordinal).Replace('\t', ' ').TrimEnd();
    }

    private static string OfItem(JsonNode? item) => $"{item!["type"] ?? item["name"]}: {Show("", item)[1..^1]}";

    private static string Show(string field, JsonNode? value) => value switch
    {
        _ when OnlyPresent.Contains(field) => "*",
        JsonObject parts => $"{{{string.Join(' ', Fields(parts).Select(part => $"{part.Key}={Show(part.Key, part.Value)}"))}}}",
        JsonArray items => $"[{string.Join(' ', items.Select(item => Show("", item)))}]",
        _ => $"{value}",
    };

    private static IEnumerable<KeyValuePair<string, JsonNode?>> Fields(JsonObject parts) => parts
        .Where(part => !Skipped.Contains(part.Key) && !IsEmpty(part.Value))
        .OrderBy(part => part.Key, StringComparer.Ordinal);

    private static bool IsEmpty(JsonNode? value) => value is null or JsonObject { Count: 0 } || (value is JsonValue && $"{value}" == "");

    [GeneratedRegex(@"\b(198\.19|10\.42)\.\d+\.\d+\b")]
    private static partial Regex PodAddress();

    [GeneratedRegex(@"/tmp/hive-test-\w+")]
    private static partial Regex TestFolder();
}
