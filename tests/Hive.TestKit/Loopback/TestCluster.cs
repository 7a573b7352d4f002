using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.Client.Kubernetes;

namespace Hive.TestKit;

/// <summary>
/// Real queens and drones as processes on loopback, with their own folder and ports. Each can be
/// killed, stopped and restarted. Everything but the logs is removed at the end. If a start fails, the
/// exception contains the logs. A member that ignores SIGTERM fails the test.
/// </summary>
public sealed class TestCluster : IAsyncDisposable
{
    /// <summary>No two clusters of a test run get the same range for their Services.</summary>
    private static int _ranges = Random.Shared.Next(100);

    private readonly string _file;
    private readonly IReadOnlyDictionary<string, string>? _environment;
    private readonly SortedDictionary<string, (Process Process, Task Pump)> _running = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, EtcdClient> _ofQueens = new(StringComparer.Ordinal);
    private KubernetesClient? _client;
    private EtcdClient? _store;
    private bool _hasStarted;

    private TestCluster(string folder, JsonObject description, IReadOnlyDictionary<string, string>? environment)
    {
        _environment = environment;
        Folder = folder;
        Description = description;
        _file = Path.Combine(folder, "cluster.json");
    }

    /// <summary>The <see cref="NodeTimeout"/> of new clusters. Benchmarks set it to null.</summary>
    public static string? DefaultNodeTimeout { get; set; } = ClusterApi.LongNodeTimeout;

    /// <summary>The setting <c>nodeTimeout</c> that the first <see cref="StartAllAsync"/> stores. Null for Hive's default.</summary>
    public string? NodeTimeout { get; set; } = DefaultNodeTimeout;

    /// <summary>The Kubernetes API with fail-over, for waits. The cluster owns this client.</summary>
    public KubernetesClient Client => _client ??= Kubernetes();

    /// <summary>The etcd API with fail-over, for waits. The cluster owns this client.</summary>
    public EtcdClient Store => _store ??= Etcd();

    /// <summary>The defaults of etcdctl, 2 and 5 s, are too short on a busy machine. A later option replaces these.</summary>
    public static IReadOnlyList<string> EtcdctlTimeouts { get; } = ["--dial-timeout=60s", "--command-timeout=60s"];

    public string Folder { get; }

    /// <summary>The program for all later starts and commands.</summary>
    public string Program { get; set; } = Tool.Hive;

    /// <summary>The content of the cluster file when it was last read.</summary>
    public JsonObject Description { get; private set; }
    public ClientProfile Profile { get; private set; } = new();
    public string Kubeconfig => Path.Combine(Folder, "kubeconfig");
    public string Pki => Path.Combine(Folder, "pki");
    public IReadOnlyList<string> Queens => [.. Description["queens"]!.AsArray().Select(q => (string)q!["name"]!)];
    public IReadOnlyList<string> Drones => [.. Description["drones"]!.AsArray().Select(d => (string)d!["name"]!)];

    /// <summary>Starts a cluster and waits until all queens serve and all drones are Ready.</summary>
    /// <param name="runtime">auto, docker or process; several, separated by blanks, are for one drone each.</param>
    /// <param name="environment">Of every process, for instance to point a drone at an engine.</param>
    /// <param name="plain">Serve etcd clients without TLS as well, on a separate address.</param>
    /// <param name="certificateLife">How long certificates are valid; null for a year.</param>
    /// <param name="diskMebibytes">If not zero, the data of each queen is in a separate file system of this size in memory. Needs root.</param>
    /// <param name="nodeTimeout">For tests that wait until a silent node is noticed. Null for <see cref="DefaultNodeTimeout"/>.</param>
    public static async Task<TestCluster> StartAsync(
        int queens = 3, int drones = 0, string runtime = "process", IReadOnlyDictionary<string, string>? environment = null,
        bool plain = false, int diskMebibytes = 0, TimeSpan? certificateLife = null, string? nodeTimeout = null)
    {
        // Without root, pods get neither mounts nor a network of their own.
        if (drones > 0) Needs.Root();
        var settings = new JsonObject();
        if (certificateLife is { } life) settings["certificateLife"] = life.ToString("c", CultureInfo.InvariantCulture);
        TestCluster cluster = await CreateAsync(Tool.Hive, settings, queens, drones, runtime, environment, plain);
        cluster.NodeTimeout = nodeTimeout ?? DefaultNodeTimeout;
        try
        {
            foreach (string queen in cluster.Queens.Where(_ => diskMebibytes > 0)) await cluster.MountAsync(queen, diskMebibytes);
            await cluster.StartAllAsync();
            // Benchmarks set no time-out, and must not measure this wait.
            if (cluster.NodeTimeout is not null) await cluster.UntilFoundedAsync();
            return cluster;
        }
        catch
        {
            await cluster.RemoveAsync();
            throw;
        }
    }

    /// <summary>Writes the cluster file and the certificates with this program. Starts nothing.</summary>
    /// <param name="settings">Further keys of the cluster file, or other values for the usual ones.</param>
    /// <param name="run">Runs the command for the certificates, in place of a process of the program.</param>
    public static async Task<TestCluster> CreateAsync(
        string program, JsonObject settings, int queens, int drones, string runtime = "process",
        IReadOnlyDictionary<string, string>? environment = null, bool plain = false, Func<string[], Task<ToolResult>>? run = null)
    {
        string folder = Directory.CreateTempSubdirectory("hive-test-").FullName;
        var ports = new Queue<int>(FreePorts.Take(queens * (plain ? 4 : 3) + drones));
        string Address() => $"127.0.0.1:{ports.Dequeue()}";
        var description = new JsonObject
        {
            ["name"] = Path.GetFileName(folder),
            ["data"] = ".",
            // A separate range, so that another Hive on this machine does not answer for its Services.
            ["serviceRange"] = $"10.{100 + Interlocked.Increment(ref _ranges) % 100}.0.0/16",
            ["queens"] = new JsonArray([.. Enumerable.Range(1, queens)
                .Select(i => new JsonObject { ["name"] = $"queen-{i}", ["peer"] = Address(), ["etcd"] = Address(), ["api"] = Address() })]),
            ["drones"] = new JsonArray([.. Enumerable.Range(1, drones)
                .Select(i => new JsonObject
                {
                    ["name"] = $"drone-{i}",
                    ["listen"] = Address(),
                    ["runtime"] = runtime.Split(' ') is { Length: > 1 } each ? each[i - 1] : runtime,
                })]),
        };
        if (plain) foreach (JsonNode? queen in description["queens"]!.AsArray()) queen!["etcdPlain"] = Address();
        foreach ((string key, JsonNode? value) in settings) description[key] = value?.DeepClone();
        var cluster = new TestCluster(folder, description, environment) { Program = program };
        try
        {
            await File.WriteAllTextAsync(cluster._file, description.ToJsonString());
            run ??= words => Tool.RunAsync(program, words);
            ToolResult made = await run(["certs", "--cluster", cluster._file]);
            if (made.ExitCode != 0) throw new InvalidOperationException(made.All);
            cluster.Profile = ClientProfile.Load(Path.Combine(folder, "client.json"));
            return cluster;
        }
        catch
        {
            await cluster.RemoveAsync();
            throw;
        }
    }

    /// <summary>Starts every queen and drone, and waits until the queens serve and the drones are Ready.</summary>
    public async Task StartAllAsync()
    {
        foreach (string queen in Queens) Start(queen);
        bool setsTimeout = !_hasStarted && NodeTimeout is not null;
        _hasStarted = true;
        if (setsTimeout)
        {
            foreach (string queen in Queens) await UntilServingAsync(queen);
            await Client.SetNodeTimeoutAsync(NodeTimeout!);
        }
        foreach (string drone in Drones) Start(drone);
        foreach (string queen in Queens.Where(_ => !setsTimeout)) await UntilServingAsync(queen);
        foreach (string drone in Drones) await UntilReadyAsync(drone);
    }

    /// <summary>Starts or restarts a queen or drone of the cluster file.</summary>
    public void Start(string name)
    {
        string mode = Queens.Contains(name) ? "queen" : "drone";
        string[] arguments = mode == "queen"
            ? [mode, "--cluster", _file, "--name", name]
            : [mode, "--cluster", _file, "--name", name, "--remove-pods-at-exit"];
        Start(name, [Program, .. arguments]);
    }

    /// <summary>Starts a queen with the command that another command printed.</summary>
    public void Start(string name, string[] words)
    {
        Process process = Tool.Start(words[0], words[1..], _environment);
        _running[name] =
            (process, Task.WhenAll(PumpAsync(process.StandardOutput, name, "out"), PumpAsync(process.StandardError, name, "log")));
    }

    /// <summary>
    /// Reads the cluster file and the client profile again after a change of the membership.
    /// </summary>
    public async Task LookAgainAsync()
    {
        Description = JsonNode.Parse(await File.ReadAllTextAsync(_file))!.AsObject();
        Profile = ClientProfile.Load(Path.Combine(Folder, "client.json"));
        CloseClients();
    }

    /// <summary>Free addresses on this machine.</summary>
    public static IReadOnlyList<string> FreeAddresses(int count) => [.. FreePorts.Take(count).Select(p => $"127.0.0.1:{p}")];

    /// <summary>Waits until a process ends by itself and all its output can be read.</summary>
    public async Task<int> ExitCodeAsync(string name)
    {
        using var limit = new CancellationTokenSource(Tool.Timeout);
        (Process process, Task pump) = _running[name];
        await process.WaitForExitAsync(limit.Token);
        await pump;
        return process.ExitCode;
    }

    /// <summary>Changes the size of a queen's file system.</summary>
    public async Task ResizeDiskAsync(string queen, int mebibytes) =>
        await MustAsync("mount", "-o", $"remount,size={mebibytes}m", Path.Combine(Folder, queen));

    /// <summary>Whether a process was started and has not ended.</summary>
    public bool IsRunning(string name) => _running.TryGetValue(name, out var running) && !running.Process.HasExited;

    public int ProcessId(string name) => _running[name].Process.Id;

    /// <summary>Simulates a power cut: kills all the named processes at once.</summary>
    public async Task KillAsync(params string[] names)
    {
        foreach (string name in names) _running[name].Process.Kill();
        foreach (string name in names) await _running[name].Process.WaitForExitAsync();
    }

    /// <summary>The output of a queen or drone: <c>out</c> is its console, <c>log</c> its log.</summary>
    public string Printed(string name, string stream = "out")
    {
        string file = Path.Combine(Folder, $"{name}.{stream}");
        if (!File.Exists(file)) return "";
        using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return reader.ReadToEnd();
    }

    /// <summary>The etcd API of one queen.</summary>
    public EtcdClient Etcd(string queen) =>
        new(new QueenPool([new Uri("https://" + (string)Entry(queen)["etcd"]!)], Profile.LoadCredentials()));

    /// <summary>The address of a queen for etcd clients, as HOST:PORT.</summary>
    public string EtcdAddress(string queen, bool plain = false) => (string)Entry(queen)[plain ? "etcdPlain" : "etcd"]!;

    /// <summary>The address of a queen for other queens, as HOST:PORT.</summary>
    public string PeerAddress(string queen) => (string)Entry(queen)["peer"]!;

    /// <summary>The etcd API with fail-over, which uses this queen first.</summary>
    public EtcdClient EtcdFrom(string queen) => new(new QueenPool(
        [.. Queens.OrderBy(q => q != queen).Select(q => new Uri("https://" + (string)Entry(q)["etcd"]!))], Profile.LoadCredentials()));

    /// <summary>The etcd API with fail-over.</summary>
    public EtcdClient Etcd() => EtcdClient.Connect(Profile);

    /// <summary>The Kubernetes API of one queen.</summary>
    public KubernetesClient Kubernetes(string queen) =>
        new(new QueenPool([new Uri("https://" + (string)Entry(queen)["api"]!)], Profile.LoadCredentials()));

    public KubernetesClient Kubernetes() => KubernetesClient.Connect(Profile);

    public Uri Api(string queen) => new("https://" + (string)Entry(queen)["api"]!);

    /// <summary>The leader, as reported by one of the running queens.</summary>
    public async Task<string> LeaderAsync()
    {
        string leader = "";
        await Poll.UntilAsync(async () => (leader = await FindLeaderAsync()).Length > 0, "a queen leads");
        return leader;
    }

    public async Task UntilServingAsync(string queen)
    {
        using var http = new HttpClient(ClientHandlers.Create(Profile.LoadCredentials()));
        await Poll.UntilAsync(async () =>
        {
            if (_running[queen].Process.HasExited) throw new InvalidOperationException($"{queen} ended:\n{Printed(queen, "log")}");
            try
            {
                return (await http.GetStringAsync(new Uri(Api(queen), "/healthz"))).Contains("\"READY\"", StringComparison.Ordinal);
            }
            catch (Exception notYet) when (notYet is HttpRequestException or OperationCanceledException)
            {
                return false;
            }
        }, () => $"{queen} serves; its log:\n{Printed(queen, "log")}");
    }

    public async Task UntilReadyAsync(string drone)
    {
        await Poll.UntilAsync(async () =>
        {
            if (_running[drone].Process.HasExited) throw new InvalidOperationException($"{drone} ended:\n{Printed(drone, "log")}");
            ApiAnswer node = await Client.GetAsync($"/api/v1/nodes/{drone}", CancellationToken.None);
            return node is { Ok: true, Body: { } found } && found.IsReady();
        }, () => $"{drone} is Ready; its log:\n{Printed(drone, "log")}");
    }

    /// <summary>
    /// Writes the key <c>filler</c> until a state is reached, such as a snapshot. No fixed number of
    /// writes is sure to cause that state.
    /// </summary>
    public Task WriteUntilAsync(Func<bool> isReached, string what, int valueBytes = 1) => Poll.UntilAsync(async () =>
    {
        const int WritesBetweenLooks = 20;
        byte[] value = Encoding.ASCII.GetBytes(new string('x', valueBytes));
        for (int i = 0; i < WritesBetweenLooks; i++) await Store.PutAsync("filler"u8.ToArray(), value, CancellationToken.None);
        return isReached();
    }, what);

    public Task<ToolResult> KubectlAsync(params string[] arguments) => KubectlOfAsync("kubectl", null, arguments);

    /// <summary>As above, with another version of kubectl and with standard input.</summary>
    public Task<ToolResult> KubectlOfAsync(string program, string? input, params string[] arguments)
    {
        // By default kubectl waits 32 s for the schema, which a queen on a busy machine may need to make it.
        string[] patience = arguments.Contains("apply") ? ["--request-timeout=4m"] : [];
        string[] own = ["--kubeconfig", Kubeconfig, "--cache-dir", Path.Combine(Folder, "kube-cache")];
        return Tool.RunAsync(program, [.. own, .. patience, .. arguments], input: input);
    }

    /// <summary>
    /// Debian's etcdctl with the administrator's certificate, against one queen or all of them.
    /// </summary>
    public Task<ToolResult> EtcdctlAsync(string? queen, params string[] arguments)
    {
        string endpoints = queen is null ? string.Join(',', Profile.Etcd) : "https://" + (string)Entry(queen)["etcd"]!;
        return Tool.RunAsync(
            "etcdctl",
            ["--endpoints", endpoints, "--cacert", Path.Combine(Pki, "ca.crt"), "--cert", Path.Combine(Pki, "admin.crt"), "--key",
                Path.Combine(Pki, "admin.key"), .. EtcdctlTimeouts, .. arguments],
            new Dictionary<string, string> { ["ETCDCTL_API"] = "3" });
    }

    /// <summary>Runs Hive's own command line.</summary>
    /// <exception cref="TimeoutException">It did not end in time. The message contains the state of
    /// every queen and drone.</exception>
    public async Task<ToolResult> HiveAsync(params string[] arguments)
    {
        try
        {
            return await Tool.RunAsync(Program, ["--profile", Path.Combine(Folder, "client.json"), .. arguments]);
        }
        catch (TimeoutException late)
        {
            throw new TimeoutException($"{late.Message}\n{string.Join('\n', _running.Keys.Select(StateOf))}", late);
        }
    }

    public async ValueTask DisposeAsync()
    {
        (string[] killed, string logs) = await RemoveAsync();
        LateFailures.ReportKilled(killed, logs);
    }

    /// <summary>Sends SIGTERM, and waits until the process ends.</summary>
    /// <exception cref="TimeoutException">It had to be killed.</exception>
    public async Task StopAsync(string name)
    {
        (Process process, Task pump) = _running[name];
        bool hasEnded = await Signals.TerminateAsync(process);
        await pump;
        if (!hasEnded) throw new TimeoutException($"{name} ignored SIGTERM and had to be killed\n{StateOf(name)}");
    }

    /// <summary>Stops the drones first, so that they can remove their pods, and then the queens.</summary>
    /// <returns>The members that had to be killed, and the folder with the logs.</returns>
    private async Task<(string[] Killed, string Logs)> RemoveAsync()
    {
        CloseClients();
        var members = _running.Select(member => (Name: member.Key, member.Value.Process)).ToLookup(member => Queens.Contains(member.Name));
        string[] killed = [.. await Signals.TerminateAllAsync(members[false]), .. await Signals.TerminateAllAsync(members[true])];
        await Task.WhenAll(_running.Values.Select(member => member.Pump));
        string logs = TestLogs.CreateFolder(Path.GetFileName(Folder));
        foreach (string file in Directory.EnumerateFiles(Folder).Where(file => Path.GetExtension(file) is ".log" or ".out"))
        {
            File.Copy(file, Path.Combine(logs, Path.GetFileName(file)), overwrite: true);
        }
        // A drone that was killed and not started again, because a test failed, leaves mounts. They must not hide the failure.
        string[] left = [.. File.ReadLines("/proc/self/mounts").Select(line => line.Split(' ')[1])
            .Where(mount => mount.StartsWith(Folder + "/", StringComparison.Ordinal))];
        foreach (string mount in left.Reverse()) await MustAsync("umount", mount);
        Directory.Delete(Folder, recursive: true);
        return (killed, logs);
    }

    /// <summary>
    /// A new queen serves before its controllers have made the system namespaces, and before all members
    /// have announced their format level. At level 1, writes have no author and can fail at a handover.
    /// </summary>
    private async Task UntilFoundedAsync()
    {
        foreach (string space in (string[])["default", "kube-node-lease", "kube-public", "kube-system"])
        {
            await Client.UntilNamespaceIsFilledAsync(space);
        }
        foreach (string queen in Queens)
        {
            using EtcdClient client = Etcd(queen);
            // The first two releases lack this metric.
            await Poll.UntilAsync(
                async () => await client.MetricsAsync(CancellationToken.None) is { Count: > 0 } metrics
                    && metrics.GetValueOrDefault("hive_format_level") != 1,
                $"{queen} knows the format level of all members");
        }
    }

    private void CloseClients()
    {
        _client?.Dispose();
        _store?.Dispose();
        (_client, _store) = (null, null);
        foreach (EtcdClient client in _ofQueens.Values) client.Dispose();
        _ofQueens.Clear();
    }

    /// <summary>Whether the process is running, and the last lines of its log.</summary>
    private string StateOf(string name)
    {
        Process process = _running[name].Process;
        string state = process.HasExited ? string.Create(CultureInfo.InvariantCulture, $"ended with {process.ExitCode}") : "runs";
        return $"== {name} {state}; the end of its log:\n{string.Join('\n', Printed(name, "log").TrimEnd().Split('\n').TakeLast(30))}";
    }

    private async Task MountAsync(string queen, int mebibytes)
    {
        string folder = Path.Combine(Folder, queen);
        Directory.CreateDirectory(folder);
        await MustAsync("mount", "-t", "tmpfs", "-o", $"size={mebibytes}m", "tmpfs", folder);
    }

    private static async Task MustAsync(string program, params string[] arguments)
    {
        ToolResult result = await Tool.RunAsync(program, arguments);
        if (result.ExitCode != 0) throw new InvalidOperationException($"{program} {string.Join(' ', arguments)}: {result.All}");
    }

    private async Task<string> FindLeaderAsync()
    {
        foreach (string queen in Queens)
        {
            if (!_running.TryGetValue(queen, out var running) || running.Process.HasExited) continue;
            EtcdClient client = _ofQueens.GetOrAdd(queen, Etcd);
            (JsonObject? status, _) = await client.StatusAsync(CancellationToken.None);
            if (status is not null && $"{status["leader"]}" is { Length: > 1 } leader && leader == $"{status["header"]?["member_id"]}")
            {
                return queen;
            }
        }
        return "";
    }

    private JsonObject Entry(string name) =>
        Description["queens"]!.AsArray().Concat(Description["drones"]!.AsArray()).OfType<JsonObject>()
            .First(e => (string?)e["name"] == name);

    private async Task PumpAsync(StreamReader from, string name, string stream)
    {
        await using var file = new StreamWriter(new FileStream(Path.Combine(Folder, $"{name}.{stream}"), FileMode.Append, FileAccess.Write,
            FileShare.Read))
        { AutoFlush = true };
        while (await from.ReadLineAsync() is { } line) await file.WriteLineAsync(line);
    }
}
