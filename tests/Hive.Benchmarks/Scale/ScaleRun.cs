using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Scheduling;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Control;
using Hive.EndToEnd.World;
using Hive.Objects;
using ApiAnswer = Hive.Client.Kubernetes.ApiAnswer;

namespace Hive.Benchmarks.Scale;

/// <summary>
/// A large cluster: real queens as processes, simulated drones, and pods that run. Prints times of API calls, memory, and what happens when
/// the leader is killed.
/// </summary>
internal static class ScaleRun
{
    public const string Usage =
        """
        usage: Hive.Benchmarks scale [--hive PROGRAM] [--nodes 2500] [--pods 75000] [--services 20] [--seconds 30] [--timeout 4s]
                 three queens with simulated drones that follow pods, nodes and Services of 100 pods: times of API calls, memory,
                 processor time, and what happens when the leader is killed. The last option is the setting nodeTimeout
        """;

    private const int PodsOfOneOwner = 100, Together = 64, Loaders = 8;

    /// <summary>Has room for 8,192 nodes.</summary>
    private const string PodRange = "10.64.0.0/11";

    private static readonly TimeSpan BetweenCalls = TimeSpan.FromMilliseconds(50), BetweenWrites = TimeSpan.FromMilliseconds(10);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--nodes", "--pods", "--services", "--seconds", "--timeout") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        int nodes = options.Number("--nodes", 2_500), pods = options.Number("--pods", 75_000), seconds = options.Number("--seconds", 30);
        await using TestCluster cluster = await TestCluster.CreateAsync(
            options.Hive, new JsonObject { ["podRange"] = PodRange }, queens: 3, drones: 0);
        await cluster.StartAllAsync();
        if (options.Text("--timeout") is { } timeout) (await cluster.HiveAsync("config", "set", "nodeTimeout", timeout)).Must();
        long begun = Stopwatch.GetTimestamp();
        await LoadAsync(cluster, Enumerable.Range(0, nodes).Select(SimulatedCluster.Node), cancellation);
        await using DroneProcess drones = DroneProcess.Start(cluster, nodes);
        void Tell(string what, DroneCounts counts) => Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{what} after {Stopwatch.GetElapsedTime(begun).TotalSeconds:0} s; {counts.Lost} sessions were lost"));
        Tell($"{nodes} drones have sessions", await drones.CountAsync(cancellation));
        // Pods come after the drones and together with their owner. Otherwise the controllers would replace them.
        await LoadAsync(cluster, Enumerable.Range(0, pods).Chunk(PodsOfOneOwner).SelectMany(some => Application(some, nodes)), cancellation,
            together: PodsOfOneOwner + 1, loaders: 1, rests: true);
        Tell($"{pods} pods are written", await drones.CountAsync(cancellation));
        await AddServicesAsync(cluster, options.Number("--services", 20), cancellation);
        Tell("the drones follow nodes and Services", await drones.StartNetworksAsync(cancellation));
        await MeasureAsync(cluster, drones, "steady", TimeSpan.FromSeconds(seconds), nodes, pods, cancellation);

        await using SteadyWriter writer = SteadyWriter.Start(cluster, "scale/", pause: BetweenWrites);
        int before = await writer.MoreAsync(200, "before");
        string leader = await cluster.LeaderAsync();
        long lost = (await drones.CountAsync(cancellation)).Lost;
        await cluster.KillAsync(leader);
        Task calls = MeasureAsync(cluster, drones, $"after {leader} was killed", TimeSpan.FromSeconds(seconds), nodes, pods, cancellation);
        Task controllers = PrintControllersAsync(cluster, Stopwatch.GetTimestamp(), cancellation);
        await writer.MoreAsync(50, "after the leader was killed");
        await controllers;
        await calls;
        lost = (await drones.CountAsync(cancellation)).Lost - lost;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"leader killed: the longest pause of writes was {writer.WorstGapSince(before):0} ms, and {lost} sessions were lost"));
        return 0;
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

    /// <summary>Prints how long it takes until the controllers and the scheduler of the new leader have made and placed a pod.</summary>
    private static async Task PrintControllersAsync(TestCluster cluster, long killed, CancellationToken cancellation)
    {
        using KubernetesClient client = cluster.Kubernetes();
        const string Labels = """{"app":"after-the-kill"}""";
        ApiAnswer made = await client.CreateAsync("/apis/apps/v1/namespaces/default/replicasets", JsonNode.Parse(
            $$$"""
            {
              "metadata": { "name": "after-the-kill" },
              "spec": {
                "replicas": 1,
                "selector": { "matchLabels": {{{Labels}}} },
                "template": { "metadata": { "labels": {{{Labels}}} }, "spec": { "containers": [ { "name": "c", "image": "i" } ] } }
              }
            }
            """)!.AsObject(), cancellation);
        if (!made.Ok) throw new InvalidOperationException($"a ReplicaSet cannot be created after the kill: {made.Message}");
        while (true)
        {
            ApiAnswer pods = await client.GetAsync("/api/v1/namespaces/default/pods?labelSelector=app%3Dafter-the-kill", cancellation);
            if (pods.Body?["items"] is JsonArray { Count: > 0 } items && items[0]?["spec"]?["nodeName"] is not null) break;
            await Task.Delay(BetweenCalls, cancellation);
        }
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"leader killed: the next one has made and placed a pod after {Stopwatch.GetElapsedTime(killed).TotalMilliseconds:0} ms"));
    }

    private static async Task MeasureAsync(
        TestCluster cluster, DroneProcess drones, string when, TimeSpan time, int nodes, int pods, CancellationToken cancellation)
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
        string[] queens = [.. cluster.Queens.Where(cluster.IsRunning)];
        TimeSpan[] used = [.. queens.Select(queen => ProcessorTimeOf(cluster.ProcessId(queen)))];
        TimeSpan own = ProcessorTimeOf(drones.Id);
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
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{when}: {all.Count} calls, {failed} failed; median {all.Percentile(0.5).TotalMilliseconds:0} ms, "
            + $"p99 {all.Percentile(0.99).TotalMilliseconds:0} ms"));
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"  {seen.Renewals / Stopwatch.GetElapsedTime(begun).TotalSeconds:0} renewals a second, "
            + $"{seen.Late} late, {seen.Lost} sessions lost"));
        for (int i = 0; i < kinds.Length; i++)
        {
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"  {kinds[i].Name,-32} median {times[i].Percentile(0.5).TotalMilliseconds,5:0} ms, p99 {times[i].Percentile(0.99).TotalMilliseconds,5:0} ms"));
        }
        Console.WriteLine($"  the drones' networks got {seen.Changes} changes and {seen.Lists} lists");
        double elapsed = Stopwatch.GetElapsedTime(begun).TotalSeconds;
        foreach ((string queen, TimeSpan before) in queens.Zip(used).Where(one => cluster.IsRunning(one.First)))
        {
            int process = cluster.ProcessId(queen);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"  {queen}: {(ProcessorTimeOf(process) - before).TotalSeconds / elapsed:0.00} processors, {MemoryOf(process)}"));
        }
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"  drones: {(ProcessorTimeOf(drones.Id) - own).TotalSeconds / elapsed:0.00} processors"));
    }

    private static TimeSpan ProcessorTimeOf(int process)
    {
        using Process one = Process.GetProcessById(process);
        return one.TotalProcessorTime;
    }

    private static string PathOf(int pod) => $"/api/v1/namespaces/default/pods/app-{pod / PodsOfOneOwner}-{pod}";

    /// <summary>What the process has in memory, as the kernel counts it.</summary>
    private static string MemoryOf(int process) =>
        string.Join(", ", File.ReadLines($"/proc/{process}/status")
            .Where(line => line.StartsWith("VmRSS", StringComparison.Ordinal) || line.StartsWith("VmHWM", StringComparison.Ordinal))
            .Select(line => string.Join(' ', line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))));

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
