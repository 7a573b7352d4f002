using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Hive.Client.Connections;
using Hive.Etcd.Messages;
using Hive.Platform;
using Hive.Primitives;

namespace Hive.Client.Etcd;

/// <summary>A key and its value in the store.</summary>
public sealed record EtcdPair(byte[] Key, byte[] Value, long CreateRevision, long ModRevision, long Version, long Lease);

/// <summary>An answer of the etcd server. <see cref="Error"/> is null on success.</summary>
/// <param name="Revision">The store's revision.</param>
public sealed record EtcdAnswer(long Revision, IReadOnlyList<EtcdPair> Pairs, long Count, string? Error)
{
    /// <summary>
    /// True if the request certainly changed nothing. False if it succeeded or its outcome is
    /// unknown.
    /// </summary>
    public bool NotDone { get; init; }
}

/// <summary>
/// A condition of a transaction: a key's modification revision (0: absent), or its value if given.
/// </summary>
public sealed record EtcdCondition(byte[] Key, long ModRevision, byte[]? Value = null);

/// <summary>The answer of a transaction.</summary>
/// <param name="Held">True if all conditions were true.</param>
/// <param name="Answer">The pairs that were read, in the order of the keys. Absent keys are left out.</param>
public sealed record EtcdTransactionAnswer(bool Held, EtcdAnswer Answer);

/// <summary>A member of the cluster.</summary>
/// <param name="Name">Empty until the member has started for the first time.</param>
/// <param name="IsLearner">True if it receives the log but has no vote (yet).</param>
public sealed record EtcdMember(ulong Id, string Name, IReadOnlyList<string> PeerUrls, IReadOnlyList<string> ClientUrls, bool IsLearner);

/// <summary>An answer about the membership. <see cref="Error"/> is null on success.</summary>
/// <param name="Members">The members after the change.</param>
/// <param name="Added">Id of the added member.</param>
public sealed record EtcdMembersAnswer(IReadOnlyList<EtcdMember> Members, ulong Added, string? Error);

/// <summary>One change reported by a watch.</summary>
public sealed record EtcdChange(bool Deleted, EtcdPair Pair);

/// <summary>
/// A client of the etcd server, for commands and scripts. It reads large data over gRPC, and uses
/// the JSON gateway for everything else. Programs that need all calls can use any etcd v3 client
/// library.
/// </summary>
public sealed class EtcdClient(QueenPool pool) : IDisposable
{
    /// <summary>Pause before a broken watch is opened again.</summary>
    private static readonly TimeSpan ReopenPause = TimeSpan.FromMilliseconds(250);

    /// <summary>How often a read is repeated if its answer is cut off. Each time, another queen must have ended.</summary>
    private const int MostRepeats = 3;

    public static EtcdClient Connect(ClientProfile profile)
    {
        if (profile.Etcd.Count == 0)
        {
            throw new ClientProfileException("the client profile contains no etcd addresses (\"etcd\": [\"https://HOST:PORT\", ...])",
                null);
        }
        return new EtcdClient(QueenPool.Of(profile, profile.Etcd, "/health?exclude=NOSPACE&exclude=CORRUPT"));
    }

    /// <summary>
    /// Reads a key, or all keys that start with it if <paramref name="prefix"/> is set. Reads an
    /// old revision if one is given.
    /// </summary>
    public async Task<EtcdAnswer> GetAsync(byte[] key, bool prefix, long revision, long limit, CancellationToken cancellation)
    {
        var asked = new RangeRequest
        {
            Key = ByteString.CopyFrom(FirstKey(key)),
            RangeEnd = prefix ? ByteString.CopyFrom(PrefixEnd(key)) : ByteString.Empty,
            Revision = revision,
            Limit = limit,
        };
        (EtcdAnswer answer, bool isCut) = await ReadAsync(asked, cancellation);
        for (int repeats = 0; isCut && repeats < MostRepeats; repeats++) (answer, isCut) = await ReadAsync(asked, cancellation);
        return answer;
    }

    /// <summary>Reads a range once. <c>IsCut</c> is true if the queen ended in the middle of its answer.</summary>
    private async Task<(EtcdAnswer Answer, bool IsCut)> ReadAsync(RangeRequest asked, CancellationToken cancellation)
    {
        var pairs = new List<EtcdPair>();
        (long at, long? count) = (0, null);
        try
        {
            await foreach (RangeStreamResponse part in StreamAsync(EtcdStreams.Range, asked, cancellation))
            {
                RangeResponse range = part.RangeResponse;
                if (range.Header is { } header) at = header.Revision;
                pairs.AddRange(range.Kvs.Select(Pair));
                count = range.Count;
            }
        }
        catch (EtcdStreamException failure)
        {
            return (new EtcdAnswer(0, [], 0, failure.Message) { NotDone = true }, failure.Code == (int)StatusCode.Unavailable);
        }
        // The last part tells how many there are.
        return count is { } all && (all > 0 || pairs.Count == 0)
            ? (new EtcdAnswer(at, pairs, all, null), false)
            : (new EtcdAnswer(0, [], 0, "the answer did not arrive whole") { NotDone = true }, true);
    }

    public async Task<EtcdAnswer> PutAsync(byte[] key, byte[] value, CancellationToken cancellation) =>
        Answer(await CallAsync("/v3/kv/put", new JsonObject
        {
            ["key"] = Convert.ToBase64String(key),
            ["value"] = Convert.ToBase64String(value),
        }, false, cancellation), "kvs");

    public async Task<EtcdAnswer> DeleteAsync(byte[] key, bool prefix, CancellationToken cancellation) =>
        Answer(await CallAsync("/v3/kv/deleterange", Range(key, prefix), false, cancellation), "prev_kvs");

    /// <summary>
    /// If all conditions are true, writes the pairs and reads the keys, all at one revision.
    /// Otherwise does nothing.
    /// </summary>
    public async Task<EtcdTransactionAnswer> TransactAsync(
        IEnumerable<EtcdCondition> conditions, IEnumerable<(byte[] Key, byte[] Value)> puts, IEnumerable<byte[]> reads,
        CancellationToken cancellation)
    {
        JsonNode[] writing = [
            .. puts.Select(p => new JsonObject
            {
                ["request_put"] = new JsonObject { ["key"] = Convert.ToBase64String(p.Key), ["value"] = Convert.ToBase64String(p.Value) },
            })];
        JsonNode[] reading = [.. reads.Select(key => new JsonObject { ["request_range"] = Range(key, false) })];
        var body = new JsonObject
        {
            ["compare"] = new JsonArray([.. conditions.Select(Comparison)]),
            ["success"] = new JsonArray([.. writing, .. reading]),
        };
        var call = await CallAsync("/v3/kv/txn", body, writing.Length == 0, cancellation);
        EtcdAnswer answer = Answer(call, "responses");
        if (answer.Error is not null) return new EtcdTransactionAnswer(false, answer);
        IReadOnlyList<EtcdPair> found = [.. (call.Body?["responses"] as JsonArray ?? []).SelectMany(
            r => r?["response_range"]?["kvs"] as JsonArray ?? []).Select(Pair)];
        return new EtcdTransactionAnswer((bool?)call.Body?["succeeded"] == true, answer with { Pairs = found, Count = found.Count });
    }

    /// <summary>Status of the member that answers.</summary>
    public async Task<(JsonObject? Body, string? Error)> StatusAsync(CancellationToken cancellation) =>
        await CallForBodyAsync("/v3/maintenance/status", cancellation);

    /// <summary>
    /// Metrics without labels of the member that answers, by name. Empty if no member answers.
    /// </summary>
    public async Task<IReadOnlyDictionary<string, double>> MetricsAsync(CancellationToken cancellation)
    {
        var found = new SortedDictionary<string, double>(StringComparer.Ordinal);
        PoolResult result = await pool.SendAsync(q => new HttpRequestMessage(HttpMethod.Get, new Uri(q, "/metrics")), true, cancellation);
        if (result.Response is null) return found;
        using HttpResponseMessage response = result.Response;
        foreach (string line in (await TryReadAsync(response, cancellation) ?? "").Split('\n'))
        {
            if (line.StartsWith('#') || line.Split(' ') is not [var name, var value]) continue;
            if (double.TryParse(value, CultureInfo.InvariantCulture, out double number)) found[name] = number;
        }
        return found;
    }

    /// <summary>What the member that answers knows about its own health. Null if no member answers.</summary>
    internal async Task<MemberReport?> ReportAsync(CancellationToken cancellation)
    {
        PoolResult result = await pool.SendAsync(queen => MemberReportCodec.Request(new Uri(queen, "/metrics")), true, cancellation);
        using HttpResponseMessage? response = result.Response;
        try
        {
            return response is null ? null : await MemberReportCodec.ReadAsync(response, cancellation);
        }
        catch (Exception broken) when (broken is HttpRequestException or IOException)
        {
            return null;
        }
    }

    /// <summary>The release of the queen that answers. Null if none does.</summary>
    public async Task<HiveRelease?> ReleaseAsync(CancellationToken cancellation)
    {
        PoolResult result = await pool.SendAsync(q => new HttpRequestMessage(HttpMethod.Get, new Uri(q, "/version")), true, cancellation);
        using HttpResponseMessage? response = result.Response;
        if (response is not { IsSuccessStatusCode: true }) return null;
        try
        {
            var told = DeepJson.Parse(await response.Content.ReadAsStringAsync(cancellation)) as JsonObject;
            return HiveRelease.Of(told?["hive"]?.ToString(), told?["hiveCommit"]?.ToString());
        }
        catch (Exception broken) when (broken is HttpRequestException or System.Text.Json.JsonException)
        {
            return null;
        }
    }

    /// <summary>The members of the cluster. This is a linearizable read.</summary>
    public async Task<EtcdMembersAnswer> MembersAsync(CancellationToken cancellation) =>
        Members(await CallAsync("/v3/cluster/member/list", new JsonObject { ["linearizable"] = true }, true, cancellation));

    /// <summary>The members as the answering one knows them. This needs no majority.</summary>
    public async Task<EtcdMembersAnswer> KnownMembersAsync(CancellationToken cancellation) =>
        Members(await CallAsync("/v3/cluster/member/list", [], true, cancellation));

    /// <summary>
    /// Adds a member. It must be started with the id in <see cref="EtcdMembersAnswer.Added"/>. It
    /// counts in no quorum until it has the log.
    /// </summary>
    /// <param name="learner">True if it should stay a learner until it is promoted.</param>
    public async Task<EtcdMembersAnswer> AddMemberAsync(IEnumerable<string> peerUrls, bool learner, CancellationToken cancellation) =>
        Members(await CallAsync("/v3/cluster/member/add", new JsonObject
        {
            ["peerURLs"] = Texts(peerUrls),
            ["isLearner"] = learner,
        }, false, cancellation));

    /// <summary>Removes a member. Its id is never used again.</summary>
    public async Task<EtcdMembersAnswer> RemoveMemberAsync(ulong id, CancellationToken cancellation) =>
        Members(await CallAsync("/v3/cluster/member/remove", new JsonObject { ["ID"] = Text(id) }, false, cancellation));

    /// <summary>Makes a learner a voter, if it has the log.</summary>
    public async Task<EtcdMembersAnswer> PromoteMemberAsync(ulong id, CancellationToken cancellation) =>
        Members(await CallAsync("/v3/cluster/member/promote", new JsonObject { ["ID"] = Text(id) }, false, cancellation));

    /// <summary>
    /// Watches changes from a revision on (0: from now). Continues at the next revision after a
    /// broken connection.
    /// </summary>
    /// <exception cref="EtcdWatchException">The server ended the watch, for example because the
    /// revision was compacted.</exception>
    public async IAsyncEnumerable<EtcdChange> WatchAsync(
        byte[] key, bool prefix, long from, [EnumeratorCancellation] CancellationToken cancellation)
    {
        long next = from;
        while (!cancellation.IsCancellationRequested)
        {
            JsonObject create = Range(key, prefix);
            if (next > 0) create["start_revision"] = Text(next);
            byte[] body = Encoding.UTF8.GetBytes(new JsonObject { ["create_request"] = create }.ToJsonString());
            PoolResult opened = await pool.SendAsync(q =>
            {
                HttpRequestMessage request = Post(q, "/v3/watch", body);
                // Otherwise a member that is cut off keeps the watch.
                request.Headers.Add("hasleader", "true");
                return request;
            }, true, cancellation);
            Uri queen = pool.Preferred;
            if (opened.Response is not null)
            {
                using HttpResponseMessage response = opened.Response;
                await foreach (JsonObject result in LinesAsync(response, cancellation))
                {
                    if ((bool?)result["canceled"] == true) throw new EtcdWatchException(Why(result));
                    long at = Number(result["header"]?["revision"]);
                    if (next == 0 && at > 0) next = at + 1;
                    foreach (JsonNode? change in result["events"] as JsonArray ?? [])
                    {
                        EtcdPair pair = Pair(change?["kv"]);
                        next = Math.Max(next, pair.ModRevision + 1);
                        yield return new EtcdChange((string?)change?["type"] == "DELETE", pair);
                    }
                }
            }
            pool.Leave(queen);
            await Task.Delay(ReopenPause, TimeProvider.System, cancellation);
        }
    }

    public void Dispose() => pool.Dispose();

    private async Task<(JsonObject? Body, string? Error)> CallForBodyAsync(string path, CancellationToken cancellation)
    {
        (JsonObject? body, string? error, _) = await CallAsync(path, [], true, cancellation);
        return (body, error);
    }

    internal async Task<(JsonObject? Body, string? Error, bool NotDone)> CallAsync(
        string path, JsonObject body, bool repeatable, CancellationToken cancellation)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(body.ToJsonString());
        PoolResult result = await pool.SendAsync(q => Post(q, path, bytes), repeatable, cancellation);
        if (result.Response is null)
        {
            string fate = result.Fate == Fate.Unknown ? "the request may or may not have taken effect" : "nothing was changed";
            return (null, $"no answer, {fate} ({result.Problem})", result.Fate == Fate.NotDone);
        }
        using HttpResponseMessage response = result.Response;
        if (await TryReadAsync(response, cancellation) is not { } text)
        {
            return (null, "no answer, the request may or may not have taken effect (the connection ended within the answer)", false);
        }
        JsonObject? answer = TryParse(text);
        if (response.IsSuccessStatusCode && answer is not null) return (answer, null, false);
        return (answer, (string?)answer?["message"] ?? (string?)answer?["error"] ?? $"{(int)response.StatusCode} {text.Trim()}", false);
    }

    /// <summary>Null if the connection ends within the answer.</summary>
    private static async Task<string?> TryReadAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        try
        {
            return await response.Content.ReadAsStringAsync(cancellation);
        }
        catch (Exception cut) when (cut is HttpRequestException or IOException)
        {
            return null;
        }
    }

    /// <summary>
    /// Reads a stream of messages from one queen. A broken connection ends the stream without an
    /// error, so the caller must check that it is complete.
    /// </summary>
    /// <exception cref="EtcdStreamException">No queen answered, or the request was refused.</exception>
    internal async IAsyncEnumerable<TResponse> StreamAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, [EnumeratorCancellation] CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        using OpenStream<TResponse> stream = await OpenAsync(method, request, cancellation);
        await using IAsyncEnumerator<TResponse> messages = stream.ReadAsync(cancellation).GetAsyncEnumerator(cancellation);
        while (await Refusable(messages.MoveNextAsync())) yield return messages.Current;
    }

    private async Task<OpenStream<TResponse>> OpenAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        (OpenStream<TResponse>? stream, string problem) =
            await Refusable(new ValueTask<(OpenStream<TResponse>?, string)>(pool.OpenAsync(method, request, cancellation)));
        return stream ?? throw new EtcdStreamException($"no answer ({problem})");
    }

    /// <summary>Waits for an answer that may be a refusal.</summary>
    private static async ValueTask<T> Refusable<T>(ValueTask<T> answer)
    {
        try
        {
            return await answer;
        }
        catch (RpcException refused)
        {
            throw new EtcdStreamException(refused.Status.Detail, (int)refused.StatusCode);
        }
    }

    private static async IAsyncEnumerable<JsonObject> LinesAsync(
        HttpResponseMessage response, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (JsonObject line in MessagesAsync(response, cancellation))
        {
            if (line["result"] is JsonObject result) yield return result;
        }
    }

    private static async IAsyncEnumerable<JsonObject> MessagesAsync(
        HttpResponseMessage response, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellation), Encoding.UTF8);
        while (true)
        {
            string? line;
            try
            {
                line = await reader.ReadLineAsync(cancellation);
            }
            catch (Exception failure) when (failure is IOException or HttpRequestException)
            {
                yield break;
            }
            if (line is null) yield break;
            if (TryParse(line) is { } message) yield return message;
        }
    }

    private static HttpRequestMessage Post(Uri queen, string path, byte[] body) =>
        new(HttpMethod.Post, new Uri(queen, path)) { Content = new RequestBody(body, "application/json") };

    internal static JsonObject Range(byte[] key, bool prefix)
    {
        var range = new JsonObject { ["key"] = Convert.ToBase64String(FirstKey(key)) };
        if (prefix) range["range_end"] = Convert.ToBase64String(PrefixEnd(key));
        return range;
    }

    private static JsonObject Comparison(EtcdCondition condition)
    {
        var comparison = new JsonObject
        {
            ["key"] = Convert.ToBase64String(condition.Key),
            ["result"] = "EQUAL",
            ["target"] = condition.Value is null ? "MOD" : "VALUE",
        };
        if (condition.Value is { } value) comparison["value"] = Convert.ToBase64String(value);
        else comparison["mod_revision"] = Text(condition.ModRevision);
        return comparison;
    }

    /// <summary>The key itself, or the first possible key if it is empty.</summary>
    internal static byte[] FirstKey(byte[] key) => key.Length == 0 ? [0] : key;

    /// <summary>
    /// The first key after all keys with this prefix. A single 0 byte ("no end") if there is none.
    /// </summary>
    internal static byte[] PrefixEnd(byte[] prefix)
    {
        int last = prefix.Length - 1;
        while (last >= 0 && prefix[last] == 0xff) last--;
        if (last < 0) return [0];
        byte[] end = prefix[..(last + 1)];
        end[last]++;
        return end;
    }

    private static EtcdAnswer Answer((JsonObject? Body, string? Error, bool NotDone) call, string pairs)
    {
        if (call.Error is not null || call.Body is null)
        {
            return new EtcdAnswer(0, [], 0, call.Error ?? "empty answer") { NotDone = call.NotDone };
        }
        IReadOnlyList<EtcdPair> found = [.. (call.Body[pairs] as JsonArray ?? []).Select(Pair)];
        return new EtcdAnswer(Number(call.Body["header"]?["revision"]), found, Number(call.Body["count"] ?? call.Body["deleted"]), null);
    }

    internal static EtcdPair Pair(KeyValue pair) =>
        new(pair.Key.ToByteArray(), pair.Value.ToByteArray(), pair.CreateRevision, pair.ModRevision, pair.Version, pair.Lease);

    internal static EtcdPair Pair(JsonNode? node) => new(
        Convert.FromBase64String((string?)node?["key"] ?? ""), Convert.FromBase64String((string?)node?["value"] ?? ""),
        Number(node?["create_revision"]), Number(node?["mod_revision"]), Number(node?["version"]), Number(node?["lease"]));

    private static string Why(JsonObject result)
    {
        long compacted = Number(result["compact_revision"]);
        if (compacted > 0) return $"required revision has been compacted; the oldest kept is {compacted}";
        return (string?)result["cancel_reason"] is { Length: > 0 } reason ? reason : "the server ended the watch";
    }

    internal static long Number(JsonNode? node) =>
        long.TryParse(node?.ToString(), NumberStyles.Integer, CultureInfo.InvariantCulture, out long value) ? value : 0;

    internal static ulong Identity(JsonNode? node) =>
        ulong.TryParse(node?.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong value) ? value : 0;

    internal static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    internal static string Text(ulong number) => number.ToString(CultureInfo.InvariantCulture);

    private static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(t => (JsonNode)t)]);

    private static EtcdMembersAnswer Members((JsonObject? Body, string? Error, bool NotDone) call)
    {
        if (call.Error is not null || call.Body is null) return new EtcdMembersAnswer([], 0, call.Error ?? "empty answer");
        return new EtcdMembersAnswer(
            [.. (call.Body["members"] as JsonArray ?? []).Select(Member)], call.Body["member"] is { } added ? Member(added).Id : 0, null);
    }

    private static EtcdMember Member(JsonNode? node) => new(
        ulong.TryParse(node?["ID"]?.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong id) ? id : 0,
        (string?)node?["name"] ?? "", [.. (node?["peerURLs"] as JsonArray ?? []).Select(u => $"{u}")],
        [.. (node?["clientURLs"] as JsonArray ?? []).Select(u => $"{u}")], (bool?)node?["isLearner"] == true);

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

/// <summary>The server ended a watch. The message says why.</summary>
public sealed class EtcdWatchException(string message) : Exception(message);
