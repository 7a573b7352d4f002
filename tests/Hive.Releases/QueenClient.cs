using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.TestKit;

namespace Hive.Releases;

/// <summary>
/// The administrator's requests to one queen, in plain JSON over HTTP. Every release serves these,
/// and no client code stands between an answer and its comparison.
/// </summary>
internal sealed class QueenClient(TestCluster cluster, string queen) : IDisposable
{
    private const string EtcdPaths = "/v3/";

    private readonly HttpClient _http = new(ClientHandlers.Create(cluster.Profile.LoadCredentials())) { Timeout = Tool.Timeout };

    /// <summary>By default, sends a POST if there is a body, otherwise a GET. An answer that is not JSON becomes a string.</summary>
    /// <exception cref="HttpRequestException">The queen does not answer with success.</exception>
    public async Task<JsonNode> AskAsync(string path, JsonNode? body = null, HttpMethod? method = null)
    {
        bool isEtcd = path.StartsWith(EtcdPaths, StringComparison.Ordinal);
        Uri server = isEtcd ? new("https://" + cluster.EtcdAddress(queen)) : cluster.Api(queen);
        method ??= body is null ? HttpMethod.Get : HttpMethod.Post;
        using HttpResponseMessage response = await SendAsync(method, new Uri(server, path), body);
        string text = await response.Content.ReadAsStringAsync();
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"{queen} answers {path} {body?.ToJsonString()} with {text}", null, response.StatusCode);
        }
        return response.Content.Headers.ContentType?.MediaType == "application/json" ? JsonNode.Parse(text)! : JsonValue.Create(text);
    }

    /// <summary>Repeats a read until it succeeds and its answer meets a condition.</summary>
    public async Task<JsonNode> UntilAsync(string path, Func<JsonNode, bool> condition, string what, JsonNode? body = null)
    {
        JsonNode last = "no answer";
        try
        {
            await Poll.UntilAsync(async () =>
            {
                try
                {
                    return condition(last = await AskAsync(path, body));
                }
                catch (HttpRequestException notYet)
                {
                    last = notYet.Message;
                    return false;
                }
            }, $"{what}, on {queen}");
            return last;
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{late.Message}; the last answer: {last.ToJsonString()}", late);
        }
    }

    /// <returns>The revision of the write.</returns>
    public async Task<long> PutAsync(string key, string value, long lease = 0) =>
        RevisionOf(await AskAsync("/v3/kv/put", new JsonObject { ["key"] = Base64(key), ["value"] = Base64(value), ["lease"] = lease }));

    /// <summary>The request for all keys of the store at a revision; zero for the newest.</summary>
    public static JsonObject Everything(long revision) =>
        new() { ["key"] = Base64("\0"), ["range_end"] = Base64("\0"), ["revision"] = revision };

    public static long RevisionOf(JsonNode answer) => Number(answer["header"]?["revision"]);

    /// <summary>etcd writes numbers as strings, and leaves zero out.</summary>
    public static long Number(JsonNode? value) => value is null ? 0 : long.Parse($"{value}", CultureInfo.InvariantCulture);

    public static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    public static string Text(JsonNode? base64) => Encoding.UTF8.GetString(Convert.FromBase64String($"{base64}"));

    public void Dispose() => _http.Dispose();

    /// <summary>Repeats a request whose connection was not made in time, as on a busy machine. Nothing was sent then.</summary>
    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, Uri address, JsonNode? body)
    {
        for (long start = Stopwatch.GetTimestamp(); ;)
        {
            using var request = new HttpRequestMessage(method, address);
            if (body is not null) request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            try
            {
                return await _http.SendAsync(request);
            }
            catch (OperationCanceledException) when (Stopwatch.GetElapsedTime(start) < Tool.Timeout)
            {
                // The time-out of a request that was sent is as long as this loop's, so only that of a connection comes here.
                continue;
            }
        }
    }
}
