using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.TestKit;

namespace Hive.Benchmarks.Churn;

/// <summary>Repeats the same work for hours, and tells whether anything that queens and drones use goes on growing.</summary>
internal static class ChurnRun
{
    public const string Usage =
        """
        usage: Hive.Benchmarks churn [--hive PROGRAM] [--minutes 120]
                 rollouts, Jobs, definitions, watches and leader kills; exit code 1 if memory, descriptors, mounts, rules or disk use grow
        """;

    /// <summary>A figure has levelled off if its median in the last quarter of the run is at most this much above the one before.</summary>
    private const double Tolerance = 1.1;

    /// <summary>Memory has a lower tolerance, because a slow leak adds only a few percent in a quarter.</summary>
    private const double MemoryTolerance = 1.03;

    /// <summary>This queen is never killed, because a restart would hide its growth.</summary>
    private const string Spared = "queen-1";

    private const int CyclesPerKill = 5, LeastSamples = 8;

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--minutes") is not { } options || !Environment.IsPrivilegedProcess)
        {
            await Console.Error.WriteLineAsync($"{Usage}\nRun it as root, with tests/isolated.");
            return 2;
        }
        await using TestCluster cluster = await TestCluster.CreateAsync(options.Hive, [], queens: 3, drones: 1);
        string pods = Path.Combine(cluster.Folder, cluster.Drones[0], "pods");
        await cluster.StartAllAsync();
        // The timeline grows until it has its size. With the default, that would take a day.
        (await cluster.HiveAsync("config", "set", "timelineSize", "8Mi")).Must();
        var samples = new List<OrderedDictionary<string, double>>();
        long began = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(began).TotalMinutes < options.Number("--minutes", 120) || samples.Count < LeastSamples)
        {
            await new ChurnCycle(cluster, samples.Count, cancellation).RunAsync();
            await Poll.UntilAsync(() => Directory.GetDirectories(pods).Length == 0, "the drone has removed all pods");
            samples.Add(await Usages.ReadAsync(cluster, Spared, cluster.Drones[0]));
            if (samples.Count == 1) Console.WriteLine($"minute | {string.Join(" | ", samples[0].Keys)}");
            double[] row = [Stopwatch.GetElapsedTime(began).TotalMinutes, .. samples[^1].Values];
            Console.WriteLine(string.Join(" | ", row.Select(value => $"{value:0.#}")));
            if (samples.Count % CyclesPerKill == 0) await KillLeaderAsync(cluster);
        }
        return Report(samples) ? 0 : 1;
    }

    private static async Task KillLeaderAsync(TestCluster cluster)
    {
        string leader = await cluster.LeaderAsync();
        if (leader == Spared)
        {
            leader = cluster.Queens[^1];
            using EtcdClient next = cluster.Etcd(leader);
            (JsonObject? status, _) = await next.StatusAsync(CancellationToken.None);
            string id = $"{status?["header"]?["member_id"]}";
            (await cluster.EtcdctlAsync(Spared, "move-leader", $"{ulong.Parse(id, CultureInfo.InvariantCulture):x}")).Must();
        }
        await cluster.KillAsync(leader);
        cluster.Start(leader);
        await cluster.UntilServingAsync(leader);
    }

    /// <summary>False if a figure grows.</summary>
    private static bool Report(List<OrderedDictionary<string, double>> samples)
    {
        bool isLevel = true;
        Console.WriteLine($"median of {samples.Count} cycles | first quarter | second | third | last | verdict");
        foreach (string name in samples[0].Keys)
        {
            double[] values = [.. samples.Select(sample => sample[name])];
            double[] quarters =
                [.. Enumerable.Range(0, 4).Select(
                    at => Distribution.Median(values[(values.Length * at / 4)..(values.Length * (at + 1) / 4)]))];
            double tolerance = name.EndsWith(Usages.Memory, StringComparison.Ordinal) ? MemoryTolerance : Tolerance;
            bool grows = quarters[3] > quarters[2] * tolerance;
            isLevel &= !grows;
            Console.WriteLine($"{name} | {string.Join(" | ", quarters.Select(value => $"{value:#,0.#}"))} | {(grows ? "grows" : "level")}");
        }
        return isLevel;
    }
}
