using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;
using Hive.Commands.Applying;
using Hive.Configuration;
using Hive.Context;
using Hive.Objects.Yaml;
using Hive.Platform;
using Hive.Terminal;

namespace Hive.Local;

/// <summary>
/// <c>hive demo</c>: shows what Hive does, in one minute. Starts three queens and a drone, runs a
/// Deployment, calls its Service, kills the leader, and shows that writes and the Service continue.
/// Then it makes a mistake, explains it and undoes it. Removes everything at the end.
/// </summary>
internal static class DemoCommand
{
    internal const string Deployment = "/apis/apps/v1/namespaces/default/deployments/web";
    private const string Service = "/api/v1/namespaces/default/services/web";
    private const string Pods = "/api/v1/namespaces/default/pods?labelSelector=app%3Dweb";
    private const int Calls = 30;

    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>How long writes are observed after the leader was killed.</summary>
    private static readonly TimeSpan WatchWrites = TimeSpan.FromSeconds(3);

    public static Command Create()
    {
        var once = new Option<bool>("--once") { Description = "Exit after the demo, with exit code 0 if every step succeeded" };
        var example = new Option<string?>("--example") { Description = "Manifest with a Deployment and a Service named web" };
        var command = new Command("demo", "Show how Hive deploys a service, survives the loss of its leader, and undoes a mistake")
        {
            ClusterOption.File,
            once,
            example,
        };
        command.SetAction((parsed, cancellation) => ErrorEdge.RunAsync(
            () => RunAsync(ClusterOption.HasFile(parsed) ? parsed.GetValue(ClusterOption.File) : null, parsed.GetValue(example),
                parsed.GetValue(once), cancellation), cancellation));
        return command;
    }

    /// <param name="file">Null for the built-in cluster.</param>
    private static async Task<int> RunAsync(string? file, string? example, bool once, CancellationToken cancellation)
    {
        ClusterFile cluster = file is null ? BuiltInFiles.Cluster : ClusterOption.Load(file);
        cluster = cluster with { Data = Path.Combine(Path.GetDirectoryName(cluster.Data) ?? "", "demo") };
        if (cluster.Drones.Count == 0) throw new UsageException($"{file} contains no drone, but the demo needs one to run pods");
        string beside = Path.Combine(cluster.Folder, "examples", "example-deployment.yaml");
        IReadOnlyList<Manifest> documents = example is not null || File.Exists(beside)
            ? Manifests.Load([example ?? beside])
            : [.. Manifests.Read(BuiltInFiles.Example, "the built-in example")];
        // A demo that still runs in this folder must keep its files.
        await LocalCluster.WaitForPortsAsync(cluster, cancellation);
        Forget(cluster);
        Action<string> say = UpCommand.Say(Stopwatch.GetTimestamp());
        int code;
        await using (LocalCluster local = await LocalCluster.StartAsync(cluster, cancellation))
        {
            await local.WaitUntilReadyAsync(_ => { }, cancellation);
            say($"{Count(cluster.Queens.Count, "queen")} and {Count(cluster.Drones.Count, "drone")} are ready");
            code = await ShowAsync(local, documents, say, cancellation);
            if (code == 0 && once)
            {
                Output.Lines(
                    "\nWithout --once, the cluster would continue to run, and commands for another terminal would be printed here.\n");
            }
            if (code == 0 && !once)
            {
                Output.Lines(ShellSetup.Prepare(cluster));
                code = await UpCommand.StayAsync(local, say, cancellation);
            }
        }
        if (code == 0) Forget(cluster);
        else await Console.Error.WriteLineAsync($"The logs stay in {Path.Combine(cluster.DataFolder, "logs")}.");
        say(code == 0 ? "all stopped and cleaned up" : "all stopped");
        return code;
    }

    private static async Task<int> ShowAsync(
        LocalCluster local, IReadOnlyList<Manifest> documents, Action<string> say, CancellationToken cancellation)
    {
        using KubernetesClient client = KubernetesClient.Connect(local.Profile);
        int code = await CommandContext.WithAsync(local.Profile,
            context => new ManifestApplier(context, null, Console.Out).ApplyAsync(documents, cancellation));
        if (code != 0) return code;
        if (await AvailableAsync(client, say, cancellation) is not { } pods)
        {
            return await ExplainAsync(client, "the Deployment did not become available");
        }
        Uri address = await ServiceAddressAsync(client, cancellation);
        if (!await ReachedAsync(address, pods, cancellation))
        {
            return await ExplainAsync(client, $"the Service did not answer from each of its {pods} pods at {address}");
        }
        if (!await AnswersAsync(address, say, cancellation)) return await ComplainAsync($"the Service left calls of {address} unanswered");
        if (local.Cluster.Queens.Count < 3)
        {
            say("this cluster has fewer than three queens: the leader is not killed");
        }
        else if (await LoseLeaderAsync(local, address, say, cancellation) is var failed and not 0) return failed;
        return await new DemoMistake(local, client, say, cancellation).ShowAsync() is { } problem ? await ComplainAsync(problem) : 0;
    }

    /// <summary>The number of requested pods, after all are available. Null if they are not.</summary>
    private static async Task<int?> AvailableAsync(KubernetesClient client, Action<string> say, CancellationToken cancellation)
    {
        int wanted = 0;
        bool available = await WithinAsync(async () =>
        {
            ApiAnswer answer = await client.GetAsync(Deployment, cancellation);
            if (!answer.Ok) return false;
            wanted = (int?)answer.Body?["spec"]?["replicas"] ?? 1;
            return ((int?)answer.Body?["status"]?["availableReplicas"] ?? 0) >= wanted;
        }, cancellation);
        if (available) say($"deployment web: {wanted} of {wanted} pods are available");
        return available ? wanted : null;
    }

    private static async Task<Uri> ServiceAddressAsync(KubernetesClient client, CancellationToken cancellation)
    {
        ApiAnswer service = await client.GetAsync(Service, cancellation);
        int port = (int?)service.Body?["spec"]?["ports"]?[0]?["nodePort"]
            ?? throw new UsageException("the Service web of the example has no nodePort; the demo calls it there");
        return new Uri($"http://127.0.0.1:{port}/");
    }

    /// <summary>
    /// Calls the Service until each pod has answered. A pod becomes Ready in the API shortly before
    /// the drone's proxy uses it.
    /// </summary>
    private static async Task<bool> ReachedAsync(Uri address, int pods, CancellationToken cancellation)
    {
        var reached = new HashSet<string>(StringComparer.Ordinal);
        return await WithinAsync(async () =>
        {
            if (await CallAsync(address, cancellation) is { } who) reached.Add(who);
            return reached.Count >= pods;
        }, cancellation);
    }

    /// <summary>From now on, every call must succeed.</summary>
    private static async Task<bool> AnswersAsync(Uri address, Action<string> say, CancellationToken cancellation)
    {
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        for (int i = 0; i < Calls; i++)
        {
            if (await CallAsync(address, cancellation) is { } who) counts[who] = counts.GetValueOrDefault(who) + 1;
        }
        say($"{counts.Values.Sum()} of {Calls} requests to its Service are answered, by {counts.Count} pods");
        return counts.Values.Sum() == Calls;
    }

    private static async Task<int> LoseLeaderAsync(LocalCluster local, Uri address, Action<string> say, CancellationToken cancellation)
    {
        string? leader = null;
        if (!await WithinAsync(async () => (leader = await local.LeaderAsync(cancellation)) is not null, cancellation) || leader is null)
        {
            throw new UsageException("no queen leads");
        }
        using EtcdClient store = EtcdClient.Connect(local.Profile);
        var writes = new WriteProbe(store);
        Task probing = writes.RunAsync(cancellation);
        if (!await WithinAsync(() => Task.FromResult(writes.Acknowledged >= 5), cancellation))
        {
            throw new UsageException("the store takes no writes");
        }
        say($"killing the leader, {leader}, while a client writes");
        long killed = Stopwatch.GetTimestamp();
        local.Child(leader).Kill();
        await local.Child(leader).WaitForExitAsync(cancellation);
        int served = 0, called = 0;
        while (Stopwatch.GetElapsedTime(killed) < WatchWrites)
        {
            called++;
            if (await CallAsync(address, cancellation) is not null) served++;
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
        await writes.StopAsync();
        await probing;
        string? lost = await writes.FindLostAsync(cancellation);
        if (lost is not null) return await ComplainAsync($"an acknowledged write is gone: {lost}");
        say(string.Create(CultureInfo.InvariantCulture,
            $"writes paused for {writes.LongestGap.TotalMilliseconds:0} ms; {writes.Acknowledged:n0} were acknowledged, none is lost"));
        if (served != called) return await ComplainAsync($"the Service missed {called - served} of {called} requests");
        say($"the Service answered all {called} requests meanwhile");
        if (await local.LeaderAsync(cancellation) is not { } next)
        {
            return await ComplainAsync("no queen leads after the old leader was killed");
        }
        local.Start(leader);
        await local.WaitUntilReadyAsync(_ => { }, cancellation);
        say($"{next} leads now, and {leader} is back");
        return 0;
    }

    /// <summary>
    /// The first line of the answer, which contains the pod's name. Null if there was no answer.
    /// </summary>
    private static async Task<string?> CallAsync(Uri address, CancellationToken cancellation)
    {
        using var http = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = Dialing.ConnectAsync,
            UseProxy = false,
            ConnectTimeout = TimeSpan.FromSeconds(2),
        })
        { Timeout = TimeSpan.FromSeconds(3) };
        try
        {
            string text = await http.GetStringAsync(address, cancellation);
            return text.Split('\n', 2)[0].Trim();
        }
        catch (Exception failure) when (failure is HttpRequestException
            || (failure is TaskCanceledException && !cancellation.IsCancellationRequested))
        {
            return null;
        }
    }

    internal static async Task<bool> WithinAsync(Func<Task<bool>> condition, CancellationToken cancellation)
    {
        long start = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(start) > StepTimeout) return false;
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
        return true;
    }

    private static async Task<int> ExplainAsync(KubernetesClient client, string problem)
    {
        await Console.Error.WriteLineAsync($"hive: {problem} within {StepTimeout.TotalSeconds:0} s. The pods:");
        ApiAnswer pods = await client.GetAsync(Pods, CancellationToken.None, KubernetesClient.Table);
        if (pods.Body is not null) ServerTable.Print(Console.Error, pods.Body, true, false, true, null);
        ApiAnswer events = await client.GetAsync("/api/v1/namespaces/default/events", CancellationToken.None, KubernetesClient.Table);
        if (events.Body is not null) ServerTable.Print(Console.Error, events.Body, false, false, true, null);
        return CommandContext.Failed;
    }

    private static string Count(int number, string what) => $"{number} {what}{(number == 1 ? "" : "s")}";

    private static async Task<int> ComplainAsync(string problem)
    {
        await Console.Error.WriteLineAsync($"hive: {problem}");
        return CommandContext.Failed;
    }

    private static void Forget(ClusterFile cluster)
    {
        DataFolders.NameVolumes(cluster.DataFolder);
        DataFolders.Delete(cluster.DataFolder);
        string above = Path.GetDirectoryName(cluster.DataFolder) ?? "/";
        try
        {
            if (new DirectoryInfo(above) is { Name: ".hive", LinkTarget: null }) Directory.Delete(above);
        }
        catch (Exception kept) when (kept is IOException or UnauthorizedAccessException)
        {
            // The folder is missing, or holds other clusters.
        }
    }

    /// <summary>
    /// A client that writes one key after another with unique values, and remembers the
    /// acknowledged ones.
    /// </summary>
    private sealed class WriteProbe(EtcdClient store)
    {
        private readonly CancellationTokenSource _stop = new();
        private int _acknowledged;

        public int Acknowledged => Volatile.Read(ref _acknowledged);

        /// <summary>The longest time between two acknowledgements.</summary>
        public TimeSpan LongestGap { get; private set; }

        private List<string> Written { get; } = [];

        public async Task RunAsync(CancellationToken cancellation)
        {
            long last = Stopwatch.GetTimestamp();
            for (int i = 0; !_stop.IsCancellationRequested; i++)
            {
                string key = $"demo/{i}";
                EtcdAnswer answer = await store.PutAsync(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes($"value {i}"), cancellation);
                if (answer.Error is not null) continue;
                Written.Add(key);
                TimeSpan gap = Stopwatch.GetElapsedTime(last);
                if (gap > LongestGap) LongestGap = gap;
                last = Stopwatch.GetTimestamp();
                Interlocked.Increment(ref _acknowledged);
            }
        }

        public Task StopAsync() => _stop.CancelAsync();

        /// <summary>An acknowledged key that no longer exists. Null if none is missing.</summary>
        public async Task<string?> FindLostAsync(CancellationToken cancellation)
        {
            EtcdAnswer all = await store.GetAsync("demo/"u8.ToArray(), prefix: true, 0, 0, cancellation);
            if (all.Error is not null) return all.Error;
            SortedSet<string> present = new(all.Pairs.Select(p => Encoding.UTF8.GetString(p.Key)), StringComparer.Ordinal);
            return Written.Find(k => !present.Contains(k));
        }
    }
}
