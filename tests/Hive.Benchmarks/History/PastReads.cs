using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Kubernetes;
using Hive.Client.Etcd;
using Hive.TestKit;
using static Hive.Benchmarks.History.BenchmarkCluster;

namespace Hive.Benchmarks.History;

/// <summary>
/// Reads old versions of single objects from a queen with a large store, first from its history and
/// then from its timeline.
/// </summary>
internal static class PastReads
{
    public const string Usage =
        """
               Hive.Benchmarks past [--hive PROGRAM] [--mebibytes 2048] [--reads 20]
                 time and additional memory to read an old version of one object in a large store
        """;

    private const int ObjectBytes = 256 * 1024, Writers = 4;

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--mebibytes", "--reads") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        (int mebibytes, int reads) = (options.Number("--mebibytes", 2048), options.Number("--reads", 20));
        // An object counts against the quota as stored and as decoded.
        var settings = new JsonObject { ["storeQuota"] = $"{(mebibytes * 8L) + 256}Mi" };
        TestCluster cluster = await TestCluster.CreateAsync(options.Hive, settings, queens: 1, drones: 0);
        await using ApiTarget queen = await StartAsync(cluster, "hive");
        using HttpClient client = queen.Connect(0);
        await FillAsync(cluster, client, mebibytes, cancellation);
        var versions = new List<(string Path, string Value)>();
        for (int number = 0; number < reads; number++)
        {
            string name = $"read-{number}", value = $"{number}{new string('o', 1000)}";
            JsonNode made = JsonNode.Parse(await WriteAsync(client, name, value, isNew: true, cancellation))!;
            await WriteAsync(client, name, "new", isNew: false, cancellation);
            versions.Add(($"/history/{made["metadata"]!["resourceVersion"]}{Maps}/{name}", value));
        }
        Console.WriteLine($"a store of {mebibytes} MiB, {reads} objects | first read | median | slowest | most memory for one read | goal");
        await MeasureAsync("from the store's history", client, queen.Processes[0], versions, isTimeline: false, cancellation);
        (await cluster.HiveAsync("kv", "retention", "--revisions", "1")).Must();
        await Poll.UntilAsync(async () =>
        {
            await WriteAsync(client, "read-0", $"{Stopwatch.GetTimestamp()}", isNew: false, cancellation);
            JsonNode reach = await GetAsync(client, "/hive/v1/timeline?limit=1", cancellation);
            return (long)reach["exactRevision"]! > long.Parse(versions[^1].Path.Split('/')[2], CultureInfo.InvariantCulture) + 1;
        }, "the compaction");
        await MeasureAsync("from the timeline", client, queen.Processes[0], versions, isTimeline: true, cancellation);
        return 0;
    }

    /// <summary>An eighth of the data is ConfigMaps beside the objects that are read, and the rest is keys of etcd clients.</summary>
    private static async Task FillAsync(TestCluster cluster, HttpClient client, int mebibytes, CancellationToken cancellation)
    {
        using EtcdClient etcd = cluster.Etcd();
        string value = new('x', ObjectBytes);
        byte[] bytes = Encoding.UTF8.GetBytes(value);
        await Parallel.ForAsync(0, (int)(((long)mebibytes << 20) / ObjectBytes),
            new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = cancellation }, async (number, stop) =>
            {
                if (number % 8 == 0) await WriteAsync(client, $"fill-{number}", value, isNew: true, stop);
                else if ((await etcd.PutAsync(Encoding.UTF8.GetBytes($"fill/{number}"), bytes, stop)).Error is { } error)
                {
                    throw new InvalidOperationException($"the store cannot be filled: {error}");
                }
            });
    }

    private static async Task MeasureAsync(
        string source, HttpClient client, int process, List<(string Path, string Value)> versions, bool isTimeline,
        CancellationToken cancellation)
    {
        var times = new List<double>();
        long memory = 0;
        foreach ((string path, string value) in versions)
        {
            // This makes the kernel forget the process's highest resident size so far.
            await File.WriteAllTextAsync($"/proc/{process}/clear_refs", "5", cancellation);
            long before = PeakKibibytes(process), began = Stopwatch.GetTimestamp();
            using HttpResponseMessage answer = await client.GetAsync(new Uri(path, UriKind.Relative), cancellation);
            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            memory = Math.Max(memory, PeakKibibytes(process) - before);
            string text = await answer.Content.ReadAsStringAsync(cancellation);
            if (!text.Contains(value, StringComparison.Ordinal) || answer.Headers.Warning.Count > 0 != isTimeline)
            {
                throw new InvalidOperationException($"{path} was not answered {source}: {text}");
            }
        }
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{source} | {times[0]:F1} ms | {Distribution.Median(times):F1} ms "
            + $"| {times.Max():F1} ms | {memory / 1024.0:F1} MiB | at most 100 ms and 10 MiB"));
    }

    private static long PeakKibibytes(int process) => long.Parse(
        File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith("VmHWM:", StringComparison.Ordinal))[6..^2],
        CultureInfo.InvariantCulture);
}
