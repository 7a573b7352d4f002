using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Alerts;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Features.Alerts;

/// <summary><c>/hive/v1/alerts</c> lists receivers, open alerts and silences, and no address. Below it are test and silences.</summary>
internal sealed class AlertEndpoint(StoreClient store, AlertRecords records, Courier courier, ApiLimits limits, TimeProvider time)
    : IEndpoint
{
    private const string Path = "/hive/v1/alerts";
    private const int LongestText = 400;

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (!request.Path.StartsWith(Path, StringComparison.Ordinal)) return false;
        Outcome<JsonObject> outcome = await AnswerAsync(request);
        if (outcome.TryGet(out JsonObject? answer, out StatusError? error)) await request.AnswerLineAsync(200, answer);
        else await request.RefuseAsync(error);
        return true;
    }

    private async Task<Outcome<JsonObject>> AnswerAsync(ApiRequest request)
    {
        if (!(await store.FreshAsync(request.Cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        return request.Path[Path.Length..].Split('/') switch
        {
            [_, "test"] => await TestAsync(request, records.AudienceOf(at)),
            [_, "silences"] => await SilenceAsync(request),
            [_, "silences", var id] => await ChangeAsync(null, id, request.Cancellation),
            _ => Describe(records.AudienceOf(at), AlertRecords.LedgerOf(at), time.GetUtcNow()),
        };
    }

    private static JsonObject Describe(Audience audience, Ledger ledger, DateTimeOffset now) => new()
    {
        ["receivers"] = new JsonArray([.. audience.Receivers.Select(
            one => Describe(one, one.Problem() ?? ledger.Failing.Find(failing => failing.Name == one.Name)?.Problem))]),
        ["alerts"] = new JsonArray([.. ledger.Incidents.Where(one => one.Ended is null).Select(one => new JsonObject
        {
            ["namespace"] = one.Topic.Namespace,
            ["object"] = one.Topic.Name,
            ["rule"] = one.Rule,
            ["since"] = one.Began,
            ["silenced"] = audience.IsSilenced(one, now),
            ["told"] = new JsonArray([.. one.Told.Select(name => JsonValue.Create(name))]),
        })]),
        ["silences"] = new JsonArray([.. audience.Silences.Where(one => one.Until > now).Select(Describe)]),
    };

    private static JsonObject Describe(Receiver receiver, string? problem) =>
        new() { ["name"] = receiver.Name, ["kind"] = receiver.Kind, ["problem"] = problem };

    private static JsonObject Describe(Silence silence) => JsonSerializer.SerializeToNode(silence, AlertJson.Default.Silence)!.AsObject();

    private async Task<Outcome<JsonObject>> TestAsync(ApiRequest request, Audience audience)
    {
        string name = request.Query.Text("receiver");
        Receiver[] chosen = [.. audience.Receivers.Where(one => name.Length == 0 || one.Name == name)];
        if (chosen.Length == 0) return StatusErrors.BadRequest($"{$"there is no receiver {name}".TrimEnd()}; `hive alert add` adds one");
        JsonObject[] results = await Task.WhenAll(chosen.Select(one => TestAsync(request, one)));
        return new JsonObject { ["receivers"] = new JsonArray([.. results]) };
    }

    /// <summary>Some servers refuse a message with the status 200. Their answer may quote a token, so only administrators get it.</summary>
    private async Task<JsonObject> TestAsync(ApiRequest request, Receiver receiver)
    {
        string answer = "";
        Action<string>? quote = request.User.IsSuperuser ? text => answer = text : null;
        var message = Message.Test(receiver, request.User.Name, time.GetUtcNow());
        JsonObject result = Describe(receiver, await courier.SendAsync(message, quote, request.Cancellation));
        if (answer.Length > 0) result["answer"] = answer;
        return result;
    }

    private async Task<Outcome<JsonObject>> SilenceAsync(ApiRequest request)
    {
        string[] known = ["for", "namespace", "object", "rule", "reason"];
        // A misspelt filter would silence everything.
        if (request.Http.Request.Query.Keys.Except([.. known, "timeout"]).FirstOrDefault() is { } other)
        {
            return StatusErrors.BadRequest($"there is no parameter \"{other}\"; there are: {string.Join(", ", known)}");
        }
        QueryParameters query = request.Query;
        if (!Moment.TrySpan(query.Text("for"), out TimeSpan length) || length <= TimeSpan.Zero || length > AlertLimits.LongestSilence)
        {
            return StatusErrors.BadRequest($"a silence needs a duration of at most {AlertLimits.LongestSilence.Days}d, such as 2h");
        }
        if (known.FirstOrDefault(name => query.Text(name).Length > LongestText) is { } wordy)
        {
            return StatusErrors.BadRequest($"the {wordy} of a silence can have at most {LongestText} characters");
        }
        var silence = new Silence(RandomNumberGenerator.GetHexString(8, lowercase: true), time.GetUtcNow() + length,
            query.Text("namespace"), query.Text("object"), query.Text("rule"), request.User.Name, query.Text("reason"));
        return await ChangeAsync(silence, silence.Id, request.Cancellation);
    }

    /// <summary>Adds a silence, or else removes the one with this id. Those that have ended go too.</summary>
    private async Task<Outcome<JsonObject>> ChangeAsync(Silence? added, string id, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt <= limits.ConflictRetries; attempt++)
        {
            if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            List<Silence> all = [.. records.AudienceOf(at).Silences.Where(one => one.Until > time.GetUtcNow())];
            if ((added ?? all.Find(one => one.Id == id)) is not { } silence) return StatusErrors.NotFound("silences", "", id);
            if (added is null) all.Remove(silence);
            else if (all.Count < AlertLimits.Silences) all.Add(added);
            else return StatusErrors.BadRequest($"there are {all.Count} silences already; `hive alert unsilence` ends one");
            byte[] json = JsonSerializer.SerializeToUtf8Bytes<Silence[]>([.. all], AlertJson.Default.SilenceArray);
            Outcome<Revision?> written = await records.ReplaceAsync(at, AlertRecords.SilencesKey, json, cancellation);
            if (!written.TryGet(out Revision? revision, out error)) return error;
            if (revision is not null) return Describe(silence);
        }
        return StatusErrors.Unavailable("too many others change the silences at the same time; try again");
    }
}
