using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Acme;
using Hive.Primitives;

namespace Hive.Features.Acme;

/// <summary>One answer of the authority.</summary>
/// <param name="NextPage">The link to the rest of a list.</param>
internal sealed record AcmeAnswer(int Code, string Text, string? Location, string? NextPage, TimeSpan? RetryAfter)
{
    public const string ErrorPrefix = "urn:ietf:params:acme:error:";
    private const int LongestQuote = 3000;

    /// <summary>Empty if the body is no JSON object.</summary>
    public JsonObject Json => field ??= Parse(Text);

    public bool IsOk => Code is >= 200 and < 300;

    public string Status => $"{Json["status"]}";

    /// <summary>Such as <c>badNonce</c>.</summary>
    public string Error => IsOk ? "" : TypeOf(Json);

    /// <summary>Quotes a problem document with its subproblems.</summary>
    public static string Quote(JsonNode problem)
    {
        IEnumerable<string> details = (problem["subproblems"] as JsonArray ?? []).Prepend(problem).Select(one => $"{one?["detail"]}");
        return Quote($"{string.Join("; ", details)} ({TypeOf(problem)})");
    }

    public static string Quote(string words) => $"the authority says: {TerminalText.Line(words[..Math.Min(words.Length, LongestQuote)])}";

    /// <summary>The host of an authorization.</summary>
    public string Host => $"{Json["identifier"]?["value"]}";

    /// <summary>The error of an authorization's challenge. ZeroSSL sends an empty one.</summary>
    public JsonNode? ChallengeError =>
        Items("challenges").Select(one => one["error"]).FirstOrDefault(one => one is JsonObject { Count: > 0 });

    public IEnumerable<JsonNode> Items(string name) => (Json[name] as JsonArray ?? []).OfType<JsonNode>();

    /// <exception cref="AcmeException">The authority has refused the request.</exception>
    public AcmeAnswer Must() => IsOk ? this : throw new AcmeException(ToFailure());

    public Failed ToFailure()
    {
        bool isLimit = Code == 429 || Error == "rateLimited";
        bool isPassing = isLimit || Code is 408 or >= 500 || Error is "badNonce" or "orderNotReady";
        string cause = Json["detail"] is null ? $"the authority answers {Code}" : Quote(Json);
        return new(cause, EndsOrder: !isPassing, isLimit ? RetryAfter ?? TimeSpan.FromHours(1) : RetryAfter)
        {
            Hosts = [.. HostsIn(Json)],
        };
    }

    /// <summary>The hosts that a problem names. For a single host, Let's Encrypt has no subproblem, and quotes it in the detail.</summary>
    public static IEnumerable<string> HostsIn(JsonNode? problem)
    {
        if (problem is not JsonObject) return [];
        string[] named = [.. (problem["subproblems"] as JsonArray ?? []).Prepend(problem)
            .Select(one => one?["identifier"]?["value"]?.ToString()).OfType<string>()];
        bool isAboutHost = named.Length == 0 && TypeOf(problem) is "caa" or "rejectedIdentifier";
        return isAboutHost ? $"{problem["detail"]}".Split('"', ' ', ':') : named;
    }

    private static string TypeOf(JsonNode problem) => $"{problem["type"]}".Replace(ErrorPrefix, "", StringComparison.Ordinal);

    private static JsonObject Parse(string text)
    {
        try
        {
            JsonNode? body = DeepJson.Parse(text);
            // step-ca lists orders as a bare array.
            return body is JsonArray ? new JsonObject { ["orders"] = body } : body as JsonObject ?? [];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}

/// <summary>Ends a call in the middle of its requests.</summary>
internal sealed class AcmeException(Failed failure) : Exception(failure.Cause)
{
    public Failed Failure => failure;
}
