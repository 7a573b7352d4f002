using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>Recognises the objects of Helm releases.</summary>
public static class HelmRelease
{
    /// <summary>The name of the release, if the object is Helm's record of one of its revisions.</summary>
    public static string? Recorded(JsonObject value) => (string?)value["kind"] is "Secret" or "ConfigMap"
        && $"{value["metadata"]?["name"]}".StartsWith("sh.helm.release.", StringComparison.Ordinal)
        && value["metadata"]?["labels"] is JsonObject labels && (string?)labels["owner"] == "helm"
            ? (string?)labels["name"]
            : null;

    /// <summary>The name of the release that has installed the object. Null if none has.</summary>
    public static string? Installing(JsonObject value) => (string?)value["metadata"]?["annotations"]?["meta.helm.sh/release-name"];

    /// <summary>For an undo that leaves the release's records alone.</summary>
    public static string Reminder(string release) => $"The next `helm upgrade` of {release} applies its chart and values again.";

    /// <summary>For the undo of a record without the rest of its change.</summary>
    public static string RecordWarning(string release) =>
        $"This is only Helm's record of {release}. The workloads stay, and the next `helm upgrade` may fail. Undo its whole change.";
}
