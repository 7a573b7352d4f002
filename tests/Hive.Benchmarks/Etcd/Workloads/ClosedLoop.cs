using System.Diagnostics;
using Hive.Benchmarks.Wire;
using Hive.TestKit;

namespace Hive.Benchmarks.Etcd.Workloads;

/// <summary>
/// Clients in a closed loop: each sends its next request after the answer to the last one.
/// Connections are evenly distributed over the members. If there are fewer clients than members,
/// they change the member during the run, so that the position of the leader gives no advantage.
/// </summary>
/// <param name="request">Creates one request.</param>
internal sealed class ClosedLoop(string name, int clients, string method, Func<Random, byte[]> request) : IWorkload
{
    // The maximum number of connections. More clients share them, as in client libraries.
    private const int MaxConnections = 100;

    // Requests are created before the run and reused, because creating them would take processor time from the members.
    private const int Requests = 16_384;

    // Errors return at once. Without this pause, a broken server would appear to be fast.
    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private byte[][]? _requests;

    public string Name => name;

    public required IReadOnlyList<Goal> Goals { get; init; }

    /// <summary>All clients call over one connection, as the goroutines of a Go program do. It moves from member to member within a run.</summary>
    public bool SharesConnection { get; init; }

    public async Task<RunResult> RunAsync(Target target, RunTime time, CancellationToken cancellation)
    {
        _requests ??= Make();
        var floor = clients == 1 ? Baseline.FloorOfOneWrite() : (TimeSpan?)null;
        var members = target.Endpoints.Count;
        var connections = target.Connect(SharesConnection ? members : Math.Max(members, Math.Min(clients, MaxConnections)));
        var window = Window.After(time);
        var processor = new ProcessorClock(target);
        var running = new List<Task<Client>>(clients);
        for (var i = 0; i < clients; i++)
        {
            var client = new Client(clients < members || SharesConnection ? connections : [connections[i % connections.Length]], method,
                _requests, i);
            running.Add(Task.Run(() => client.RunAsync(window), cancellation));
        }
        await Task.Delay(time.WarmUp, cancellation);
        processor.Start();
        await Task.Delay(time.Measured, cancellation);
        var result = new RunResult();
        var used = new RunResult();
        var ended = await Task.WhenAll(running).WaitAsync(Timeout, cancellation);
        var all = new Distribution();
        foreach (var client in ended) client.AddTo(all);
        processor.Stop(used, all.Count);
        result.Add(Measure.Rate, all.Count / time.Measured.TotalSeconds);
        result.Add(Measure.P50, all.Percentile(0.5).TotalMilliseconds);
        result.Add(Measure.P99, all.Percentile(0.99).TotalMilliseconds);
        result.Add(Measure.Errors, ended.Sum(client => client.Errors));
        result.AddRange(used);
        if (floor is { } least)
        {
            var nearest = ended[0].PerConnection.Min(times => times.Percentile(0.5));
            result.Add(Measure.NearestP50, nearest.TotalMilliseconds);
            result.Add(Measure.OverFloor, nearest / least);
        }
        foreach (var connection in connections) await connection.DisposeAsync();
        return result;
    }

    private byte[][] Make()
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, Requests).Select(_ => request(random))];
    }

    /// <summary>The time in which calls count, in stopwatch ticks.</summary>
    private readonly record struct Window(long From, long Until)
    {
        public static Window After(RunTime time)
        {
            var from = Stopwatch.GetTimestamp() + (long)(time.WarmUp.TotalSeconds * Stopwatch.Frequency);
            return new Window(from, from + (long)(time.Measured.TotalSeconds * Stopwatch.Frequency));
        }

        /// <summary>
        /// The part of the window that contains this moment, if it is divided into equal parts.
        /// </summary>
        public int Part(long now, int parts) => Math.Clamp((int)((now - From) * parts / (Until - From)), 0, parts - 1);
    }

    private sealed class Client(Http2Connection[] connections, string method, byte[][] requests, int number)
    {
        private readonly Random _random = new(number);

        public List<Distribution> PerConnection { get; } = [.. connections.Select(_ => new Distribution())];

        public long Errors { get; private set; }

        public void AddTo(Distribution all)
        {
            foreach (var times in PerConnection) all.Add(times);
        }

        public async Task<Client> RunAsync(Window window)
        {
            var headers = connections[0].HeadersOf(method);
            var call = new GrpcCall();
            while (true)
            {
                var began = Stopwatch.GetTimestamp();
                if (began >= window.Until) return this;
                var part = connections.Length == 1 ? 0 : window.Part(began, connections.Length);
                var ended = call.Reset();
                connections[part].Start(call, headers, requests[_random.Next(requests.Length)], true);
                var answered = await ended;
                var now = Stopwatch.GetTimestamp();
                if (!answered)
                {
                    Errors++;
                    await Task.Delay(PauseAfterError);
                }
                else if (now >= window.From && now < window.Until)
                {
                    PerConnection[part].Add(now - began);
                }
            }
        }
    }
}
