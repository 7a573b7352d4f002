using System.Diagnostics;
using Hive.Benchmarks.Wire;
using Hive.TestKit;

namespace Hive.Benchmarks.Etcd.Workloads;

/// <summary>
/// Sends puts at a steady rate over one connection to each member, without waiting for earlier
/// ones. The latency starts when the put was due, so that a pause of the servers affects all puts
/// that it delayed.
/// </summary>
internal sealed class PutStream(Target target)
{
    public int PerSecond { get; init; } = 300;

    /// <summary>Writes random keys among this many.</summary>
    public int Keys { get; init; } = KeySpace.Keys;

    /// <summary>Runs until the time is over and the parallel work has ended.</summary>
    public async Task<PutStreamResult> RunAsync(TimeSpan time, CancellationToken cancellation, Task? beside = null)
    {
        var connections = target.Connect(target.Endpoints.Count);
        var headers = Array.ConvertAll(connections, connection => connection.HeadersOf(EtcdMessages.Put));
        var random = new Random(1);
        var lateness = new Distribution();
        var pending = new List<Task<(long Ticks, bool Answered)>>();
        var began = Stopwatch.GetTimestamp();
        await SteadyPace.RunAsync(
            PerSecond, _ => Stopwatch.GetElapsedTime(began) < time || beside is { IsCompleted: false },
            (number, dueAt) =>
            {
                lateness.Add(Stopwatch.GetTimestamp() - dueAt);
                var to = number % connections.Length;
                pending.Add(PutAsync(connections[to], headers[to],
                    EtcdMessages.PutRequest(KeySpace.Key(random.Next(Keys)), KeySpace.Value(random)), dueAt));
            },
            cancellation);
        var latencies = new Distribution();
        long errors = 0;
        foreach (var (ticks, answered) in await Task.WhenAll(pending).WaitAsync(TimeSpan.FromSeconds(60), cancellation))
        {
            if (answered) latencies.Add(ticks);
            else errors++;
        }
        foreach (var connection in connections) await connection.DisposeAsync();
        return new PutStreamResult(latencies, errors, lateness);
    }

    private static async Task<(long Ticks, bool Answered)> PutAsync(Http2Connection connection, byte[] headers, byte[] request, long dueAt)
    {
        var call = new GrpcCall();
        var ended = call.Reset();
        connection.Start(call, headers, request, true);
        var answered = await ended;
        return (Stopwatch.GetTimestamp() - dueAt, answered);
    }
}

/// <param name="Latencies">Of successful puts, from the time when each was due.</param>
/// <param name="Lateness">How late each put was sent. This program causes it, not the members.</param>
internal readonly record struct PutStreamResult(Distribution Latencies, long Errors, Distribution Lateness);
