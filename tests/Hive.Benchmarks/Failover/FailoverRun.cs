using System.Globalization;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.TestKit;

namespace Hive.Benchmarks.Failover;

/// <summary>
/// Measures how long writes are interrupted if a leader fails, and whether there are unnecessary
/// elections. Uses three real processes with default settings. One client writes key after key; the
/// gap is the longest time between two acknowledgements.
/// </summary>
internal static class FailoverRun
{
    public const string Usage =
        """
        usage: Hive.Benchmarks failover [--kills N] [--graceful N] [--restarts N] [--steady MINUTES] [--writers N]
                 --kills      SIGKILL the leader so many times: median and worst write gap
                 --graceful   SIGTERM the leader so many times, likewise
                 --restarts   SIGKILL all queens so many times: from the start of the processes to the next acknowledged write
                 --steady     full load by --writers clients (64) for so many minutes: elections that happened
               Hive.Benchmarks failover --kills N --against PROGRAM
                 kills the leader of this build and of another one by turns
        """;

    /// <summary>
    /// Writes before the next leader is stopped. Until then the restarted queen has finished its
    /// warm-up, which delays writes by 50 to 90 ms on two processors.
    /// </summary>
    private const int Before = 600;

    /// <summary>Time between two checks of the time-outs under steady load.</summary>
    private static readonly TimeSpan SteadyLook = TimeSpan.FromSeconds(5);

    /// <summary>The gap is searched among this many writes after the leader was stopped.</summary>
    private const int After = 20;

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (args is ["--kills", var count, "--against", var other] && int.TryParse(count, CultureInfo.InvariantCulture, out int turns))
        {
            await ByTurnsAsync([Tool.Hive, Path.GetFullPath(other)], turns, cancellation);
            return 0;
        }
        if (!TryParse(args, out SortedDictionary<string, double> options))
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        await using TestCluster cluster = await TestCluster.StartAsync();
        await PrepareClientAsync(cluster, cancellation);
        var table = new FigureTable("Hive");
        if (options.TryGetValue("--kills", out double kills))
        {
            await GapsAsync(cluster, table, "leader killed", (int)kills, name => cluster.KillAsync(name), cancellation);
        }
        if (options.TryGetValue("--graceful", out double stops))
        {
            await GapsAsync(cluster, table, "leader stopped in order", (int)stops, cluster.StopAsync, cancellation);
        }
        if (options.TryGetValue("--restarts", out double restarts)) await RestartsAsync(cluster, table, (int)restarts, cancellation);
        cancellation.ThrowIfCancellationRequested();
        table.Print();
        if (options.TryGetValue("--steady", out double minutes))
        {
            await SteadyAsync(cluster, TimeSpan.FromMinutes(minutes), (int)options.GetValueOrDefault("--writers", 64), cancellation);
        }
        return 0;
    }

    /// <summary>
    /// The client fails over to each queen once before the measurement, so that its code is
    /// compiled.
    /// </summary>
    private static async Task PrepareClientAsync(TestCluster cluster, CancellationToken cancellation)
    {
        var nobody = new Uri("https://" + TestCluster.FreeAddresses(1)[0]);
        foreach (string queen in cluster.Queens)
        {
            using var client = new EtcdClient(new QueenPool([nobody, new Uri("https://" + cluster.EtcdAddress(queen))],
                cluster.Profile.LoadCredentials()));
            EtcdAnswer answer = await client.PutAsync("prepare"u8.ToArray(), "client"u8.ToArray(), cancellation);
            if (answer.Error is { } error) throw new InvalidOperationException($"{queen}: {error}");
        }
    }

    private static async Task GapsAsync(
        TestCluster cluster, FigureTable table, string what, int times, Func<string, Task> end, CancellationToken cancellation)
    {
        await using SteadyWriter writer = SteadyWriter.Start(cluster, $"{what}/");
        for (int i = 0; i < times && !cancellation.IsCancellationRequested; i++)
        {
            (double calm, double gap) = await GapAsync(cluster, writer, end);
            table.Add($"no fault: longest of {Before} writes, ms", 0, calm);
            table.Add($"{what}: gap in writes, ms", 0, gap);
        }
        await writer.MustAllBeThereAsync(cluster);
        Console.WriteLine($"{what}: all {writer.Count} acknowledged writes are there on every queen");
    }

    /// <summary>Ends the leader once and starts it again. Returns the longest gaps before and after its end.</summary>
    private static async Task<(double Calm, double Gap)> GapAsync(TestCluster cluster, SteadyWriter writer, Func<string, Task> end)
    {
        string leader = await cluster.LeaderAsync();
        double calm = writer.WorstGapSince(await writer.MoreAsync(Before, "before"));
        int before = writer.Count;
        await end(leader);
        await writer.MoreAsync(After, $"after {leader} was gone");
        double gap = writer.WorstGapSince(before);
        cluster.Start(leader);
        await cluster.UntilServingAsync(leader);
        return (calm, gap);
    }

    /// <summary>Each program has a cluster of its own. Only the one whose turn it is gets writes.</summary>
    private static async Task ByTurnsAsync(string[] programs, int times, CancellationToken cancellation)
    {
        await using TestCluster own = await TestCluster.CreateAsync(programs[0], [], queens: 3, drones: 0);
        await using TestCluster other = await TestCluster.CreateAsync(programs[1], [], queens: 3, drones: 0);
        TestCluster[] sides = [own, other];
        var table = new FigureTable(programs);
        foreach (TestCluster cluster in sides)
        {
            await cluster.StartAllAsync();
            await PrepareClientAsync(cluster, cancellation);
        }
        for (int i = 0; i < times && !cancellation.IsCancellationRequested; i++)
        {
            foreach ((int side, TestCluster cluster) in sides.Index())
            {
                await using SteadyWriter writer = SteadyWriter.Start(cluster, $"turn/{i}/");
                table.Add("leader killed: gap in writes, ms", side, (await GapAsync(cluster, writer, name => cluster.KillAsync(name))).Gap);
            }
        }
        table.Print();
    }

    private static async Task RestartsAsync(TestCluster cluster, FigureTable table, int times, CancellationToken cancellation)
    {
        for (int i = 0; i < times && !cancellation.IsCancellationRequested; i++)
        {
            await cluster.KillAsync([.. cluster.Queens]);
            long start = System.Diagnostics.Stopwatch.GetTimestamp();
            foreach (string queen in cluster.Queens) cluster.Start(queen);
            await using (SteadyWriter writer = SteadyWriter.Start(cluster, $"restart/{i}/")) await writer.MoreAsync(1, "after the restart");
            table.Add("all killed: from start to a write, ms", 0, System.Diagnostics.Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            foreach (string queen in cluster.Queens) await cluster.UntilServingAsync(queen);
        }
    }

    private static async Task SteadyAsync(TestCluster cluster, TimeSpan time, int writers, CancellationToken cancellation)
    {
        var before = await ElectionsAsync(cluster);
        List<SteadyWriter> clients = [.. Enumerable.Range(0, writers).Select(i => SteadyWriter.Start(cluster, $"steady/{i}/"))];
        long start = System.Diagnostics.Stopwatch.GetTimestamp();
        double longestTimeout = 0;
        while (System.Diagnostics.Stopwatch.GetElapsedTime(start) < time && !cancellation.IsCancellationRequested)
        {
            await Task.Delay(SteadyLook, cancellation);
            foreach (string queen in cluster.Queens)
            {
                longestTimeout = Math.Max(longestTimeout,
                    (await MetricsAsync(cluster, queen)).GetValueOrDefault("hive_raft_election_timeout_ticks"));
            }
        }
        double seconds = System.Diagnostics.Stopwatch.GetElapsedTime(start).TotalSeconds;
        int writes = clients.Sum(c => c.Count);
        double worst = clients.Max(c => c.WorstGapSince(0));
        foreach (SteadyWriter client in clients) await client.DisposeAsync();
        var after = await ElectionsAsync(cluster);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{writers} writers for {seconds:0} s: {writes / seconds:0} writes/s, longest gap of one of them {worst:0} ms; leaderships {after.Leaders - before.Leaders}, campaigns {after.Campaigns - before.Campaigns}, terms {after.Term - before.Term}, longest election time-out {longestTimeout * 10:0} ms"));
    }

    private static async Task<(double Leaders, double Campaigns, long Term)> ElectionsAsync(TestCluster cluster)
    {
        double leaders = 0, campaigns = 0;
        long term = 0;
        foreach (string queen in cluster.Queens)
        {
            var metrics = await MetricsAsync(cluster, queen);
            leaders += metrics["etcd_server_leader_changes_seen_total"];
            campaigns += metrics["hive_raft_campaigns_total"];
            using EtcdClient client = cluster.Etcd(queen);
            (System.Text.Json.Nodes.JsonObject? status, _) = await client.StatusAsync(CancellationToken.None);
            term = Math.Max(term, long.Parse($"{status!["raftTerm"]}", CultureInfo.InvariantCulture));
        }
        return (leaders, campaigns, term);
    }

    private static async Task<IReadOnlyDictionary<string, double>> MetricsAsync(TestCluster cluster, string queen)
    {
        using EtcdClient client = cluster.Etcd(queen);
        return await client.MetricsAsync(CancellationToken.None);
    }

    private static bool TryParse(string[] args, out SortedDictionary<string, double> options)
    {
        options = new SortedDictionary<string, double>(StringComparer.Ordinal);
        for (int i = 0; i + 1 < args.Length; i += 2)
        {
            if (args[i] is not ("--kills" or "--graceful" or "--restarts" or "--steady" or "--writers")) return false;
            if (!double.TryParse(args[i + 1], CultureInfo.InvariantCulture, out double value) || value <= 0) return false;
            options[args[i]] = value;
        }
        return args.Length > 0 && args.Length % 2 == 0;
    }
}
