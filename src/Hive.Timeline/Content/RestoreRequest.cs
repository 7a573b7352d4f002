using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>
/// The request that gives an object an earlier state. Its fields get their former owners too, so
/// that Helm and other programs that apply on the server go on without a conflict.
/// </summary>
/// <param name="Path">With its query.</param>
public sealed record RestoreRequest(string Method, string Path, JsonObject Body)
{
    public const string Query = "?fieldManager=hive-rollback&keepOwners=true";

    /// <param name="path">The object's path in the API.</param>
    /// <param name="now">Null if the object does not exist.</param>
    public static RestoreRequest Of(string path, JsonObject then, JsonObject? now)
    {
        JsonObject body = now is null ? ObjectContent.ToCreate(then) : ObjectContent.ToReplace(then, now);
        body["metadata"]!["managedFields"] = Managers(Owners(then), now);
        return now is null ? new("POST", path[..path.LastIndexOf('/')] + Query, body) : new("PUT", path + Query, body);
    }

    /// <summary>The field owners of a restored object. The status is not restored, so its owners stay.</summary>
    public static JsonArray Managers(IEnumerable<JsonNode?> former, JsonObject? now) =>
    [
        .. former.OfType<JsonObject>().Where(owner => !IsOfStatus(owner)).Concat(Owners(now).Where(IsOfStatus))
            .Select(owner => owner.DeepClone()),
    ];

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson() => new() { ["method"] = Method, ["path"] = Path, ["body"] = Body.DeepClone() };

    private static IEnumerable<JsonObject> Owners(JsonObject? value) =>
        (value?["metadata"]?["managedFields"] as JsonArray ?? []).OfType<JsonObject>();

    private static bool IsOfStatus(JsonObject owner) => (string?)owner["subresource"] == "status";
}
