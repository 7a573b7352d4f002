using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands.Health;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Local;

/// <summary>
/// The queens and drones of a cluster file that belong to this machine, as child processes.
/// Disposing it stops them.
/// </summary>
internal sealed class LocalCluster : IAsyncDisposable
{
    /// <summary>Time-out for the start. Far more than the usual seconds, even on a busy machine.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// After this time, a node's earlier report counts too. After a power cut, its drone reports only when the old
    /// session has ended, and a long <c>nodeTimeout</c> must not fail the start.
    /// </summary>
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(60);

    private readonly string _clusterFile;

    /// <summary>The part of the cluster on this machine.</summary>
    private readonly ClusterFile _here;
    private readonly ConcurrentDictionary<string, ChildProcess> _children = new(StringComparer.Ordinal);

    private LocalCluster(ClusterFile cluster, ClusterFile here, string clusterFile, ClientProfile profile, string? kubeconfig)
    {
        Cluster = cluster;
        _here = here;
        Profile = profile;
        Kubeconfig = kubeconfig;
        _clusterFile = clusterFile;
    }

    public ClusterFile Cluster { get; }
    public ClientProfile Profile { get; }
    public string? Kubeconfig { get; }

    /// <summary>
    /// Creates certificates and client files, and starts all processes. Does not wait until they
    /// are ready.
    /// </summary>
    /// <exception cref="UsageException">A port is in use, no member belongs to this machine, or its
    /// certificates are on another machine.</exception>
    public static async Task<LocalCluster> StartAsync(ClusterFile cluster, CancellationToken cancellation)
    {
        ClusterFile here = cluster with
        {
            Queens = [.. cluster.Queens.Where(queen => LocalEntry.IsOfThisMachine(queen.Home))],
            Drones = [.. cluster.Drones.Where(drone => LocalEntry.IsOfThisMachine(drone.Listen))],
        };
        if (here.Queens.Count + here.Drones.Count == 0)
        {
            throw new UsageException("no member in the cluster file has an address of this machine");
        }
        bool isWhole = here.Queens.Count == cluster.Queens.Count && here.Drones.Count == cluster.Drones.Count;
        if (!isWhole && !File.Exists(ClusterCertificates.FolderOf(cluster).AuthorityFile))
        {
            throw new UsageException(
                $"{ClusterCertificates.FolderOf(cluster).Path} has no certificates. All machines need certificates of the same authority: run `hive certs` on one machine, and copy the folder to the others");
        }
        await WaitForPortsAsync(cluster, cancellation);
        WritableFolder.Ensure(cluster.DataFolder, WritableFolder.InClusterFile);
        CertificateFolder certificates = ClusterCertificates.Ensure(cluster, TimeProvider.System.GetUtcNow());
        (string? kubeconfig, string profile) = ClusterCertificates.WriteClients(cluster, certificates);
        string file = Path.Combine(cluster.DataFolder, "cluster.json");
        WholeFiles.Write(file, (cluster with { Data = ".", AuditPolicy = cluster.AuditPolicyFile }).ToJson() + "\n", WholeFiles.Public);
        var local = new LocalCluster(cluster, here, file, ClientProfile.Load(profile), kubeconfig);
        foreach (string name in local.Names) local.Start(name);
        return local;
    }

    /// <summary>Waits until the members of this machine can listen on their addresses.</summary>
    /// <exception cref="UsageException">A port is in use.</exception>
    public static async Task WaitForPortsAsync(ClusterFile cluster, CancellationToken cancellation)
    {
        foreach (QueenEntry queen in cluster.Queens.Where(queen => LocalEntry.IsOfThisMachine(queen.Home)))
        {
            await ListenAddresses.WaitUntilFreeAsync(queen.Name, queen.Listens, ListenAddresses.Timeout, cancellation);
        }
        foreach (DroneEntry drone in cluster.Drones.Where(drone => LocalEntry.IsOfThisMachine(drone.Listen)))
        {
            await ListenAddresses.WaitUntilFreeAsync(drone.Name, [drone.Listen], ListenAddresses.Timeout, cancellation);
        }
    }

    /// <summary>Members on this machine, queens first.</summary>
    public IReadOnlyList<string> Names => [.. _here.Queens.Select(q => q.Name), .. _here.Drones.Select(d => d.Name)];

    /// <summary>Members on other machines.</summary>
    public IReadOnlyList<string> Elsewhere =>
        [.. Cluster.Queens.Select(q => q.Name).Concat(Cluster.Drones.Select(d => d.Name)).Except(Names)];

    /// <summary>Starts or restarts a queen or drone.</summary>
    public void Start(string name) => _children[name] =
        ChildProcess.Start(name, Path.Combine(Cluster.DataFolder, "logs", name + ".log"), Cluster.Queens.Any(q => q.Name == name)
            ? ["queen", "--cluster", _clusterFile, "--name", name]
            : ["drone", "--cluster", _clusterFile, "--name", name, "--remove-pods-at-exit"]);

    public ChildProcess Child(string name) => _children[name];

    /// <summary>Waits until every queen serves and every drone is a Ready node. Reports each step.</summary>
    /// <exception cref="UsageException">A process ended, or the time-out has passed. The message
    /// contains the end of its log.</exception>
    public async Task WaitUntilReadyAsync(Action<string> tell, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        // A queen needs a majority to serve, and users start the other machines whenever they like. So the time-out applies
        // only if all members are on this machine.
        if (Elsewhere.Count == 0) limit.CancelAfter(StartTimeout);
        else
        {
            tell($"{string.Join(", ", Names)} belong{(Names.Count == 1 ? "s" : "")} to this machine; start {string.Join(", ", Elsewhere)} on theirs");
        }
        try
        {
            foreach (QueenEntry queen in _here.Queens)
            {
                await UntilAsync(queen.Name, () => IsServingAsync(queen, limit.Token), limit.Token);
                tell($"{queen.Name} is ready (etcd {queen.Etcd}{(queen.Api is null ? "" : $", Kubernetes {queen.Api}")})");
            }
            if (Cluster.StoreOnly) return;
            using KubernetesClient client = KubernetesClient.Connect(Profile);
            foreach (DroneEntry drone in _here.Drones)
            {
                string runtime = "";
                await UntilAsync(drone.Name, async () => (runtime = await ReadyRuntimeAsync(client, drone.Name, limit.Token)).Length > 0,
                    limit.Token);
                tell($"{drone.Name} is Ready and runs pods with {runtime}");
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            string logs = string.Join('\n', _children.Values.Select(c => $"  {c.Name} ({c.LogFile}):\n{c.LogTail(5)}"));
            throw new UsageException(
                $"the cluster was not ready within {StartTimeout.TotalSeconds:0} s; the last lines of the logs:\n{logs}");
        }
    }

    /// <summary>Name of the leader, as reported by the queens.</summary>
    public async Task<string?> LeaderAsync(CancellationToken cancellation)
    {
        QueenRow[] queens = await StatusCommand.QueensAsync(Profile, cancellation);
        int leader = Array.FindIndex(queens, queen => queen.Leads);
        return leader < 0 ? null : Cluster.Queens[leader].Name;
    }

    /// <summary>Waits until a restarted process works again. False if it ended before.</summary>
    public async Task<bool> IsReadyAgainAsync(string name, CancellationToken cancellation)
    {
        QueenEntry? queen = Cluster.Queens.FirstOrDefault(q => q.Name == name);
        using KubernetesClient? client = queen is null ? KubernetesClient.Connect(Profile) : null;
        while (!(client is not null
            ? (await ReadyRuntimeAsync(client, name, cancellation)).Length > 0
            : await IsServingAsync(queen!, cancellation)))
        {
            if (_children[name].HasExited) return false;
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
        return true;
    }

    /// <summary>Stops the drones first, so that they can still report, then all queens together.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Cluster.Drones.Select(d => StopChildAsync(d.Name)));
        await Task.WhenAll(Cluster.Queens.Select(q => StopChildAsync(q.Name)));
    }

    private async Task StopChildAsync(string name)
    {
        if (_children.TryGetValue(name, out ChildProcess? child)) await child.DisposeAsync();
    }

    private async Task UntilAsync(string name, Func<Task<bool>> condition, CancellationToken cancellation)
    {
        while (!await condition())
        {
            if (_children[name] is { HasExited: true } gone)
            {
                throw new UsageException(
                    $"{name} ended with exit code {gone.ExitCode}; the last lines of its log ({gone.LogFile}):\n{gone.LogTail(10)}");
            }
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
    }

    private async Task<bool> IsServingAsync(QueenEntry queen, CancellationToken cancellation)
    {
        using var http = new HttpClient(ClientHandlers.Create(Profile.LoadCredentials()));
        try
        {
            (string page, string ready) = queen.Api is null ? ($"{queen.Etcd}/readyz", "ok") : ($"{queen.Api}/healthz", "\"READY\"");
            using HttpResponseMessage response = await http.GetAsync(new Uri("https://" + page), cancellation);
            return response.IsSuccessStatusCode && (await response.Content.ReadAsStringAsync(cancellation)).Contains(ready,
                StringComparison.Ordinal);
        }
        catch (Exception notYet) when (notYet is HttpRequestException
            || (notYet is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            // The connection was refused, or the process is too busy to answer in time.
            return false;
        }
    }

    private async Task<string> ReadyRuntimeAsync(KubernetesClient client, string node, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync($"/api/v1/nodes/{node}", cancellation);
        if (!answer.Ok) return "";
        JsonNode? ready = (answer.Body?["status"]?["conditions"] as JsonArray)?.FirstOrDefault(c => (string?)c?["type"] == "Ready");
        return (string?)ready?["status"] == "True" && IsCurrent(ready, _children[node])
            ? (string?)answer.Body?["status"]?["nodeInfo"]?["containerRuntimeVersion"] ?? "an unnamed runtime"
            : "";
    }

    /// <summary>A node stays Ready for a while after its drone has ended, so the report must come from the present process.</summary>
    private static bool IsCurrent(JsonNode? condition, ChildProcess drone)
    {
        if (drone.Age > ReportTimeout) return true;
        DateTimeOffset started = TimeProvider.System.GetUtcNow() - drone.Age;
        return DateTimeOffset.TryParse((string?)condition?["lastHeartbeatTime"], CultureInfo.InvariantCulture, out DateTimeOffset reported)
            && reported.ToUnixTimeSeconds() >= started.ToUnixTimeSeconds();
    }
}
