using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;

namespace Hive.Benchmarks.Failover;

/// <summary>
/// Starts puts at a steady pace, at the members in turn. No put waits for an earlier one, so the
/// figures do not depend on a client's time-out.
/// </summary>
internal sealed class PacedWriter(IReadOnlyList<IPEndPoint> members, TimeSpan pace) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<Task<bool>> _puts = [];
    private readonly ConcurrentQueue<TimeSpan> _acknowledged = new();

    /// <summary>Writes for this time, and waits for the answers. Returns the acknowledged share in percent.</summary>
    public async Task<double> WriteAsync(TimeSpan time, CancellationToken cancellation)
    {
        for (TimeSpan end = _clock.Elapsed + time; _clock.Elapsed < end;) await StartPutAsync(cancellation);
        bool[] results = await TakeResultsAsync();
        return 100.0 * results.Count(isOk => isOk) / results.Length;
    }

    /// <summary>Returns the time until a new put is acknowledged, or null if none is within the limit.</summary>
    public async Task<TimeSpan?> UntilWrittenAsync(TimeSpan limit, CancellationToken cancellation)
    {
        _acknowledged.Clear();
        TimeSpan start = _clock.Elapsed;
        while (_acknowledged.IsEmpty && _clock.Elapsed - start < limit) await StartPutAsync(cancellation);
        _http.CancelPendingRequests();
        _ = await TakeResultsAsync();
        return _acknowledged.IsEmpty ? null : _acknowledged.Min() - start;
    }

    public void Dispose() => _http.Dispose();

    private async Task<bool[]> TakeResultsAsync()
    {
        bool[] results = await Task.WhenAll(_puts);
        _puts.Clear();
        return results;
    }

    private Task StartPutAsync(CancellationToken cancellation)
    {
        _puts.Add(TryPutAsync(members[_puts.Count % members.Count], cancellation));
        return Task.Delay(pace, cancellation);
    }

    private async Task<bool> TryPutAsync(IPEndPoint member, CancellationToken cancellation)
    {
        var put = new JsonObject { ["key"] = "aw==", ["value"] = "dg==" };
        using var body = new StringContent(put.ToJsonString(), null, "application/json");
        try
        {
            using HttpResponseMessage answer = await _http.PostAsync(new Uri($"http://{member}/v3/kv/put"), body, cancellation);
            if (answer.IsSuccessStatusCode) _acknowledged.Enqueue(_clock.Elapsed);
            return answer.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
