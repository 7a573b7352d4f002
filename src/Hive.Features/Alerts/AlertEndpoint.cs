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

    private static JsonObject Describe(Audience audience, Ledger ledger, DateTimeOffset now)
    {
        string? ProblemOf(Receiver one) => one.Problem() ?? ledger.Failing.Find(failing => failing.Name == one.Name)?.Problem;
        OpenAlert Describe(Incident one) =>
            new(one.Topic.Namespace, one.Topic.Name, one.Rule, one.Began, audience.IsSilenced(one, now), [.. one.Told]);

        var overview = new AlertOverview(
            [.. audience.Receivers.Select(one => new ReceiverState(one.Name, one.Kind, ProblemOf(one)))],
            [.. ledger.Incidents.Where(one => one.Ended is null).Select(Describe)],
            [.. audience.Silences.Where(one => one.Until > now)]);
        return JsonSerializer.SerializeToNode(overview, AlertAnswerJson.Default.AlertOverview)!.AsObject();
    }

    private static JsonObject Describe(Silence silence) => JsonSerializer.SerializeToNode(silence, AlertJson.Default.Silence)!.AsObject();

    private async Task<Outcome<JsonObject>> TestAsync(ApiRequest request, Audience audience)
    {
        string name = request.Query.Text("receiver");
        Receiver[] chosen = [.. audience.Receivers.Where(one => name.Length == 0 || one.Name == name)];
        if (chosen.Length == 0) return StatusErrors.BadRequest($"{$"there is no receiver {name}".TrimEnd()}; `hive alert add` adds one");
        ReceiverState[] results = await Task.WhenAll(chosen.Select(one => TestAsync(request, one)));
        HashSet<string> working = [.. results.Where(one => one.Problem is null).Select(one => one.Name)];
        await ForgetFailuresAsync(working, request.Cancellation);
        return JsonSerializer.SerializeToNode(new ReceiverTests(results), AlertAnswerJson.Default.ReceiverTests)!.AsObject();
    }

    /// <summary>Some servers refuse a message with the status 200. Their answer may quote a token, so only administrators get it.</summary>
    private async Task<ReceiverState> TestAsync(ApiRequest request, Receiver receiver)
    {
        string answer = "";
        Action<string>? quote = request.User.IsSuperuser ? text => answer = text : null;
        var message = Message.Test(receiver, request.User.Name, time.GetUtcNow());
        string? problem = await courier.SendAsync(message, quote, request.Cancellation);
        return new(receiver.Name, receiver.Kind, problem, answer.Length > 0 ? answer : null);
    }

    /// <summary>
    /// Ends the trouble of these receivers, which would otherwise last until their next alert. If the
    /// store takes no write, the trouble stays, and the caller still gets the result of the test.
    /// </summary>
    private async Task ForgetFailuresAsync(HashSet<string> receivers, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt <= limits.ConflictRetries; attempt++)
        {
            if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out _)) return;
            Ledger ledger = AlertRecords.LedgerOf(at);
            Ledger next = ledger with { Failing = ledger.Failing.RemoveAll(one => receivers.Contains(one.Name)) };
            if (next.Failing.Count == ledger.Failing.Count) return;
            byte[] json = JsonSerializer.SerializeToUtf8Bytes(next, AlertJson.Default.Ledger);
            Outcome<Revision?> written = await records.ReplaceAsync(at, AlertRecords.LedgerKey, json, cancellation);
            bool isConflict = written.TryGet(out Revision? revision, out _) && revision is null;
            if (!isConflict) return;
        }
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
