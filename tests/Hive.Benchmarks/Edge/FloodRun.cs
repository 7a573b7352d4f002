using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Nodes;
using Hive.TestKit;

namespace Hive.Benchmarks.Edge;

/// <summary>
/// Starts pods and changes their volumes, first on a quiet drone, and then under a flood of its
/// Ingress and DNS with 10,000 idle connections. It fails if the drone loses its session or grows.
/// </summary>
internal static class FloodRun
{
    public const string Usage =
        """
        usage: Hive.Benchmarks flood [--hive PROGRAM] [--rounds 5] [--seconds 30]
                 a drone under wrk, dnsperf and 10,000 idle connections; as root, with tests/isolated
        """;

    private const int Idle = 10_000, MostMebibytes = 512, Flooded = 0, Quiet = 1;

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--rounds", "--seconds") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        await using EdgeSite site = await EdgeSite.StartAsync(options.Hive);
        var table = new FigureTable("flooded", "quiet");
        for (int round = 0; round < options.Number("--rounds", 5); round++) await WorkAsync(site, table, Quiet, round, cancellation);

        // A drone that starts is not ready at first.
        string[] before = await NotReadyEventsAsync(site, cancellation);
        Console.WriteLine($"events NodeNotReady before the flood: {before.Length}");
        int seconds = options.Number("--seconds", 30);
        Task<long[]> flood = Task.WhenAll(EdgeLoad.ResolveAsync(site, site.Dns, seconds),
            EdgeLoad.RequestAsync("http://localhost/small", seconds, 500), EdgeLoad.RequestAsync("https://localhost/small", seconds, 100));
        // A client that opens a new connection for each request may be refused, so its answers are not checked.
        site.Start("wrk", "-t1", "-c32", $"-d{seconds}", "-H", "Connection: close", "https://localhost/small");
        await Task.Delay(TimeSpan.FromSeconds(3), cancellation);
        Socket[] idle = [.. Enumerable.Range(0, Idle).Select(_ => new Socket(SocketType.Stream, ProtocolType.Tcp))];
        foreach (Socket socket in idle) await socket.ConnectAsync(IPAddress.Loopback, site.Ingress.Port, cancellation);
        if (flood.IsCompleted) throw new InvalidOperationException("the flood ended before all connections were open; raise --seconds");
        for (int round = 0; !flood.IsCompleted; round++) await WorkAsync(site, table, Flooded, round, cancellation);
        long[] answers = await flood;
        table.Add("idle connections kept", Flooded, idle.Count(socket => !socket.Poll(0, SelectMode.SelectRead)));
        table.Add("DNS answers a second", Flooded, answers[0] / seconds);
        table.Add("requests a second", Flooded, (answers[1] + answers[2]) / seconds);
        Array.ForEach(idle, socket => socket.Dispose());
        table.Print();

        bool wasLost = (await NotReadyEventsAsync(site, cancellation)).Except(before).Any()
            || site.Cluster.Printed("drone-1", "log").Contains("No queen has renewed the session", StringComparison.Ordinal);
        Console.WriteLine(wasLost ? "the drone lost its session" : "the drone kept its session");
        return wasLost ? 1 : 0;
    }

    private static async Task<string[]> NotReadyEventsAsync(EdgeSite site, CancellationToken cancellation)
    {
        var events = await site.Cluster.Client.GetAsync("/api/v1/events", cancellation);
        if (!events.Ok) throw new InvalidOperationException(events.Message);
        return [.. events.Body!.Items().Where(one => (string?)one["reason"] == "NodeNotReady").Select(one => one.ToJsonString())];
    }

    private static async Task WorkAsync(EdgeSite site, FigureTable table, int side, int round, CancellationToken cancellation)
    {
        string name = $"p{side}-{round}";
        var client = site.Cluster.Client;
        JsonObject Map(string value) => Parse($$$"""{"metadata": {"name": "{{{name}}}"}, "data": {"{{{name}}}": "{{{value}}}"}}""");
        await client.CreateAsync($"{ClusterApi.Core}/configmaps", Map("old"), cancellation);
        var watch = Stopwatch.StartNew();
        await client.CreateAsync($"{ClusterApi.Core}/pods", Parse($$$"""
            {"metadata": {"name": "{{{name}}}"}, "spec": {"volumes": [{"name": "v", "configMap": {"name": "{{{name}}}"}}],
              "terminationGracePeriodSeconds": 1, "containers": [{"name": "c", "image": "hive.io/sample-web:1"}]}}
            """), cancellation);
        JsonNode pod = await client.UntilAsync($"{ClusterApi.Core}/pods/{name}", ClusterApi.IsReady, "the pod is ready");
        table.Add("a new pod is ready, s", side, watch.Elapsed.TotalSeconds);

        string file = site.PathOf($"drone-1/pods/{pod["metadata"]?["uid"]}/volumes/v/{name}");
        watch.Restart();
        await client.ReplaceAsync($"{ClusterApi.Core}/configmaps/{name}", Map("new"), cancellation);
        await Poll.UntilAsync(() => File.ReadAllText(file) == "new", "the volume has the change");
        table.Add("a changed ConfigMap reaches its volume, s", side, watch.Elapsed.TotalSeconds);

        double memory = ProcessTable.Mebibytes([site.Ingress.Process]);
        if (memory > MostMebibytes) throw new InvalidOperationException($"the drone has {memory:n0} MiB");
        table.Add("memory of the drone, MiB", side, memory);
        await client.DeleteAsync($"{ClusterApi.Core}/pods/{name}", null, cancellation);
    }

    private static JsonObject Parse(string json) => JsonNode.Parse(json)!.AsObject();
}
