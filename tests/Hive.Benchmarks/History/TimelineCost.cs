using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Kubernetes;
using Hive.Client.Etcd;
using Hive.TestKit;
using static Hive.Benchmarks.History.BenchmarkCluster;

namespace Hive.Benchmarks.History;

/// <summary>Two clusters, one with the timeline and one without, take the same writes by turns.</summary>
internal static class TimelineCost
{
    public const string Usage =
        """
               Hive.Benchmarks timeline [--hive PROGRAM] [--rounds 5] [--seconds 3] [--clients 16] [--queens 3] [--only pods]
                 the rate of etcd puts, updates of ConfigMaps and creations of pods, with the timeline on and off
        """;

    private sealed record Side(TestCluster Cluster, ApiTarget Target, ApiLoad Pods);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--rounds", "--seconds", "--clients", "--queens", "--only") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        (int rounds, int clients, TimeSpan duration) =
            (options.Number("--rounds", 5), options.Number("--clients", 16), TimeSpan.FromSeconds(options.Number("--seconds", 3)));
        var sides = new List<Side>();
        try
        {
            foreach (string keep in (string[])["14d", "0s"])
            {
                TestCluster cluster = await TestCluster.CreateAsync(options.Hive, [], options.Number("--queens", 3), drones: 0);
                ApiTarget target = await StartAsync(cluster, keep);
                sides.Add(new Side(cluster, target, new ApiLoad(target)));
                (await cluster.HiveAsync("config", "set", "keepTimeline", keep)).Must();
                await sides[^1].Pods.PrepareAsync(cancellation);
                using HttpClient client = target.Connect(0);
                for (int number = 0; number < clients; number++) await WriteAsync(client, $"map-{number}", "", isNew: true, cancellation);
            }
            Console.WriteLine($"{clients} clients, medians of {rounds} runs by turns | on | off | cost (least to most) | goal");
            Task RowAsync(string name, Func<Side, Task<double>> run) =>
                name.Contains(options.Text("--only") ?? "", StringComparison.Ordinal) ? CompareAsync(name, sides, rounds, run)
                    : Task.CompletedTask;

            await RowAsync("etcd puts", side => PutAsync(side, clients, duration, cancellation));
            await RowAsync("updates of ConfigMaps", side => UpdateAsync(side, clients, duration, cancellation));
            await RowAsync("creations of pods", async side =>
            {
                await side.Pods.ClearAsync(cancellation);
                return await side.Pods.CreateAsync(clients, duration, cancellation);
            });
            await CheckAsync(sides[0], sides[1], cancellation);
            return 0;
        }
        finally
        {
            foreach (Side side in sides) await side.Target.DisposeAsync();
        }
    }

    private static async Task CompareAsync(string name, List<Side> sides, int rounds, Func<Side, Task<double>> run)
    {
        List<double>[] rates = [[], []];
        // The first run warms up and does not count.
        for (int round = 0; round <= rounds; round++)
        {
            foreach (int which in (int[])[round % 2, 1 - (round % 2)])
            {
                double rate = await run(sides[which]);
                if (round > 0) rates[which].Add(rate);
            }
        }
        double[] costs = [.. rates[0].Zip(rates[1], (on, off) => 100 * (1 - (on / off)))];
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name} | {Distribution.Median(rates[0]):N0} /s | {Distribution.Median(rates[1]):N0} /s "
            + $"| {Distribution.Median(costs):F1} % ({costs.Min():F1} to {costs.Max():F1}) | at most 5 %"));
    }

    private static Task<double> PutAsync(Side side, int clients, TimeSpan duration, CancellationToken cancellation)
    {
        byte[] value = new byte[256];
        return RateAsync(clients, duration, number => side.Cluster.Etcd(side.Cluster.Queens[number % side.Cluster.Queens.Count]),
            async (etcd, number) =>
            {
                EtcdAnswer answer = await etcd.PutAsync(Encoding.UTF8.GetBytes($"key-{number}"), value, cancellation);
                if (answer.Error is not null) throw new InvalidOperationException($"a put failed: {answer.Error}");
            });
    }

    private static Task<double> UpdateAsync(Side side, int clients, TimeSpan duration, CancellationToken cancellation)
    {
        string rest = new('x', 1000);
        return RateAsync(clients, duration, number => side.Target.Connect(number),
            (client, number) => WriteAsync(client, $"map-{number}", $"{Stopwatch.GetTimestamp()}{rest}", isNew: false, cancellation));
    }

    /// <summary>Each client writes again as soon as it has its answer. Its first write opens the connection, and does not count.</summary>
    private static async Task<double> RateAsync<T>(int clients, TimeSpan duration, Func<int, T> connect, Func<T, int, Task> write)
        where T : IDisposable
    {
        T[] connections = [.. Enumerable.Range(0, clients).Select(connect)];
        try
        {
            await Task.WhenAll(connections.Select(write));
            long began = Stopwatch.GetTimestamp();
            int[] counts = await Task.WhenAll(connections.Select(async (connection, number) =>
            {
                int count = 0;
                for (; Stopwatch.GetElapsedTime(began) < duration; count++) await write(connection, number);
                return count;
            }));
            return counts.Sum() / Stopwatch.GetElapsedTime(began).TotalSeconds;
        }
        finally
        {
            foreach (T connection in connections) connection.Dispose();
        }
    }

    /// <summary>A timeline that has failed or dropped changes would look cheap.</summary>
    private static async Task CheckAsync(Side on, Side off, CancellationToken cancellation)
    {
        for (int queen = 0; queen < on.Cluster.Queens.Count; queen++)
        {
            using HttpClient with = on.Target.Connect(queen), without = off.Target.Connect(queen);
            string metrics = await with.GetStringAsync(new Uri("/metrics", UriKind.Relative), cancellation);
            JsonNode none = await GetAsync(without, "/hive/v1/timeline", cancellation);
            if (!metrics.Contains("\nhive_timeline_gaps 0\n", StringComparison.Ordinal)
                || !metrics.Contains("\nhive_timeline_failures_total 0\n", StringComparison.Ordinal)
                || none["entries"]!.AsArray().Count > 0)
            {
                throw new InvalidOperationException("the figures do not count: a timeline is incomplete, or was not turned off");
            }
        }
    }
}
