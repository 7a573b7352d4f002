using System.Text.Json.Nodes;
using Hive.Timeline;

namespace Hive.Commands.Applying;

/// <summary>What the apply of a manifest has done to one object.</summary>
/// <param name="Label">As in <c>deployment.apps/web</c>.</param>
internal sealed record AppliedObject(string Label, string Namespace, bool IsNew, IReadOnlyList<FieldChange> Changes)
{
    public bool IsDeleted { get; init; }

    public JsonNode ToJson() => new JsonObject
    {
        ["object"] = Label,
        ["namespace"] = Namespace,
        ["change"] = IsDeleted ? "deleted" : IsNew ? "added" : Changes.Count > 0 ? "changed" : "none",
        ["fields"] = new JsonArray([.. Changes.Select(change => change.ToJson())]),
    };
}
