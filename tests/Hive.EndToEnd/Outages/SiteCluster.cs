using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Platform;
using Hive.TestKit;

namespace Hive.EndToEnd.Outages;

/// <summary>A pod of a <see cref="SiteCluster"/>. It answers HTTP on port 8080 with its name.</summary>
/// <param name="Place">The file of its network namespace.</param>
public sealed record SitePod(string Name, string Address, string Place)
{
    public const int Port = 8080;

    public bool Reaches(SitePod other) => Inside.Get(Place, other.Address, Port) == other.Name;

    /// <summary>False if a connection is refused, or not accepted within half a second.</summary>
    public bool Connects(string address, int port) => Inside.Run(Place, () =>
    {
        using var client = new TcpClient();
        return Inside.Connects(client, IPAddress.Parse(address), port, TimeSpan.FromMilliseconds(500)) ? "connected" : "";
    }) == "connected";
}

/// <summary>A cluster on the machines of a <see cref="Site"/>, with the default ranges.</summary>
public sealed class SiteCluster(Site site, int firstPort) : IAsyncDisposable
{
    public const string Queen = "queen-1", Dns = "10.43.0.10";
    private readonly Dictionary<string, Process> _running = [];
    private readonly StringBuilder _log = new();
    private int _drones;
    private KubernetesClient? _client;

    public string Folder { get; } = Directory.CreateTempSubdirectory("hive-site-").FullName;

    public string ClusterFile => Path.Combine(Folder, "cluster.json");

    /// <summary>The Kubernetes API of the first queen, for waits.</summary>
    public KubernetesClient Client => _client ?? throw new InvalidOperationException("the cluster has not started");

    /// <summary>What all members have logged.</summary>
    public string Log
    {
        get
        {
            lock (_log) return _log.ToString();
        }
    }

    public static string Drone(int machine) => $"drone-{machine}";

    public async Task StartAsync(string[] addresses, int queens = 1)
    {
        _drones = addresses.Length;
        var description = new JsonObject
        {
            ["name"] = "site",
            ["data"] = ".",
            ["podRange"] = site.IsDualStack ? "10.42.0.0/16,fd42::/48" : "10.42.0.0/16",
            ["serviceRange"] = site.IsDualStack ? "10.43.0.0/16,fd43::/112" : "10.43.0.0/16",
            ["queens"] = new JsonArray([.. addresses.Take(queens).Select((address, i) => new JsonObject
            {
                ["name"] = $"queen-{i + 1}",
                ["peer"] = $"{address}:{firstPort}",
                ["etcd"] = $"{address}:{firstPort + 1}",
                ["api"] = $"{address}:{firstPort + 2}",
            })]),
            ["drones"] = new JsonArray([.. addresses.Select((address, i) => new JsonObject
            {
                ["name"] = Drone(i + 1), ["listen"] = $"{address}:{firstPort + 3}", ["runtime"] = "process",
            })]),
        };
        await File.WriteAllTextAsync(ClusterFile, description.ToJsonString());
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", ClusterFile])).Must();
        for (int i = 1; i <= queens; i++) Start($"queen-{i}");
        _client = new KubernetesClient(new QueenPool(
            [new Uri($"https://{addresses[0]}:{firstPort + 2}")], Probe.Handler(Path.Combine(Folder, "pki", "admin"), site.Place(1))));
        await Client.SetNodeTimeoutAsync(ClusterApi.LongNodeTimeout);
        for (int i = 1; i <= _drones; i++) Start(Drone(i));
        await WaitUntilReadyAsync();
    }

    public Task WaitUntilReadyAsync() => Client.UntilNodesAreReadyAsync(_drones);

    /// <summary>Starts the queen or a drone.</summary>
    /// <param name="path">Where it finds programs. Null: where the test does.</param>
    public void Start(string name, string? path = null)
    {
        string[] program = path is null ? [Tool.Hive] : ["env", $"PATH={path}", Tool.Hive];
        string[] command = IsQueen(name) ? ["queen"] : ["drone", "--remove-pods-at-exit"];
        Process process = _running[name] = Tool.Start(
            "nsenter", [$"--net={site.Place(name[^1] - '0')}", .. program, .. command, "--cluster", ClusterFile, "--name", name]);
        void Take(object sender, DataReceivedEventArgs line)
        {
            lock (_log) _log.Append(name).Append(": ").AppendLine(line.Data);
        }
        process.OutputDataReceived += Take;
        process.ErrorDataReceived += Take;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>SIGKILL to the queen or a drone. Pods run on.</summary>
    public async Task KillAsync(string name)
    {
        _running.Remove(name, out Process? process);
        process!.Kill();
        await Poll.UntilAsync(() => process.HasExited, $"{name} has ended");
        process.Dispose();
    }

    public bool IsRunning(string name) => !_running[name].HasExited;

    public int ProcessOf(string name) => _running[name].Id;

    /// <summary>The output of kubectl. Fails if the command fails.</summary>
    public async Task<string> KubectlAsync(params string[] arguments) => (await TryKubectlAsync(null, arguments)).Must().Output;

    public async Task ApplyAsync(string objects) => (await TryKubectlAsync(objects, "apply", "-f", "-")).Must();

    /// <summary>Starts a pod with the label <c>app: NAME</c>, and waits until it is ready.</summary>
    /// <param name="ports">The container's ports in YAML.</param>
    public async Task<SitePod> RunPodAsync(string name, int machine, string ports = "[]")
    {
        await ApplyAsync($$$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{{name}}}, labels: {app: {{{name}}}}}
            spec:
              nodeName: {{{Drone(machine)}}}
              terminationGracePeriodSeconds: 1
              containers:
                - name: web
                  image: hive.io/sample-web:1
                  ports: {{{ports}}}
                  readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, failureThreshold: 60}
            """);
        JsonNode pod = await Client.UntilAsync($"{ClusterApi.Core}/pods/{name}", ClusterApi.IsReady, "the pod is ready");
        string place = Path.Combine(Folder, Drone(machine), "process", "pods", $"{pod["metadata"]!["uid"]}", "network-0");
        return new SitePod(name, $"{pod["status"]!["podIP"]}", place);
    }

    /// <summary>Waits for a condition. The failure shows the members' log.</summary>
    public Task UntilAsync(Func<Task<bool>> condition, string what) =>
        Poll.UntilAsync(condition, () => $"{what}\n{string.Join('\n', Log.Split('\n').TakeLast(60))}");

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, string)"/>
    public Task UntilAsync(Func<bool> condition, string what) => UntilAsync(() => Task.FromResult(condition()), what);

    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        var members = _running.Select(member => (Name: member.Key, Process: member.Value)).ToLookup(member => IsQueen(member.Name));
        string[] killed = [.. await Signals.TerminateAllAsync(members[false]), .. await Signals.TerminateAllAsync(members[true])];
        foreach (Process process in _running.Values) process.Dispose();
        string logs = TestLogs.CreateFolder(Path.GetFileName(Folder));
        await File.WriteAllTextAsync(Path.Combine(logs, "members.log"), Log);
        KillRemainingPods();
        Delete();
        LateFailures.ReportKilled(killed, logs);
    }

    /// <summary>Deletes the folder of all members.</summary>
    public void Delete()
    {
        if (!Directory.Exists(Folder)) return;
        Mounts.Clear(Folder);
        Directory.Delete(Folder, recursive: true);
    }

    private static bool IsQueen(string name) => name.StartsWith("queen-", StringComparison.Ordinal);

    private Task<ToolResult> TryKubectlAsync(string? input, params string[] arguments) => Tool.RunAsync("nsenter",
        [$"--net={site.Place(1)}", "kubectl", "--kubeconfig", Path.Combine(Folder, "kubeconfig"), "--cache-dir", Folder, .. arguments],
        input: input);

    /// <summary>Ends the pods of drones that were killed. Their supervisors run from this cluster's folder.</summary>
    private void KillRemainingPods()
    {
        foreach (Process process in Process.GetProcesses())
        {
            try
            {
                string command = File.ReadAllText($"/proc/{process.Id}/cmdline");
                if (command.StartsWith(Folder + '/', StringComparison.Ordinal)) process.Kill(entireProcessTree: true);
            }
            catch (IOException)
            {
                // The process has ended.
            }
            process.Dispose();
        }
    }
}
