using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.TestKit;

namespace Hive.EndToEnd.World;

/// <summary>
/// Simulates several machines on this one. Each is a network namespace with its own container
/// engine in default settings, so that all engines assign the same addresses. The queens run at the
/// router. The last machine has a separate network segment, the others share one. With IPv6, pods
/// are plain processes, because these tests are about the network. Needs root.
/// </summary>
public sealed class Machines : IAsyncDisposable
{
    private const int ApiPort = 16_443, EtcdPort = 16_479, PeerPort = 16_580, DronePort = 16_250;
    private readonly string _id = Path.GetRandomFileName()[..5];
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-machines-").FullName;
    private readonly SortedDictionary<string, Process> _running = new(StringComparer.Ordinal);
    private readonly List<Task> _pumps = [];

    private readonly string _pods, _services;

    private Machines(int count, int queens, string pods, string services) =>
        (Count, Queens, _pods, _services) = (count, queens, pods, services);

    public int Count { get; }

    private int Queens { get; }

    private string Logs => TestLogs.CreateFolder(Path.GetFileName(_folder));

    /// <param name="pods">The ranges of the pods' addresses. Machines have addresses of the same families.</param>
    /// <param name="services">The ranges of the Services' addresses.</param>
    public static async Task<Machines> StartAsync(
        int count, string pods = "10.42.0.0/16", string services = "10.43.0.0/16", int queens = 3)
    {
        var machines = new Machines(count, queens, pods, services);
        try
        {
            await machines.BuildNetworkAsync();
            await machines.StartClusterAsync();
            return machines;
        }
        catch
        {
            await machines.DisposeAsync();
            throw;
        }
    }

    /// <summary>The file of a machine's network namespace; 0 is the router.</summary>
    public string Namespace(int machine) => $"/run/netns/{Name(machine)}";

    /// <summary>The output of kubectl. Fails if the command fails.</summary>
    public async Task<string> KubectlAsync(string? input, params string[] arguments) =>
        (await Tool.RunAsync("nsenter", [$"--net={Namespace(0)}", "kubectl", "--kubeconfig", Path.Combine(_folder, "kubeconfig"),
            "--cache-dir", _folder, .. arguments], input: input)).Must().Output;

    /// <summary>The file of a pod's network namespace.</summary>
    public async Task<string> NamespaceOfAsync(string pod, int machine)
    {
        if (HasIPv6)
        {
            string uid = await KubectlAsync(null, "get", "pod", pod, "-o", "jsonpath={.metadata.uid}");
            return Path.Combine(_folder, $"drone-{machine}", "process", "pods", uid, "network-0");
        }
        string id = await DockerAsync(machine, "ps", "--quiet", "--filter", $"label=hive.io/pod-name={pod}", "--filter",
            "label=hive.io/container=POD");
        return $"/proc/{(await DockerAsync(machine, "inspect", "--format", "{{.State.Pid}}", id.Trim())).Trim()}/ns/net";
    }

    /// <summary>SIGKILL to a queen.</summary>
    public Task KillQueenAsync(int number) => KillAsync($"queen-{number}");

    /// <summary>Starts a queen that was killed, and waits until it answers.</summary>
    public async Task RestartQueenAsync(int number)
    {
        StartQueen(number);
        await Poll.UntilAsync(() => !Inside.Get(Namespace(0), "10.217.0.1",
            ApiPort + number - 1).Contains("refused", StringComparison.Ordinal), $"queen-{number} answers again");
    }

    /// <summary>SIGKILL to a drone; its pods run on.</summary>
    public Task KillDroneAsync(int machine) => KillAsync($"drone-{machine}");

    /// <summary>Starts a drone that was killed, and waits until it takes part again.</summary>
    public async Task RestartDroneAsync(int machine)
    {
        StartDrone(machine);
        await Poll.UntilAsync(() => IsListening(machine), $"drone-{machine} answers again");
    }

    private bool IsListening(int machine) =>
        !Inside.Get(Namespace(machine), Address(machine), DronePort).Contains("refused", StringComparison.Ordinal);

    private async Task KillAsync(string name)
    {
        _running[name].Kill();
        await _running[name].WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        string[] killed = [.. await StopAsync("drone"), .. await StopAsync("queen")];
        await StopAsync("engine");
        await Task.WhenAll(_pumps);
        for (int i = 0; i <= Count; i++)
        {
            if (File.Exists(Namespace(i))) await Tool.RunAsync("ip", ["netns", "del", Name(i)]);
        }
        string[] mounts = [.. (await File.ReadAllLinesAsync("/proc/self/mounts")).Select(line => line.Split(' ')[1])
            .Where(at => at.StartsWith(_folder, StringComparison.Ordinal)).OrderDescending(StringComparer.Ordinal)];
        foreach (string mount in mounts) await Tool.RunAsync("umount", ["-l", mount]);
        Directory.Delete(_folder, recursive: true);
        LateFailures.ReportKilled(killed, Logs);
    }

    private string Name(int machine) => $"hive-{_id}-{machine}";

    private string Engine(int machine) => Path.Combine(_folder, $"engine-{machine}.sock");

    private bool IsApart(int machine) => machine == Count && Count > 2;

    private bool HasIPv4 => _pods.Contains('.', StringComparison.Ordinal);

    private bool HasIPv6 => _pods.Contains(':', StringComparison.Ordinal);

    /// <summary>The primary address of a machine; 0 is the router.</summary>
    private string Address(int machine) => HasIPv4 ? AddressIPv4(machine) : AddressIPv6(machine);

    private string AddressIPv4(int machine) => IsApart(machine) ? "10.217.1.2" : $"10.217.0.{machine + 1}";

    private string AddressIPv6(int machine) => IsApart(machine) ? "fd17:0:0:1::2" : $"fd17::{machine + 1}";

    private string Listen(int machine, int port) => HasIPv4 ? $"{Address(machine)}:{port}" : $"[{Address(machine)}]:{port}";

    private async Task<string> DockerAsync(int machine, params string[] arguments) =>
        (await Tool.RunAsync("docker", ["-H", $"unix://{Engine(machine)}", .. arguments])).Must().Output;

    private async Task BuildNetworkAsync()
    {
        for (int i = 0; i <= Count; i++)
        {
            await IpAsync("netns", "add", Name(i));
            await IpAsync("-n", Name(i), "link", "set", "lo", "up");
        }
        await IpAsync("-n", Name(0), "link", "add", "segment", "type", "bridge");
        await IpAsync("-n", Name(0), "addr", "add", "10.217.0.1/24", "dev", "segment");
        await IpAsync("-n", Name(0), "link", "set", "segment", "up");
        (await Tool.RunAsync("nsenter", [$"--net={Namespace(0)}", "sysctl", "-qw", "net.ipv4.ip_forward=1"])).Must();
        for (int i = 1; i <= Count; i++)
        {
            await IpAsync("-n", Name(0), "link", "add", $"to-{i}", "type", "veth", "peer", "name", "eth0", "netns", Name(i));
            if (IsApart(i)) await IpAsync("-n", Name(0), "addr", "add", "10.217.1.1/24", "dev", $"to-{i}");
            else await IpAsync("-n", Name(0), "link", "set", $"to-{i}", "master", "segment");
            await IpAsync("-n", Name(0), "link", "set", $"to-{i}", "up");
            await IpAsync("-n", Name(i), "addr", "add", AddressIPv4(i) + "/24", "dev", "eth0");
            await IpAsync("-n", Name(i), "link", "set", "eth0", "up");
            await IpAsync("-n", Name(i), "route", "add", "default", "via", IsApart(i) ? "10.217.1.1" : "10.217.0.1");
        }
        if (!HasIPv6) return;
        (await Tool.RunAsync("nsenter", [$"--net={Namespace(0)}", "sysctl", "-qw", "net.ipv6.conf.all.forwarding=1"])).Must();
        await IpAsync("-n", Name(0), "addr", "add", "fd17::1/64", "dev", "segment", "nodad");
        for (int i = 1; i <= Count; i++)
        {
            if (IsApart(i)) await IpAsync("-n", Name(0), "addr", "add", "fd17:0:0:1::1/64", "dev", $"to-{i}", "nodad");
            await IpAsync("-n", Name(i), "addr", "add", AddressIPv6(i) + "/64", "dev", "eth0", "nodad");
            await IpAsync("-n", Name(i), "-6", "route", "add", "default", "via", IsApart(i) ? "fd17:0:0:1::1" : "fd17::1");
            // A machine without any IPv4 shows what still needs it.
            if (!HasIPv4) await IpAsync("-n", Name(i), "-4", "addr", "flush", "dev", "eth0");
        }
    }

    private static async Task IpAsync(params string[] arguments) => (await Tool.RunAsync("ip", arguments)).Must();

    private async Task StartClusterAsync()
    {
        for (int i = 1; i <= Count && !HasIPv6; i++)
        {
            string own = Path.Combine(_folder, $"engine-{i}");
            Start($"engine-{i}", i, ["dockerd", "-H", $"unix://{Engine(i)}", "--data-root", own, "--exec-root", own + "-run",
                "--pidfile", own + ".pid"]);
        }
        var description = new JsonObject
        {
            ["name"] = _id,
            ["data"] = ".",
            ["podRange"] = _pods,
            ["serviceRange"] = _services,
            ["queens"] = new JsonArray([.. Enumerable.Range(0, Queens).Select(i => new JsonObject
            {
                ["name"] = $"queen-{i + 1}", ["peer"] = Listen(0, PeerPort + i), ["etcd"] =
                    Listen(0, EtcdPort + i), ["api"] = Listen(0, ApiPort + i),
            })]),
            ["drones"] = new JsonArray([.. Enumerable.Range(1, Count)
                .Select(i => new JsonObject
                {
                    ["name"] = $"drone-{i}",
                    ["listen"] = Listen(i, DronePort),
                    ["runtime"] = HasIPv6 ? "process" : "docker",
                })]),
        };
        await File.WriteAllTextAsync(Path.Combine(_folder, "cluster.json"), description.ToJsonString());
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", Path.Combine(_folder, "cluster.json")])).Must();
        for (int i = 1; i <= Queens; i++) StartQueen(i);
        using SocketsHttpHandler handler = Probe.Handler(Path.Combine(_folder, "pki", "admin"), Namespace(0));
        using var client = new KubernetesClient(new QueenPool([new Uri($"https://{Listen(0, ApiPort)}")], handler));
        await client.SetNodeTimeoutAsync(ClusterApi.LongNodeTimeout);
        for (int i = 1; i <= Count; i++)
        {
            if (!HasIPv6) await Probe.UntilEngineAnswersAsync(Engine(i));
            StartDrone(i);
        }
        await client.UntilNodesAreReadyAsync(Count);
    }

    private void StartQueen(int number) =>
        Start($"queen-{number}", 0, [Tool.Hive, "queen", "--cluster", Path.Combine(_folder, "cluster.json"), "--name", $"queen-{number}"]);

    private void StartDrone(int machine) => Start(
        $"drone-{machine}", machine, [Tool.Hive, "drone", "--cluster", Path.Combine(_folder, "cluster.json"), "--name", $"drone-{machine}",
            "--remove-pods-at-exit"],
        new Dictionary<string, string> { ["DOCKER_HOST"] = $"unix://{Engine(machine)}" });

    private void Start(string name, int machine, string[] command, IReadOnlyDictionary<string, string>? environment = null)
    {
        Process process = Tool.Start("nsenter", [$"--net={Namespace(machine)}", .. command], environment);
        _running[name] = process;
        _pumps.Add(Tool.KeepOutputAsync(process, Logs, name));
    }

    /// <returns>The names of the processes that had to be killed.</returns>
    private Task<string[]> StopAsync(string kind) => Signals.TerminateAllAsync(
        _running.Where(one => one.Key.StartsWith(kind, StringComparison.Ordinal)).Select(one => (one.Key, one.Value)));
}
