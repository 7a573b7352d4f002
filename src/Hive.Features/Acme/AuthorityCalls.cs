using System.Buffers.Text;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Acme;
using Hive.Objects;

namespace Hive.Features.Acme;

/// <summary>Carries out the calls of <see cref="OrderPlanner"/> that go to the authority.</summary>
internal sealed class AuthorityCalls(AcmeSetup setup, SelfCheck check, TimeProvider time, CancellationToken ending) : IDisposable
{
    private const int ListedPages = 200, SearchedOrders = 400, LongestToken = 253;

    private static readonly TimeSpan LongestValidation = TimeSpan.FromMinutes(10);

    private readonly AcmeClient _client = new(setup, time, ending);

    public AcmeSetup Setup => setup;

    public async Task<CallResult> RunAsync(OrderStep step)
    {
        try
        {
            AcmeAccount account = await _client.AccountAsync();
            return (step.Call, step.Record.Order) switch
            {
                (OrderCall.Check, _) => await check.CheckAsync(step.Hosts, setup, ending),
                (OrderCall.Place, { } order) => await PlaceAsync(account, order, step.Record.Certificate),
                (OrderCall.Recover, { } order) =>
                    await FindAsync(account, order) ?? await PlaceAsync(account, order, step.Record.Certificate),
                (OrderCall.Advance, { Url: { } url } order) => await AdvanceAsync(order, url),
                _ => await AskHintAsync(step.Record.Certificate?.HintId),
            };
        }
        catch (Exception failure) when (!ending.IsCancellationRequested)
        {
            return step.Call == OrderCall.AskHint ? new Hinted(null, TimeSpan.FromHours(1)) : Explain(failure);
        }
    }

    public void Dispose() => _client.Dispose();

    private static Failed Explain(Exception failure) => failure switch
    {
        AcmeException refusal => refusal.Failure,
        OperationCanceledException => new("the authority does not answer in time", EndsOrder: false),
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } =>
            new("TLS to the authority fails; the setting acmeAuthority trusts a private one", EndsOrder: false),
        HttpRequestException => new($"the authority cannot be reached: {failure.GetBaseException().Message}", EndsOrder: false),
        _ => new($"the order fails with {failure.GetType().Name}: {failure.Message}", EndsOrder: false),
    };

    private async Task<CallResult> PlaceAsync(AcmeAccount account, OpenOrder order, IssuedCertificate? old)
    {
        if (order.ByDns) return await new LegoRun(setup, account, order, time).RunAsync(ending);
        var request = new JsonObject
        {
            ["identifiers"] = new JsonArray([.. order.Hosts.Select(host => new JsonObject { ["type"] = "dns", ["value"] = host })]),
        };
        if (setup.Settings.Get(AcmeSettings.Profile) is { Length: > 0 } profile) request["profile"] = profile;
        bool replaces = old is { Obtained: not null, HintId: not null } && old.Authority == order.Authority
            && order.Hosts.Intersect(old.Hosts).Any() && _client.UrlOf("renewalInfo").Length > 0;
        if (replaces) request["replaces"] = old?.HintId;
        AcmeAnswer answer = await _client.PostAsync(_client.UrlOf("newOrder"), request);
        // After a restore, the certificate may be replaced already.
        if (replaces && answer.Code is >= 400 and < 429) return await PlaceAsync(account, order, null);
        if (answer.IsOk) return new Placed($"{answer.Location}");
        return answer.ToFailure() with { EndsOrder = answer.Code < 500 && answer.Error != "badNonce" };
    }

    /// <summary>Searches the account's orders for one whose address was lost. Returns null if there is none.</summary>
    private async Task<CallResult?> FindAsync(AcmeAccount account, OpenOrder order)
    {
        List<string> urls = [];
        string? page = account.Orders;
        for (int pages = 0; pages < ListedPages && page is { Length: > 0 }; pages++)
        {
            AcmeAnswer list = await ReadIfThereAsync(page);
            urls.AddRange(list.Items("orders").Select(url => $"{url}"));
            page = list.NextPage;
        }
        // The list may begin with the oldest or with the newest.
        foreach (string url in urls.TakeLast(SearchedOrders).Reverse().Union(urls.Take(SearchedOrders)))
        {
            AcmeAnswer found = await ReadIfThereAsync(url);
            if (!found.Items("identifiers").Select(one => $"{one["value"]}").ToHashSet().SetEquals(order.Hosts)) continue;
            if (found.Status is "ready" or "processing" || (found.Status == "pending" && !order.ByDns)) return new Placed(url);
            if (found.Status != "valid") continue;
            AcmeAnswer chain = await ReadIfThereAsync($"{found.Json["certificate"]}");
            if (IssuedCertificate.Read(order.Authority, chain.Text, order.Key) is { } own) return new Issued(own);
        }
        return null;
    }

    /// <summary>A passing failure ends the search, because it does not show that the order is missing.</summary>
    private async Task<AcmeAnswer> ReadIfThereAsync(string url)
    {
        AcmeAnswer answer = await _client.PostAsync(url);
        return answer.Code == 501 || answer.ToFailure().EndsOrder ? answer : answer.Must();
    }

    private async Task<CallResult> AdvanceAsync(OpenOrder order, string url)
    {
        AcmeAnswer state = (await _client.PostAsync(url)).Must();
        if (state.Status == "ready")
        {
            var request = new JsonObject { ["csr"] = Base64Url.EncodeToString(AccountKey.RequestFor(order)) };
            state = (await _client.PostAsync($"{state.Json["finalize"]}", request)).Must();
        }
        if (state.Status is "ready" or "processing") return new Pending(state.RetryAfter);
        if (state.Status == "valid")
        {
            string chain = (await _client.PostAsync($"{state.Json["certificate"]}")).Must().Text;
            return IssuedCertificate.Read(order.Authority, chain, order.Key) is { } certificate
                ? new Issued(certificate)
                : new Failed("the authority's certificate does not fit the order's key", EndsOrder: true);
        }
        List<AcmeAnswer> proofs = [];
        foreach (JsonNode proof in state.Items("authorizations")) proofs.Add((await _client.PostAsync($"{proof}")).Must());
        if (state.Status == "pending") return await ProveAsync(order, proofs.FindAll(proof => proof.Status == "pending"));
        List<AcmeAnswer> refused = proofs.FindAll(proof => proof.Status == "invalid" || proof.ChallengeError is not null);
        return Refusal(refused, state.Json["error"], "the authority has ended the order");
    }

    private static Failed Refusal(List<AcmeAnswer> proofs, JsonNode? ofOrder, string otherwise)
    {
        AcmeAnswer? first = proofs.Find(proof => proof.ChallengeError is not null) ?? proofs.FirstOrDefault();
        string words = (first?.ChallengeError ?? ofOrder) is { } problem ? AcmeAnswer.Quote(problem) : otherwise;
        return new(first is null ? words : $"for {TerminalText.Line(first.Host)}, {words}", EndsOrder: true)
        {
            Hosts = [.. proofs.Select(proof => proof.Host), .. AcmeAnswer.HostsIn(ofOrder)],
        };
    }

    /// <summary>After a failed validation, step-ca leaves the challenge pending with its error, and ZeroSSL asks to wait a day.</summary>
    private CallResult JudgeOpen(OpenOrder order, List<AcmeAnswer> open, bool hasJustAsked)
    {
        bool isOverdue = time.GetUtcNow() - order.Begun > LongestValidation;
        List<AcmeAnswer> failing = open.FindAll(proof => proof.ChallengeError is not null);
        if (failing.Count > 0) return Refusal(failing, null, "") with { EndsOrder = isOverdue };
        List<AcmeAnswer> stuck = open.FindAll(proof => proof.RetryAfter > LongestValidation);
        if (stuck.Count == 0) return new Pending(open.Max(proof => proof.RetryAfter));
        if (!isOverdue || hasJustAsked) return new Pending(RetryAfter: null);
        return Refusal(stuck, null, "the authority does not finish its validation; check that it reaches port 80 of this host");
    }

    private async Task<CallResult> ProveAsync(OpenOrder order, List<AcmeAnswer> open)
    {
        JsonNode[] challenges = [.. open.SelectMany(proof => proof.Items("challenges").Where(IsUsable).Take(1))];
        if (challenges.Length < open.Count) return new Failed("the authority offers no HTTP-01; see acmeDnsZones", EndsOrder: true);
        string[] tokens = [.. challenges.Select(challenge => $"{challenge["token"]}")];
        if (tokens.Except(order.Tokens).Any()) return new Challenged(tokens);
        JsonNode[] unanswered = [.. challenges.Where(challenge => $"{challenge["status"]}" == "pending")];
        if (unanswered.Length > 0 && !await check.AwaitNodesAsync(order.Hosts[0], tokens[0], setup.Key, ending))
        {
            return new Failed("no ready node answers the challenge", EndsOrder: false);
        }
        foreach (JsonNode challenge in unanswered)
        {
            AcmeAnswer answer = await _client.PostAsync($"{challenge["url"]}", []);
            // An earlier request may have started the validation. The next look at the order tells.
            if (answer.Error != "malformed") answer.Must();
        }
        return JudgeOpen(order, open, hasJustAsked: unanswered.Length > 0);
    }

    private static bool IsUsable(JsonNode challenge) => $"{challenge["type"]}" == "http-01"
        && $"{challenge["token"]}" is { Length: > 0 and <= LongestToken } token
        && token.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    private async Task<Hinted> AskHintAsync(string? id)
    {
        if (_client.UrlOf("renewalInfo") is not { Length: > 0 } hints) return new(null, null);
        AcmeAnswer answer = await _client.GetAsync($"{hints.TrimEnd('/')}/{id}");
        if (!answer.IsOk || answer.Json["suggestedWindow"] is not { } window) return new(null, answer.RetryAfter);
        DateTimeOffset TimeOf(string name) => DateTimeOffset.Parse($"{window[name]}", CultureInfo.InvariantCulture);
        return new((TimeOf("start"), TimeOf("end")), answer.RetryAfter);
    }
}
