using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Nodes;
using Hive.Benchmarks.Scheduling;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Control;
using Hive.Objects;
using Hive.TestKit;
using ApiAnswer = Hive.Client.Kubernetes.ApiAnswer;
using WatchEvent = Hive.Client.Kubernetes.WatchEvent;

namespace Hive.Benchmarks.Scale;

/// <summary>
/// A large cluster: real queens as processes, simulated drones, and pods that run. Prints times of API calls, memory, and what happens when
/// the leader is killed.
/// </summary>
internal static class ScaleRun
{
    public const string Usage =
        """
        usage: Hive.Benchmarks scale [--hive PROGRAM] [--nodes 2500] [--pods 75000] [--services 20] [--seconds 30] [--rounds 1]
                 [--rest 0] [--timeout 4s] [--queen-cores LIST] [--drone-cores LIST] [--within SECONDS]
                 three queens with simulated drones that follow pods, nodes and Services of 100 pods: times of API calls, memory,
                 processor time, and what happens when the leader is killed, once a round. --rest is the seconds between its return
                 and the next round, in which its drones return too. --timeout is the setting nodeTimeout. The lists of cores are
                 those of taskset. With --within, the run fails if a session is lost or a pod takes longer to be placed
        """;

    private const int PodsOfOneOwner = 100, Together = 64, Loaders = 8;

    /// <summary>Has room for 8,192 nodes.</summary>
    private const string PodRange = "10.64.0.0/11";

    private static readonly TimeSpan BetweenCalls = TimeSpan.FromMilliseconds(50), BetweenWrites = TimeSpan.FromMilliseconds(10);

    /// <summary>A pod without a node this long after the observation counts as never placed.</summary>
    private static readonly TimeSpan LongestPlacement = TimeSpan.FromSeconds(30);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--nodes", "--pods", "--services", "--seconds", "--rounds", "--rest", "--timeout",
            "--queen-cores", "--drone-cores", "--within") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        int nodes = options.Number("--nodes", 2_500), pods = options.Number("--pods", 75_000), seconds = options.Number("--seconds", 30);
        await using TestCluster cluster = await TestCluster.CreateAsync(
            options.Hive, new JsonObject { ["podRange"] = PodRange }, queens: 3, drones: 0);
        await cluster.StartAllAsync();
        Task PinQueenAsync(string queen) => PinAsync(cluster.ProcessId(queen), options.Text("--queen-cores"), cancellation);
        foreach (string queen in cluster.Queens) await PinQueenAsync(queen);
        if (options.Text("--timeout") is { } timeout) (await cluster.HiveAsync("config", "set", "nodeTimeout", timeout)).Must();
        long begun = Stopwatch.GetTimestamp();
        await LoadAsync(cluster, Enumerable.Range(0, nodes).Select(SimulatedCluster.Node), cancellation);
        await using DroneProcess drones = DroneProcess.Start(cluster, nodes);
        await PinAsync(drones.Id, options.Text("--drone-cores"), cancellation);
        void Tell(string what, DroneCounts counts) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{what} after {Stopwatch.GetElapsedTime(begun).TotalSeconds:0} s; {counts.Lost} sessions were lost"));
        Tell($"{nodes} drones have sessions", await drones.CountAsync(cancellation));
        // Pods come after the drones and together with their owner. Otherwise the controllers would replace them.
        await LoadAsync(cluster, Enumerable.Range(0, pods).Chunk(PodsOfOneOwner).SelectMany(some => Application(some, nodes)), cancellation,
            together: PodsOfOneOwner + 1, loaders: 1, rests: true);
        Tell($"{pods} pods are written", await drones.CountAsync(cancellation));
        await AddServicesAsync(cluster, options.Number("--services", 20), cancellation);
        Tell("the drones follow nodes and Services", await drones.StartNetworksAsync(cancellation));
        var table = new FigureTable("Hive");
        Task ObserveAsync(string when) => MeasureAsync(
            cluster, drones, (row, value) => table.Add($"{when}: {row}", 0, value), TimeSpan.FromSeconds(seconds), pods, cancellation);
        await ObserveAsync("steady");
        double slowest = 0;
        for (int round = 1; round <= options.Number("--rounds", 1); round++)
        {
            long lost = (await drones.CountAsync(cancellation)).Lost;
            var rest = TimeSpan.FromSeconds(round > 1 ? options.Number("--rest", 0) : 0);
            if (rest > TimeSpan.Zero) await Task.WhenAll(Task.Delay(rest, cancellation), ReturnDronesAsync(drones, rest, cancellation));
            await using SteadyWriter writer = SteadyWriter.Start(cluster, $"scale/{round}/", pause: BetweenWrites);
            Task<long> placed = WatchPlacementAsync(cluster, $"after-kill-{round}", cancellation);
            await writer.MoreAsync(200, "before");
            string leader = await cluster.LeaderAsync();
            long killed = Stopwatch.GetTimestamp();
            int before = writer.Count;
            await cluster.KillAsync(leader);
            Task created = CreateOwnerAsync(cluster, $"after-kill-{round}", killed, cancellation);
            await Task.WhenAll(created, ObserveAsync("leader killed"), writer.MoreAsync(50, "after the leader was killed"));
            table.Add("leader killed: gap in writes, ms", 0, writer.WorstGapSince(before));
            await Task.WhenAny(placed, Task.Delay(LongestPlacement, cancellation));
            double took = placed.IsCompleted ? Stopwatch.GetElapsedTime(killed, await placed).TotalSeconds : double.PositiveInfinity;
            Console.WriteLine($"  its pod is placed after {took:0.0} s");
            table.Add("leader killed: a new pod is placed, s", 0, took);
            slowest = Math.Max(slowest, took);
            cluster.Start(leader);
            await PinQueenAsync(leader);
            await cluster.UntilServingAsync(leader);
            DroneCounts after = await drones.CountAsync(cancellation);
            table.Add("leader killed: sessions lost", 0, after.Lost - lost);
            Tell($"round {round}: {leader} was killed, and serves again", after);
        }
        table.Print();
        if (options.Text("--within") is null) return 0;
        long allLost = (await drones.CountAsync(cancellation)).Lost;
        bool passes = allLost == 0 && slowest <= options.Number("--within", 0);
        Console.WriteLine($"{(passes ? "passed" : "FAILED")}: {allLost} sessions were lost, and the slowest pod took {slowest:0.0} s");
        return passes ? 0 : 1;
    }

    /// <summary>Confines all threads of a process to some cores. It takes two passes, because threads begin and end meanwhile.</summary>
    private static async Task PinAsync(int process, string? cores, CancellationToken cancellation)
    {
        if (cores is null) return;
        bool isPinned = false;
        for (int pass = 0; pass < 2; pass++)
        {
            using Process taskset = Tool.Start("taskset", ["--all-tasks", "--cpu-list", "--pid", cores, $"{process}"]);
            await taskset.StandardOutput.ReadToEndAsync(cancellation);
            await taskset.WaitForExitAsync(cancellation);
            isPinned |= taskset.ExitCode == 0;
        }
        if (!isPinned) throw new InvalidOperationException($"taskset cannot confine a process to the cores {cores}");
    }

    private static async Task ReturnDronesAsync(DroneProcess drones, TimeSpan rest, CancellationToken cancellation)
    {
        // The queen that has returned still decodes its objects.
        await Task.Delay(rest / 4, cancellation);
        await drones.ReturnAsync(cancellation);
    }

    private static async Task AddServicesAsync(TestCluster cluster, int count, CancellationToken cancellation)
    {
        using KubernetesClient client = cluster.Kubernetes();
        for (int app = 0; app < count; app++)
        {
            ApiAnswer made = await client.CreateAsync("/api/v1/namespaces/default/services", JsonNode.Parse($$"""
                {"metadata":{"name":"app-{{app}}"},"spec":{"selector":{"app":"app-{{app}}"},"ports":[{"port":8080}]} }
                """)!.AsObject(), cancellation);
            if (!made.Ok) throw new InvalidOperationException($"a Service cannot be created: {made.Message}");
        }
    }

    /// <summary>Returns the moment at which a watch shows that a pod of this application has a node.</summary>
    private static async Task<long> WatchPlacementAsync(TestCluster cluster, string name, CancellationToken cancellation)
    {
        using KubernetesClient client = cluster.Kubernetes();
        string placed = $"/api/v1/namespaces/default/pods?labelSelector=app%3D{name}&fieldSelector=spec.nodeName!%3D";
        await Reflector.FollowAsync(client, placed, TimeProvider.System, cancellation)
            .FirstAsync(news => news is WatchEvent.Changed or WatchEvent.Complete { Items.Count: > 0 }, cancellation);
        return Stopwatch.GetTimestamp();
    }

    /// <summary>Creates a ReplicaSet through a new connection. The new leader must make and place its pod.</summary>
    private static async Task CreateOwnerAsync(TestCluster cluster, string name, long killed, CancellationToken cancellation)
    {
        using KubernetesClient client = cluster.Kubernetes();
        string labels = $$"""{"app":"{{name}}"}""";
        ApiAnswer made = await client.CreateAsync("/apis/apps/v1/namespaces/default/replicasets", JsonNode.Parse(
            $$$"""
            {
              "metadata": { "name": "{{{name}}}" },
              "spec": {
                "replicas": 1,
                "selector": { "matchLabels": {{{labels}}} },
                "template": { "metadata": { "labels": {{{labels}}} }, "spec": { "containers": [ { "name": "c", "image": "i" } ] } }
              }
            }
            """)!.AsObject(), cancellation);
        if (!made.Ok) throw new InvalidOperationException($"a ReplicaSet cannot be created after the kill: {made.Message}");
        Console.WriteLine($"  the ReplicaSet is created after {Stopwatch.GetElapsedTime(killed).TotalMilliseconds:0} ms");
    }

    private static async Task MeasureAsync(
        TestCluster cluster, DroneProcess drones, Action<string, double> add, TimeSpan time, int pods, CancellationToken cancellation)
    {
        (string Name, Func<KubernetesClient, int, Task<ApiAnswer>> Call)[] kinds =
        [
            ("get a pod", (client, i) => client.GetAsync(PathOf(i * 7919 % pods), cancellation)),
            ("list the pods of an application", (client, i) =>
                client.GetAsync($"/api/v1/namespaces/default/pods?labelSelector=app%3Dapp-{i % (pods / PodsOfOneOwner)}", cancellation)),
            ("list 500 pods", (client, _) => client.GetAsync("/api/v1/namespaces/default/pods?limit=500", cancellation)),
            ("label a pod", (client, i) => client.PatchAsync(PathOf(i * 7919 % pods),
                JsonNode.Parse($$$$"""{"metadata":{"annotations":{"seen":"{{{{i}}}}"}}}""")!, KubernetesClient.MergePatch, cancellation)),
        ];
        var times = kinds.Select(_ => new Distribution()).ToArray();
        using KubernetesClient client = cluster.Kubernetes();
        long begun = Stopwatch.GetTimestamp(), failed = 0;
        DroneCounts first = await drones.CountAsync(cancellation);
        int[] queens = [.. cluster.Queens.Where(cluster.IsRunning).Select(cluster.ProcessId)];
        TimeSpan used = ProcessTable.ProcessorTime(queens), own = ProcessTable.ProcessorTime([drones.Id]);
        for (int i = 0; Stopwatch.GetElapsedTime(begun) < time; i++)
        {
            long start = Stopwatch.GetTimestamp();
            ApiAnswer answer = await kinds[i % kinds.Length].Call(client, i);
            times[i % kinds.Length].Add(Stopwatch.GetTimestamp() - start);
            if (!answer.Ok) failed++;
            await Task.Delay(BetweenCalls, cancellation);
        }
        DroneCounts seen = (await drones.CountAsync(cancellation)).Since(first);
        var all = new Distribution();
        foreach (Distribution some in times) all.Add(some);
        TimeSpan elapsed = Stopwatch.GetElapsedTime(begun);
        add("API calls, p99 ms", all.Percentile(0.99).TotalMilliseconds);
        add("failed calls", failed);
        add("late renewals", seen.Late);
        add("cores of all queens", (ProcessTable.ProcessorTime(queens) - used) / elapsed);
        add("cores of the drones", (ProcessTable.ProcessorTime([drones.Id]) - own) / elapsed);
        add("largest queen, MiB", queens.Max(queen => ProcessTable.ResidentMebibytes([queen])));
        Console.WriteLine($"  {seen}");
        for (int i = 0; i < kinds.Length; i++)
        {
            Console.WriteLine($"  {kinds[i].Name}: median {times[i].Percentile(0.5).TotalMilliseconds:0} ms");
        }
    }

    private static string PathOf(int pod) => $"/api/v1/namespaces/default/pods/app-{pod / PodsOfOneOwner}-{pod}";

    /// <summary>A ReplicaSet that has as many pods as it wants, and these pods.</summary>
    private static IEnumerable<HiveObject> Application(int[] pods, int nodes) =>
    [
        SimulatedCluster.OwnerOf(pods[0] / PodsOfOneOwner, pods.Length),
        .. pods.Select(i => SimulatedCluster.Running(i, i % nodes, i / PodsOfOneOwner)),
    ];

    /// <summary>Writes many objects in a transaction, as a restored backup brings them.</summary>
    /// <param name="rests">Waits after each transaction as long as it took, so that the drones get processor time too.</param>
    public static async Task LoadAsync(
        TestCluster cluster, IEnumerable<HiveObject> objects, CancellationToken cancellation, int together = Together,
        int loaders = Loaders, bool rests = false)
    {
        using EtcdClient client = cluster.Etcd();
        await Parallel.ForEachAsync(objects.Chunk(together), new ParallelOptions
        {
            MaxDegreeOfParallelism = loaders,
            CancellationToken = cancellation,
        }, async (chunk, stop) =>
        {
            long begun = Stopwatch.GetTimestamp();
            EtcdTransactionAnswer written = await client.TransactAsync([],
                chunk.Select(one => (KeyOf(one), HiveJson.Write(one))), [], stop);
            if (written.Answer.Error is { } error) throw new InvalidOperationException($"the cluster does not take its load: {error}");
            if (rests) await Task.Delay(Stopwatch.GetElapsedTime(begun), stop);
        });
    }

    private static byte[] KeyOf(HiveObject value) =>
        new ObjectKey(value switch { Pod => Resources.Pods, ReplicaSet => Resources.ReplicaSets, _ => Resources.Nodes },
            value.Metadata.Namespace, value.Metadata.Name).ToStoreKey();
}
