using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Grpc.Net.Client;
using Hive.Primitives;

namespace Hive.Client.Connections;

/// <summary>What is known about the outcome of a request.</summary>
public enum Fate
{
    /// <summary>There was an answer.</summary>
    Answered,

    /// <summary>
    /// The request certainly did not take effect. Either no queen was reached, or each refused it
    /// before proposing it.
    /// </summary>
    NotDone,

    /// <summary>The request was sent, and may or may not take effect. The client never repeats it.</summary>
    Unknown,
}

/// <summary>The result of a request: a response, or the reason why there is none.</summary>
public readonly record struct PoolResult(HttpResponseMessage? Response, Fate Fate, string Problem)
{
    /// <summary>See <see cref="SessionPlace.Left"/>, for the queen that has answered.</summary>
    internal CancellationToken Left { get; init; }
}

/// <summary>
/// Sends requests to the queens with automatic fail-over. If a queen cannot be reached or has no
/// leader, the next one is tried. Reads are always repeated. Writes are repeated only if they
/// certainly did not take effect.
/// </summary>
public sealed partial class QueenPool : IDisposable
{
    /// <summary>How long the pool tries before it gives up. Long enough for several elections.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// A pool asks its first queen again after one to two times this. Otherwise all clients would be at the same queen after each queen
    /// was restarted once.
    /// </summary>
    private static readonly TimeSpan Absence = TimeSpan.FromMinutes(10);

    /// <summary>The spare connection is used after one to two times this, so that it is not closed as idle.</summary>
    private static readonly TimeSpan SpareUse = TimeSpan.FromSeconds(20);

    private readonly HttpClient _http;
    private readonly TimeProvider _clock;
    private readonly TimeSpan _timeout;
    private readonly QueenAddresses _addresses;
    private readonly ConcurrentDictionary<Uri, GrpcChannel> _channels = new();
    private readonly Uri _first;
    private readonly StreamSpread _spread;
    private readonly SessionPlace _session = new();
    private readonly TimeSpan _absence = Absence * (1 + Random.Shared.NextDouble());
    private Uri _preferred;
    private long _leftFirst;

    /// <param name="timeout">How long to try. With zero, each request is tried once. Default:
    /// <see cref="Timeout"/>.</param>
    public QueenPool(IReadOnlyList<Uri> queens, ClientCredentials credentials, TimeProvider? clock = null, TimeSpan? timeout = null)
        : this(new QueenAddresses(queens), credentials, clock, timeout)
    {
    }

    /// <summary>A pool that also uses queens whose addresses are learnt later.</summary>
    /// <param name="first">Number of the queen to begin with. Drones choose different ones, so that all queens serve
    /// some.</param>
    public QueenPool(
        QueenAddresses addresses, ClientCredentials credentials, TimeProvider? clock = null, TimeSpan? timeout = null, int first = 0)
        : this(addresses, ClientHandlers.Create(credentials), credentials.Token, clock, timeout, first)
    {
    }

    /// <summary>For tests, with a handler that replaces the network.</summary>
    public QueenPool(
        IReadOnlyList<Uri> queens, HttpMessageHandler handler, string? token = null, TimeProvider? clock = null, TimeSpan? timeout = null)
        : this(new QueenAddresses(queens), handler, token, clock, timeout, first: 0)
    {
    }

    internal QueenPool(
        QueenAddresses addresses, HttpMessageHandler handler, string? token, TimeProvider? clock, TimeSpan? timeout, int first)
    {
        _addresses = addresses;
        _first = _preferred = addresses.Known[first % addresses.Known.Count];
        _clock = clock ?? TimeProvider.System;
        _spread = new StreamSpread(_clock);
        _timeout = timeout ?? Timeout;
        _http = new HttpClient(handler) { Timeout = System.Threading.Timeout.InfiniteTimeSpan };
        if (token is not null) _http.DefaultRequestHeaders.Authorization = new("Bearer", token);
    }

    /// <summary>The queen to which requests are sent first.</summary>
    public Uri Preferred => Volatile.Read(ref _preferred);

    /// <summary>All known queens, in their original order.</summary>
    public IReadOnlyList<Uri> Queens => _addresses.Known;

    /// <summary>
    /// After a queen has failed, each watch is opened again at a random moment within this time. Default: zero. A drone sets what its
    /// queen advises.
    /// </summary>
    public TimeSpan WatchSpread
    {
        get => _spread.Window;
        set => _spread.Window = value;
    }

    /// <summary>Sends a request. Returns after the response headers have arrived.</summary>
    /// <param name="make">Creates the request for a queen's base address. Called once for each
    /// attempt.</param>
    /// <param name="repeatable">True for reads, and for writes that may safely happen twice.</param>
    /// <param name="patience">If a queen has not answered a repeatable request after this time, the next one is
    /// asked too. Any other request is given up. Null: wait for the queen. With patience, the caller repeats the
    /// request soon, so a queen that refuses it is asked once more before the next one.</param>
    public async Task<PoolResult> SendAsync(
        Func<Uri, HttpRequestMessage> make, bool repeatable, CancellationToken cancellation, TimeSpan? patience = null)
    {
        Task<Attempt<HttpResponseMessage>> At(Uri queen) =>
            repeatable && patience is null ? ReadAsync(queen, make, cancellation) : AttemptAsync(queen, make, patience, cancellation);
        Attempt<HttpResponseMessage> last = repeatable && patience is { } headStart ? await RepeatAsync(make, headStart, cancellation)
            : _choice is not null && patience is null ? await TryCheckedAsync(_choice, At, repeatable, cancellation)
            : await TryQueensAsync(Preferred, At, repeatable, cancellation);
        return ResultOf(await LacksSpaceAsync(last, cancellation) ? await FindSpaceAsync(last, At, cancellation) : last);
    }

    private static PoolResult ResultOf(Attempt<HttpResponseMessage> last) => new(last.Answer, last.Fate, last.Problem) { Left = last.Left };

    /// <summary>Sends a read that stays open for long. It waits once for its moment within <see cref="WatchSpread"/>.</summary>
    internal async Task<PoolResult> WatchAsync(Func<Uri, HttpRequestMessage> make, CancellationToken cancellation)
    {
        TimeSpan? wait = _spread.Draw();
        if (wait is null && WatchSpread > TimeSpan.Zero)
        {
            Attempt<HttpResponseMessage> first = await ReadAsync(Preferred, make, cancellation);
            if (first.Answer is not null) return ResultOf(first);
            _spread.NoteFailure();
            wait = _spread.Draw();
        }
        await Task.Delay(wait ?? TimeSpan.Zero, _clock, cancellation);
        if (WatchSpread <= LongestPause) return await SendAsync(make, repeatable: true, cancellation);
        // Without a majority all queens refuse watches. The retries of many drones must not delay the election.
        return ResultOf(await TryQueensAsync(Preferred, queen => ReadAsync(queen, make, cancellation), repeatable: true, cancellation,
            evenPause: WatchSpread));
    }

    /// <summary>Prefers the next queen, because this one has ended a stream.</summary>
    internal void Leave(Uri queen) => Prefer(_addresses.After(queen), queen);

    /// <summary>The connection of a watch has broken.</summary>
    internal void NoteBrokenWatch() => _spread.NoteFailure();

    /// <summary>
    /// Keeps a connection to the queen that is next in turn, until cancelled. When a queen dies, its
    /// clients then need no TLS handshakes, which would take the other queens seconds in a large cluster.
    /// </summary>
    public async Task KeepSpareAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                await Task.Delay(NextSparePause(), _clock, cancellation);
                await UseSpareAsync(cancellation);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The client is stopping.
        }
    }

    internal static TimeSpan NextSparePause() => SpareUse * (1 + Random.Shared.NextDouble());

    /// <summary>Sends one request to the next queen in turn that answers.</summary>
    internal async Task UseSpareAsync(CancellationToken cancellation)
    {
        Uri next = Preferred;
        for (int others = _addresses.Known.Count - 1; others > 0; others--)
        {
            next = _addresses.After(next);
            using HttpResponseMessage? answer = (await AttemptAsync(next,
                queen => new HttpRequestMessage(HttpMethod.Get, new Uri(queen, "/livez")), Timeout, cancellation)).Answer;
            if (answer is not null) return;
        }
    }

    /// <summary>
    /// Begins a streaming read over gRPC, and waits for its first message. The stream is null if no
    /// queen could be reached.
    /// </summary>
    /// <exception cref="RpcException">A queen refused the request.</exception>
    internal async Task<(OpenStream<TResponse>? Stream, string Problem)> OpenAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        Task<Attempt<OpenStream<TResponse>>> At(Uri queen) => AttemptAsync(Channel(queen), method, request, cancellation);
        Attempt<OpenStream<TResponse>> last = _choice is not null
            ? await TryCheckedAsync(_choice, At, repeatable: true, cancellation)
            : await TryQueensAsync(Preferred, At, repeatable: true, cancellation);
        return (last.Answer, last.Problem);
    }

    public void Dispose()
    {
        foreach (GrpcChannel channel in _channels.Values) channel.Dispose();
        _http.Dispose();
    }

    /// <summary>Tries one queen after the other, until one answers or the time-out ends.</summary>
    /// <param name="since">The start of the time-out. Default: now.</param>
    /// <param name="evenPause">The pause after all queens have failed. Default: a short one that grows.</param>
    private async Task<Attempt<T>> TryQueensAsync<T>(
        Uri queen, Func<Uri, Task<Attempt<T>>> attempt, bool repeatable, CancellationToken cancellation,
        long? since = null, TimeSpan? evenPause = null)
        where T : class
    {
        long start = since ?? _clock.GetTimestamp();
        TimeSpan pause = FirstPause;
        var problems = new SortedDictionary<string, string>(StringComparer.Ordinal);
        Uri preferred = Preferred;
        for (int attempts = 1; ; attempts++)
        {
            Attempt<T> one = await attempt(queen);
            if (one.Answer is not null)
            {
                Prefer(queen, preferred);
                return one;
            }
            problems[queen.Authority] = one.Problem;
            queen = _addresses.After(queen);
            bool tired = _clock.GetElapsedTime(start) >= _timeout;
            if (tired || (one.Fate == Fate.Unknown && !repeatable))
            {
                Prefer(queen, preferred);
                return new Attempt<T>(null, one.Fate, string.Join("; ", problems.Select(p => $"{p.Key}: {p.Value}")));
            }
            if (attempts % _addresses.Known.Count != 0) continue;
            await Task.Delay(evenPause ?? pause, _clock, cancellation);
            pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
        }
    }

    /// <summary>
    /// Sends further requests to this queen, unless another request has already changed the preferred one. While no queen answers, because
    /// the cluster has no leader, clients stay where they are.
    /// </summary>
    private void Prefer(Uri queen, Uri before)
    {
        if (queen == before || Interlocked.CompareExchange(ref _preferred, queen, before) != before) return;
        _spread.NoteFailure();
        if (before == _first) Volatile.Write(ref _leftFirst, _clock.GetTimestamp());
    }

    /// <summary>Whether it is time to try the first queen again. True once for each absence.</summary>
    private bool IsReturnDue()
    {
        if (Preferred == _first || _clock.GetElapsedTime(Volatile.Read(ref _leftFirst)) < _absence) return false;
        Volatile.Write(ref _leftFirst, _clock.GetTimestamp());
        return true;
    }

    /// <summary>An attempt that is given up when the session leaves its queen.</summary>
    private async Task<Attempt<HttpResponseMessage>> ReadAsync(
        Uri queen, Func<Uri, HttpRequestMessage> make, CancellationToken cancellation)
    {
        CancellationToken left = _session.Left(queen);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, left);
        try
        {
            return await AttemptAsync(queen, make, patience: null, ending.Token) with { Left = left };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new(null, Fate.Unknown, "the session has moved to another queen");
        }
    }

    private async Task<Attempt<HttpResponseMessage>> AttemptAsync(
        Uri queen, Func<Uri, HttpRequestMessage> make, TimeSpan? patience, CancellationToken cancellation)
    {
        using CancellationTokenSource? limit = patience is null ? null : CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        if (patience is { } time) limit!.CancelAfter(time);
        try
        {
            using HttpRequestMessage request = make(queen);
            // All requests share one connection, because a TLS handshake takes a queen much longer than a request. Only a WebSocket needs
            // its own.
            if (request.Headers.Upgrade.Count == 0) request.Version = HttpVersion.Version20;
            HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead,
                limit?.Token ?? cancellation);
            if (!IsRefusedUntouched(response)) return new(response, Fate.Answered, "");
            using (response) return new(null, Fate.NotDone, await WhyAsync(response, limit?.Token ?? cancellation)) { IsRefusal = true };
        }
        catch (HttpRequestException failure)
        {
            return new(null, MayBeSent(failure) ? Fate.Unknown : Fate.NotDone, Innermost(failure));
        }
        catch (OperationCanceledException) when (limit?.IsCancellationRequested == true && !cancellation.IsCancellationRequested)
        {
            return new(null, Fate.Unknown, "no answer in time");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // Only connecting has its own time-out here, so the request was not sent.
            return new(null, Fate.NotDone, "no connection in time");
        }
    }

    private static async Task<Attempt<OpenStream<TResponse>>> AttemptAsync<TRequest, TResponse>(
        GrpcChannel channel, Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation)
        where TRequest : class
        where TResponse : class
    {
        AsyncServerStreamingCall<TResponse> call = channel.CreateCallInvoker()
            .AsyncServerStreamingCall(method, null, new CallOptions(cancellationToken: cancellation), request);
        try
        {
            return new(new OpenStream<TResponse>(call, await call.ResponseStream.MoveNext(cancellation)), Fate.Answered, "");
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unavailable || failure.Status.DebugException is not null)
        {
            call.Dispose();
            return new(null, Fate.NotDone, failure.Status.DebugException is { } cause ? Innermost(cause) : failure.Status.Detail);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            call.Dispose();
            return new(null, Fate.NotDone, "no connection in time");
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }

    private GrpcChannel Channel(Uri queen) => _channels.GetOrAdd(
        queen, address => GrpcChannel.ForAddress(address, new GrpcChannelOptions
        {
            HttpClient = _http,
            MaxReceiveMessageSize = null,
            ThrowOperationCanceledOnCancellation = true,
        }));

    /// <summary>With 503 and Retry-After, a queen guarantees that nothing was proposed.</summary>
    private static bool IsRefusedUntouched(HttpResponseMessage response) =>
        response.StatusCode == HttpStatusCode.ServiceUnavailable && response.Headers.RetryAfter is not null;

    private static async Task<string> WhyAsync(HttpResponseMessage refusal, CancellationToken cancellation)
    {
        string status = $"{(int)refusal.StatusCode} {refusal.ReasonPhrase}";
        try
        {
            var body = DeepJson.Parse(await refusal.Content.ReadAsStringAsync(cancellation)) as JsonObject;
            return body?["message"] is { } message ? $"{status}: {message}" : status;
        }
        catch (Exception unread) when (unread is HttpRequestException or JsonException)
        {
            return status;
        }
    }

    internal static bool MayBeSent(HttpRequestException failure) =>
        failure.HttpRequestError is not (HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
            or HttpRequestError.SecureConnectionError);

    private static string Innermost(Exception failure)
    {
        while (failure is not AuthenticationException && failure.InnerException is { } inner) failure = inner;
        return failure is SocketException socket ? socket.SocketErrorCode.ToString() : failure.Message;
    }

    /// <summary>What one queen answered, or why it did not.</summary>
    private readonly record struct Attempt<T>(T? Answer, Fate Fate, string Problem)
        where T : class
    {
        /// <summary>True if the queen has answered that it cannot serve the request now.</summary>
        public bool IsRefusal { get; init; }

        /// <inheritdoc cref="PoolResult.Left"/>
        public CancellationToken Left { get; init; }
    }
}
