using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Platform;

namespace Hive.TestKit.Racks;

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

/// <param name="Addresses">Those of the drones on machine 1 and the following ones, as a URL has them.</param>
public sealed record SiteClusterOptions(string[] Addresses)
{
    public int Queens { get; init; } = 1;

    /// <summary>If set, all queens run at this address of the site's client. Otherwise they run beside the first drones.</summary>
    public string? QueensAtClient { get; init; }

    /// <summary>If true, each machine has its own Docker with the defaults, so all engines assign the same addresses.</summary>
    public bool UsesDocker { get; init; }

    /// <summary>The queen's port for its peers. Those for etcd, for the API and of the drones follow it.</summary>
    public int FirstPort { get; init; } = 16_400;

    /// <summary>The key of the cluster file.</summary>
    public string? LoadBalancerRange { get; init; }
}

/// <summary>
/// Queens and drones as processes in the network namespaces of a <see cref="Site"/>, with the default
/// ranges. They share the test's files and processes, so they start faster than a <see cref="Rack"/>.
/// </summary>
public sealed class SiteCluster(Site site, SiteClusterOptions options) : IAsyncDisposable
{
    public const string Queen = "queen-1", Dns = "10.43.0.10";

    /// <summary>Queens on one machine have their ports this far apart.</summary>
    private const int QueenPortStep = 100;
    private const string Engine = "engine";
    private readonly Dictionary<string, Process> _running = [];
    private readonly StringBuilder _log = new();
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

    public int Machines => options.Addresses.Length;

    public static string Drone(int machine) => $"drone-{machine}";

    public async Task StartAsync()
    {
        int[] machines = [.. Enumerable.Range(1, options.Addresses.Length)];
        foreach (int machine in machines.Where(_ => options.UsesDocker)) StartEngine(machine);
        await File.WriteAllTextAsync(ClusterFile, Describe(machines).ToJsonString());
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", ClusterFile])).Must();
        for (int i = 1; i <= options.Queens; i++) Start($"queen-{i}");
        _client = new KubernetesClient(new QueenPool(
            [new Uri($"https://{QueenAddress(1, 2)}")], Probe.Handler(Path.Combine(Folder, "pki", "admin"), PlaceOf(Queen))));
        await Client.SetNodeTimeoutAsync(ClusterApi.LongNodeTimeout);
        foreach (int machine in machines)
        {
            if (options.UsesDocker) await Probe.UntilEngineAnswersAsync(EngineSocket(machine));
            Start(Drone(machine));
        }
        await WaitUntilReadyAsync();
    }

    public Task WaitUntilReadyAsync() => Client.UntilNodesAreReadyAsync(options.Addresses.Length);

    /// <summary>Starts a queen or a drone.</summary>
    /// <param name="path">Where it finds programs. Null: where the test does.</param>
    public void Start(string name, string? path = null)
    {
        string[] program = path is null ? [Tool.Hive] : ["env", $"PATH={path}", Tool.Hive];
        string[] engine = options.UsesDocker ? ["env", $"DOCKER_HOST=unix://{EngineSocket(NumberOf(name))}"] : [];
        string[] command = IsQueen(name) ? ["queen"] : ["drone", "--remove-pods-at-exit"];
        Start(name, [.. engine, .. program, .. command, "--cluster", ClusterFile, "--name", name]);
    }

    /// <summary>Starts a killed queen or drone, and waits until its port is open.</summary>
    public Task RestartAsync(string name)
    {
        Start(name);
        var address = IPEndPoint.Parse(IsQueen(name) ? QueenAddress(NumberOf(name), 2) : DroneAddress(NumberOf(name)));
        bool IsOpen() => !Inside.Get(PlaceOf(name), $"{address.Address}", address.Port).Contains("refused", StringComparison.Ordinal);
        return UntilAsync(IsOpen, $"{name} answers again");
    }

    /// <summary>Starts any command as a member. The last digit of its name is its machine.</summary>
    public void Start(string name, string[] command)
    {
        Process process = _running[name] = Tool.Start("nsenter", [$"--net={PlaceOf(name)}", .. command]);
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

    /// <summary>Sends SIGTERM. Returns false if the member had to be killed.</summary>
    public Task<bool> TerminateAsync(string name) => Signals.TerminateAsync(_running[name]);

    /// <summary>Runs Hive's command line as the administrator, beside the first queen.</summary>
    public Task<ToolResult> HiveAsync(params string[] words) =>
        Tool.RunAsync("nsenter", [$"--net={PlaceOf(Queen)}", Tool.Hive, "--profile", Path.Combine(Folder, "client.json"), .. words]);

    /// <summary>The file of the network namespace of a pod in <c>default</c>.</summary>
    public async Task<string> PlaceOfPodAsync(string name)
    {
        JsonNode pod = await Client.UntilAsync($"{ClusterApi.Core}/pods/{name}", _ => true, "it exists");
        string node = $"{pod["spec"]!["nodeName"]}";
        if (!options.UsesDocker) return Path.Combine(Folder, node, "process", "pods", $"{pod["metadata"]!["uid"]}", "network-0");

        async Task<string> DockerAsync(params string[] words) =>
            (await Tool.RunAsync("docker", ["-H", $"unix://{EngineSocket(NumberOf(node))}", .. words])).Must().Output.Trim();
        string[] filters = ["--filter", $"label=hive.io/pod-name={name}", "--filter", "label=hive.io/container=POD"];
        string id = await DockerAsync(["ps", "--quiet", .. filters]);
        return $"/proc/{await DockerAsync("inspect", "--format", "{{.State.Pid}}", id)}/ns/net";
    }

    /// <summary>The output of kubectl. Fails if the command fails.</summary>
    public async Task<string> KubectlAsync(params string[] arguments) => (await TryKubectlAsync(null, arguments)).Must().Output;

    public Task<ToolResult> TryKubectlAsync(string? input, params string[] arguments) => Tool.RunAsync("nsenter",
        [$"--net={PlaceOf(Queen)}", "kubectl", "--kubeconfig", Path.Combine(Folder, "kubeconfig"), "--cache-dir", Folder, .. arguments],
        input: input);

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
        return new SitePod(name, $"{pod["status"]!["podIP"]}", await PlaceOfPodAsync(name));
    }

    /// <summary>Waits for a condition. The failure shows the members' log.</summary>
    public Task UntilAsync(Func<Task<bool>> condition, string what) =>
        Poll.UntilAsync(condition, () => $"{what}\n{string.Join('\n', Log.Split('\n').TakeLast(60))}");

    /// <inheritdoc cref="UntilAsync(Func{Task{bool}}, string)"/>
    public Task UntilAsync(Func<bool> condition, string what) => UntilAsync(() => Task.FromResult(condition()), what);

    /// <summary>Stops the drones first, so that they can remove their pods. It can be called more than once.</summary>
    public async ValueTask DisposeAsync()
    {
        _client?.Dispose();
        string[] killed = [.. await TerminateAllAsync("drone"), .. await TerminateAllAsync("queen")];
        await TerminateAllAsync(Engine);
        foreach (Process process in _running.Values) process.Dispose();
        _running.Clear();
        string logs = await KeepLogAsync();
        KillRemainingPods();
        Delete();
        LateFailures.ReportKilled(killed, logs);
    }

    /// <summary>Writes <see cref="Log"/> among the logs of the test, and returns that folder.</summary>
    public async Task<string> KeepLogAsync()
    {
        string logs = TestLogs.CreateFolder(Path.GetFileName(Folder));
        await File.WriteAllTextAsync(Path.Combine(logs, "members.log"), Log);
        return logs;
    }

    /// <summary>Deletes the folder of all members.</summary>
    public void Delete()
    {
        if (!Directory.Exists(Folder)) return;
        Mounts.Clear(Folder);
        Directory.Delete(Folder, recursive: true);
    }

    private static bool IsQueen(string name) => name.StartsWith("queen-", StringComparison.Ordinal);

    private static int NumberOf(string name) => name[^1] - '0';

    private string PlaceOf(string name) => site.Place(IsQueen(name) && options.QueensAtClient is not null ? Site.Client : NumberOf(name));

    private string EngineSocket(int machine) => Path.Combine(Folder, $"{Engine}-{machine}.sock");

    private string DroneAddress(int machine) => $"{options.Addresses[machine - 1]}:{options.FirstPort + 3}";

    private string QueenAddress(int number, int offset) => options.QueensAtClient is { } address
        ? $"{address}:{options.FirstPort + offset + (QueenPortStep * (number - 1))}"
        : $"{options.Addresses[number - 1]}:{options.FirstPort + offset}";

    private string Ranges(string ofIPv4, string ofIPv6) => site.IsDualStack ? $"{ofIPv4},{ofIPv6}" : site.HasIPv4 ? ofIPv4 : ofIPv6;

    private JsonObject Describe(int[] machines)
    {
        var description = new JsonObject
        {
            ["name"] = "site",
            ["data"] = ".",
            ["podRange"] = Ranges("10.42.0.0/16", "fd42::/48"),
            ["serviceRange"] = Ranges("10.43.0.0/16", "fd43::/112"),
            ["queens"] = new JsonArray([.. Enumerable.Range(1, options.Queens).Select(number => new JsonObject
            {
                ["name"] = $"queen-{number}",
                ["peer"] = QueenAddress(number, 0),
                ["etcd"] = QueenAddress(number, 1),
                ["api"] = QueenAddress(number, 2),
            })]),
            ["drones"] = new JsonArray([.. machines.Select(machine => new JsonObject
            {
                ["name"] = Drone(machine),
                ["listen"] = DroneAddress(machine),
                ["runtime"] = options.UsesDocker ? "docker" : "process",
            })]),
        };
        if (options.LoadBalancerRange is { } range) description["loadBalancerRange"] = range;
        return description;
    }

    private void StartEngine(int machine)
    {
        string name = $"{Engine}-{machine}", own = Path.Combine(Folder, name);
        string[] files = ["--data-root", own, "--exec-root", own + "-run", "--pidfile", own + ".pid"];
        Start(name, ["dockerd", "-H", $"unix://{EngineSocket(machine)}", .. files]);
    }

    private Task<string[]> TerminateAllAsync(string kind) => Signals.TerminateAllAsync(
        _running.Where(member => member.Key.StartsWith(kind, StringComparison.Ordinal)).Select(member => (member.Key, member.Value)));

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
