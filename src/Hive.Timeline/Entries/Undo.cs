using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>The way back from a change: an object gets the state that it had at a revision.</summary>
/// <param name="Revision">The last revision before the change.</param>
/// <param name="IsDeleted">The change was the object's deletion.</param>
public sealed record Undo(ObjectName Target, long Revision, bool IsDeleted = false)
{
    public string Command => IsDeleted ? $"hive undelete {Words}" : $"hive rollback {Words} --to {Revision}{Scope}";

    /// <summary>The rollback of a namespace would otherwise take back all later changes in it too.</summary>
    private string Scope => Target is { Group: "", Resource: "namespaces" } ? " --without-content" : "";

    private string Words => Target.Namespace.Length == 0 ? $"{Target}" : $"-n {Target.Namespace} {Target}";

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson() => new() { ["command"] = Command, ["path"] = Target.Path, ["revision"] = Revision };
}
