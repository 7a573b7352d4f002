using System.Net;
using System.Net.Http.Headers;
using System.Net.WebSockets;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Connections;
using Hive.Primitives;

namespace Hive.Client.Kubernetes;

/// <summary>
/// A client of the Kubernetes API, through any queen. Paths are those of the API, such as
/// <c>/api/v1/namespaces/default/pods</c>.
/// </summary>
/// <param name="prefix">Added before every path, for branches and past states.</param>
public sealed class KubernetesClient(QueenPool pool, string prefix = "") : IDisposable
{
    public const string Json = "application/json";
    public const string MergePatch = "application/merge-patch+json";
    public const string StrategicMergePatch = "application/strategic-merge-patch+json";
    public const string Table = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json";

    /// <summary>
    /// A queen sends a bookmark each minute. After the time of two, it has stopped working, although its machine still answers.
    /// </summary>
    public static readonly TimeSpan WatchSilence = TimeSpan.FromMinutes(2);

    /// <summary>Creates a client from a profile. Sends nothing yet.</summary>
    public static KubernetesClient Connect(ClientProfile profile, string prefix = "") =>
        new(QueenPool.Of(profile, profile.Queens, "/readyz?linearizable=true"), prefix);

    /// <summary>
    /// Uses the same connections with another path prefix. Dispose only one of the two clients.
    /// </summary>
    public KubernetesClient Below(string other) => new(pool, other) { ChangeId = ChangeId };

    /// <summary>
    /// The timeline groups the writes with the same id into one change. An id has at most 64 letters,
    /// digits and dashes. Without an id, the writes are grouped by time.
    /// </summary>
    public string? ChangeId { get; set; }

    /// <summary>The queens that it uses.</summary>
    public QueenPool Pool => pool;

    public Task<ApiAnswer> GetAsync(string path, CancellationToken cancellation, string accept = Json) =>
        SendAsync(HttpMethod.Get, path, null, Json, accept, cancellation);

    /// <summary>A GET that the server answers only after a change. It counts as a watch for <see cref="QueenPool.WatchSpread"/>.</summary>
    public async Task<ApiAnswer> PollAsync(string path, CancellationToken cancellation) =>
        await ReadAsync(await OpenWatchAsync(path, Json, cancellation), HttpMethod.Get, cancellation);

    public Task<ApiAnswer> CreateAsync(string collection, JsonObject value, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Post, collection, value, Json, Json, cancellation);

    public Task<ApiAnswer> ReplaceAsync(string path, JsonObject value, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Put, path, value, Json, Json, cancellation);

    public Task<ApiAnswer> PatchAsync(string path, JsonNode patch, string patchType, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Patch, path, patch, patchType, Json, cancellation);

    public Task<ApiAnswer> DeleteAsync(string path, JsonObject? options, CancellationToken cancellation) =>
        SendAsync(HttpMethod.Delete, path, options, Json, Json, cancellation);

    /// <summary>Sends one request, with or without a JSON body.</summary>
    public async Task<ApiAnswer> SendAsync(
        HttpMethod method, string path, JsonNode? body, string contentType, string accept, CancellationToken cancellation)
    {
        return await ReadAsync(await OpenAsync(method, path, body, contentType, accept, cancellation), method, cancellation);
    }

    /// <summary>
    /// Sends a POST that may safely happen twice. If a queen does not answer within the time, the next one is asked too.
    /// </summary>
    public async Task<ApiAnswer> RepeatAsync(string path, JsonNode body, TimeSpan patience, CancellationToken cancellation)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(body.ToJsonString());
        PoolResult result = await pool.SendAsync(queen => Request(queen, HttpMethod.Post, prefix + path, bytes, Json, Json),
            repeatable: true, cancellation, patience);
        return await ReadAsync(result, HttpMethod.Post, cancellation);
    }

    /// <summary>Like <see cref="RepeatAsync"/>, but asks each queen at most once.</summary>
    internal async Task<ApiAnswer> RenewAsync(string path, JsonNode body, TimeSpan patience, CancellationToken cancellation)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(body.ToJsonString());
        PoolResult result = await pool.RenewAsync(
            queen => Request(queen, HttpMethod.Post, prefix + path, bytes, Json, Json), patience, cancellation);
        return await ReadAsync(result, HttpMethod.Post, cancellation);
    }

    /// <summary>A GET that also goes to the next queen when the last one has been silent for <paramref name="headStart"/>.</summary>
    internal async Task<ApiAnswer> GetFromAnyAsync(string path, TimeSpan headStart, CancellationToken cancellation)
    {
        PoolResult result = await pool.SendAsync(
            queen => Request(queen, HttpMethod.Get, prefix + path, null, Json, Json), repeatable: true, cancellation, headStart);
        return await ReadAsync(result, HttpMethod.Get, cancellation);
    }

    /// <summary>Sends a stream with PUT.</summary>
    /// <param name="content">Creates the content. Called once for each queen that is tried.</param>
    public async Task<ApiAnswer> UploadAsync(string path, Func<HttpContent> content, CancellationToken cancellation)
    {
        PoolResult result = await pool.SendAsync(queen =>
        {
            HttpRequestMessage request = Request(queen, HttpMethod.Put, prefix + path, null, Json, Json);
            request.Content = content();
            return request;
        }, repeatable: false, cancellation);
        return await ReadAsync(result, HttpMethod.Put, cancellation);
    }

    private static async Task<ApiAnswer> ReadAsync(PoolResult result, HttpMethod method, CancellationToken cancellation)
    {
        if (result.Response is null) return new ApiAnswer(0, null, result.Fate, result.Problem);
        using HttpResponseMessage response = result.Response;
        string text;
        try
        {
            text = await response.Content.ReadAsStringAsync(cancellation);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return new ApiAnswer(0, null, method == HttpMethod.Get ? Fate.NotDone : Fate.Unknown, failure.Message);
        }
        return new ApiAnswer((int)response.StatusCode, TryParse(text), Fate.Answered, text.Trim())
        {
            Warnings = [.. response.Headers.Warning.Select(warning => Regex.Replace(warning.Text[1..^1], @"\\(.)", "$1"))],
        };
    }

    /// <summary>
    /// Returns the response itself, for answers that are not JSON (logs) or must be streamed. The
    /// caller disposes it.
    /// </summary>
    public Task<PoolResult> OpenAsync(
        HttpMethod method, string path, JsonNode? body, string contentType, string accept, CancellationToken cancellation)
    {
        byte[]? bytes = body is null ? null : Encoding.UTF8.GetBytes(body.ToJsonString());
        return pool.SendAsync(queen => Request(queen, method, prefix + path, bytes, contentType, accept),
            method == HttpMethod.Get, cancellation);
    }

    /// <summary>Opens a WebSocket, for exec and port-forward.</summary>
    /// <returns>The socket, or the error. The caller disposes the socket.</returns>
    public async Task<(WebSocket? Socket, ApiAnswer Answer)> OpenSocketAsync(string path, string protocol, CancellationToken cancellation)
    {
        PoolResult result = await pool.SendAsync(queen =>
        {
            HttpRequestMessage request = Request(queen, HttpMethod.Get, path, null, Json, "*/*");
            request.Headers.Connection.Add("Upgrade");
            request.Headers.Upgrade.Add(new ProductHeaderValue("websocket"));
            request.Headers.TryAddWithoutValidation("Sec-WebSocket-Version", "13");
            request.Headers.TryAddWithoutValidation("Sec-WebSocket-Key", Convert.ToBase64String(RandomNumberGenerator.GetBytes(16)));
            request.Headers.TryAddWithoutValidation("Sec-WebSocket-Protocol", protocol);
            return request;
        }, repeatable: false, cancellation);
        if (result.Response is not { } response) return (null, new ApiAnswer(0, null, result.Fate, result.Problem));
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols)
        {
            return (WebSocket.CreateFromStream(await response.Content.ReadAsStreamAsync(cancellation), new WebSocketCreationOptions
            {
                SubProtocol = protocol,
            }), new ApiAnswer((int)response.StatusCode, null, Fate.Answered, ""));
        }
        using (response)
        {
            string text = await response.Content.ReadAsStringAsync(cancellation);
            return (null, new ApiAnswer((int)response.StatusCode, TryParse(text), Fate.Answered, text.Trim()));
        }
    }

    /// <summary>
    /// The lines of one watch, with bookmarks. The sequence ends when the server ends the watch, the connection breaks, or the server is
    /// silent for longer than <see cref="WatchSilence"/>.
    /// </summary>
    /// <param name="collection">Path with an optional query, such as <c>/api/v1/pods?labelSelector=app%3Da</c>.</param>
    /// <param name="revision">The watch begins after it.</param>
    public IAsyncEnumerable<WatchLine> WatchAsync(
        string collection, string revision, CancellationToken cancellation, string accept = Json, TimeProvider? clock = null) =>
        WatchUntilAsync(collection, revision, accept, clock, CancellationToken.None, cancellation);

    /// <summary>Returns a token that is cancelled when all that was read until now may be from another history.</summary>
    internal Func<CancellationToken> Superseded { get; init; } = () => CancellationToken.None;

    /// <param name="end">Ends the sequence without an exception.</param>
    internal IAsyncEnumerable<WatchLine> WatchUntilAsync(
        string collection, string revision, string accept, TimeProvider? clock, CancellationToken end, CancellationToken cancellation)
    {
        char joint = collection.Contains('?', StringComparison.Ordinal) ? '&' : '?';
        string path = $"{collection}{joint}watch=true&allowWatchBookmarks=true&resourceVersion={revision}";
        return ReadWatchAsync(path, accept, WatchSilence, clock, end, cancellation);
    }

    /// <summary>The lines of one watch whose path has the whole query. It may lack bookmarks, so silence does not end it.</summary>
    [Obsolete("Use the overload with a collection and a revision, which notices a silent queen.")]
    public IAsyncEnumerable<WatchLine> WatchAsync(string path, CancellationToken cancellation, string accept = Json) =>
        ReadWatchAsync(path, accept, Timeout.InfiniteTimeSpan, null, CancellationToken.None, cancellation);

    private async IAsyncEnumerable<WatchLine> ReadWatchAsync(
        string path, string accept, TimeSpan longestSilence, TimeProvider? clock, CancellationToken end,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        PoolResult result = await OpenWatchAsync(path, accept, cancellation);
        if (result.Response is null) yield break;
        using HttpResponseMessage response = result.Response;
        if (!response.IsSuccessStatusCode)
        {
            if (TryParse(await response.Content.ReadAsStringAsync(cancellation)) is { } status) yield return new WatchLine("ERROR", status);
            yield break;
        }
        using var silence = new CancellationTokenSource(Timeout.InfiniteTimeSpan, clock ?? TimeProvider.System);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, silence.Token, result.Left, end);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellation), Encoding.UTF8);
        while (true)
        {
            string? line;
            silence.CancelAfter(longestSilence);
            try
            {
                line = await reader.ReadLineAsync(ending.Token);
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException
                || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                pool.NoteBrokenWatch();
                yield break;
            }
            if (line is null) yield break;
            if (TryParse(line) is { } parsed && parsed["object"] is JsonObject changed)
            {
                parsed.Remove("object");
                yield return new WatchLine((string?)parsed["type"] ?? "", changed);
            }
        }
    }

    public void Dispose() => pool.Dispose();

    private Task<PoolResult> OpenWatchAsync(string path, string accept, CancellationToken cancellation) =>
        pool.WatchAsync(queen => Request(queen, HttpMethod.Get, prefix + path, null, Json, accept), cancellation);

    private HttpRequestMessage Request(Uri queen, HttpMethod method, string path, byte[]? body, string contentType, string accept)
    {
        var request = new HttpRequestMessage(method, new Uri(queen, path));
        request.Headers.TryAddWithoutValidation("Accept", accept);
        request.Headers.UserAgent.Add(new ProductInfoHeaderValue("hive", HiveVersion.Text));
        if (ChangeId is not null && method != HttpMethod.Get) request.Headers.TryAddWithoutValidation("Hive-Change", ChangeId);
        if (body is not null) request.Content = new RequestBody(body, contentType);
        return request;
    }

    private static JsonObject? TryParse(string text)
    {
        try
        {
            return DeepJson.Parse(text) as JsonObject;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
