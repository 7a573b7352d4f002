using Hive.Commands.Applying;
using Hive.Transfer.Copying;

namespace Hive.Tests.Moving;

/// <summary>Objects of an old cluster, written as YAML with one object on each line.</summary>
internal static class Saved
{
    /// <summary>The selector and template of a workload.</summary>
    public const string Pods =
        "selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}";

    public const string JobPods = "template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}";

    public const string Finished = "status: {succeeded: 1, startTime: '2024-01-01T00:00:00Z', completionTime: '2024-01-01T00:01:00Z', "
        + "conditions: [{type: Complete, status: 'True', lastTransitionTime: '2024-01-01T00:01:00Z'}]}";

    /// <summary>
    /// Each line is <c>APIVERSION KIND [NAMESPACE/]NAME [| METADATA [| FIELDS]]</c>. An indented line continues the one before. The UID
    /// is the name.
    /// </summary>
    public static SavedObject[] Read(string lines) => [.. lines.Replace("\n ", " ", StringComparison.Ordinal).Split('\n').Select(line =>
    {
        string[] parts = [.. line.Split('|', StringSplitOptions.TrimEntries), "", ""];
        string[] words = parts[0].Split(' '), name = words[2].Split('/');
        string space = name.Length > 1 ? $"namespace: {name[0]}, " : "";
        string metadata = $"name: '{name[^1]}', uid: '{name[^1]}', {space}{parts[1]}";
        string yaml = $"{{apiVersion: {words[0]}, kind: {words[1]}, metadata: {{{metadata}}}, {parts[2]}}}";
        return new SavedObject(Manifests.Read(yaml, line).Single().Document);
    })];

    public static string OwnedBy(string apiVersion, string kind, string name) =>
        $"ownerReferences: [{{apiVersion: {apiVersion}, kind: {kind}, name: {name}, uid: {name}, controller: true}}]";
}
