using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Api.Dashboard;

/// <summary>
/// Compares two versions of an object that the caller sends, so that the page's Plan shows the same
/// fields as <c>hive plan</c>. It reads nothing from the cluster.
/// </summary>
internal sealed class DifferenceEndpoint : IEndpoint
{
    private static readonly StatusError Malformed = StatusErrors.BadRequest("the body must be JSON with the objects before and after");
    private static readonly StatusError TooLarge = new(413, "RequestEntityTooLarge", "the objects have too many values to compare");

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != "/hive/v1/difference") return false;
        Outcome<JsonObject> outcome = request.IsMethod("POST") ? await CompareAsync(request) : StatusErrors.MethodNotAllowed;
        if (outcome.TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    private static async ValueTask<Outcome<JsonObject>> CompareAsync(ApiRequest request)
    {
        if (!(await request.ReadBodyAsync()).TryGet(out byte[]? body, out StatusError? error)) return error;
        return await request.Account.WorkAsync(budget => Compare(body, budget));
    }

    private static Outcome<JsonObject> Compare(byte[] body, WorkBudget budget)
    {
        try
        {
            if (ComparisonBudget.HasTooManyTokens(body)) return TooLarge;
            if (DeepJson.Parse(body) is not JsonObject both) return Malformed;
            if ((both["before"], both["after"]) is not (JsonObject before, JsonObject after)) return Malformed;
            JsonArray changes = new([.. FieldChanges.OfObject(before, after, budget).Select(one => one.ToJson())]);
            return new JsonObject { ["changes"] = changes };
        }
        catch (Exception malformed) when (malformed is JsonException or ArgumentException or InvalidOperationException or FormatException)
        {
            return Malformed;
        }
    }
}
