using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.Primitives;

namespace Hive.Api.Dashboard;

/// <summary>
/// Converts and colours texts for the dashboard's editor. It reads nothing from the cluster. Objects
/// travel as YAML, because JavaScript would round their large integers.
/// </summary>
internal sealed class EditorEndpoint(ApiLimits limits) : IEndpoint
{
    /// <summary>Takes a stored object, and answers with its text without the bookkeeping.</summary>
    private const string TextPath = "/hive/v1/editor/text";

    /// <summary>Takes the edited and then the stored object, and answers with the text to save.</summary>
    private const string ObjectPath = "/hive/v1/editor/object";

    private const string ColoursPath = "/hive/v1/editor/colours";

    private static readonly StatusError TooLarge = new(413, "RequestEntityTooLarge", "the object is too large to edit; use `hive apply`");

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path is not (TextPath or ObjectPath or ColoursPath)) return false;
        Outcome<JsonObject> outcome = await AnswerAsync(request);
        if (outcome.TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<Outcome<JsonObject>> AnswerAsync(ApiRequest request)
    {
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? body, out StatusError? error)) return error;
        var bounds = new YamlBounds(Math.Min(limits.YamlNodes, request.Account.MostValues), ObjectLimits.Depth, limits.BodyBytes);
        return await request.Account.WorkAsync(budget => request.Path == ColoursPath
            ? Colour(body, budget)
            : Convert(request.Path, YamlReader.Read(Encoding.UTF8.GetString(body), bounds), budget));
    }

    private static Outcome<JsonObject> Colour(byte[] body, WorkBudget budget)
    {
        IReadOnlyList<ColouredSpan> spans = YamlColours.Of(Encoding.UTF8.GetString(body), budget);
        return new JsonObject { ["spans"] = new JsonArray([.. spans.Select(span => new JsonArray(span.Start, span.End, span.Kind))]) };
    }

    private static Outcome<JsonObject> Convert(string path, YamlDocuments read, WorkBudget budget)
    {
        YamlError? error = read.Duplicates is [var twice, ..] ? twice : read.Error;
        if (error is not null) return StatusErrors.BadRequest($"line {error.Line}, column {error.Column}: {error.Message}");
        switch (path, read.Documents.OfType<JsonNode>().ToArray())
        {
            case (TextPath, [JsonObject stored]):
                Bookkeeping.Remove(stored);
                if (IndentOf(stored, 0) > budget.BytesLeft / 4) return TooLarge;
                return new JsonObject { ["text"] = Encoding.UTF8.GetString(YamlWriter.FromJson(HiveJson.WriteNode(stored))) };
            case (ObjectPath, [JsonObject edited, JsonObject stored]):
                Bookkeeping.Restore(edited, stored);
                return new JsonObject { ["text"] = Encoding.UTF8.GetString(HiveJson.WriteNode(edited)) };
            default:
                return StatusErrors.BadRequest("the text must have exactly one object; the page Apply takes several");
        }
    }

    /// <summary>The spaces before all lines. A deep object can have a hundred times its own size in them.</summary>
    private static long IndentOf(JsonNode? node, long indent) => indent + node switch
    {
        JsonObject fields => fields.Sum(field => IndentOf(field.Value, indent + 2)),
        JsonArray items => items.Sum(item => IndentOf(item, indent + 2)),
        JsonValue value when value.TryGetValue(out string? text) => indent * text.AsSpan().Count('\n'),
        _ => 0,
    };
}
