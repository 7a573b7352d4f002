using System.Diagnostics;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Context;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.Tests;

/// <summary>Three queens on machines of their own, and a client on the fourth that knows only the shared address.</summary>
public sealed class ApiAddressTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Shared = "10.218.0.200";
    private static readonly int[] Machines = [1, 2, 3];
    private readonly string _id = "ha" + Path.GetRandomFileName()[..5];
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-address-").FullName;
    private readonly Dictionary<int, Running> _queens = [];
    private readonly List<string> _namespaces = [];

    private string ClusterPath => Path.Combine(_folder, "cluster.json");

    [Fact]
    public async Task Address_moves_to_a_live_queen_when_its_holder_is_killed_cut_off_or_stopped()
    {
        await BuildNetworkAsync();
        await WriteAsync(Shared + ":6443");
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", ClusterPath])).Must();
        foreach (int machine in Machines) Start(machine);

        int killed = await UntilServedAsync("the start");
        _queens[killed].Process.Kill();
        int cutOff = await UntilServedAsync("a kill", but: killed);
        Start(killed);
        await IpAsync($"-n {_id} link set to-{cutOff} nomaster");
        int stopped = await UntilServedAsync("a cut, while the killed queen starts", but: cutOff);
        await IpAsync($"-n {_id} link set to-{cutOff} master wire");
        await _queens[stopped].InterruptAsync();

        Assert.False(Holds(stopped));
        await UntilServedAsync("a stop", but: stopped);
    }

    [Fact]
    public async Task Queen_refuses_an_address_of_another_network()
    {
        await BuildNetworkAsync();
        await WriteAsync("10.219.0.200:6443");
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", ClusterPath])).Must();

        (await Tool.RunAsync("nsenter", QueenWords(1))).MustFail("it is not in the network of eth0, 10.218.0.0/24");
    }

    [Theory]
    [InlineData("10.218.0.200", "with a port")]
    [InlineData("[fd00::1]:6443", "IPv4")]
    [InlineData("10.218.0.2:7443", "a machine of the cluster has this address")]
    [InlineData("10.218.0.241:6443", "loadBalancerRange")]
    public async Task Cluster_file_with_an_unfit_address_is_refused(string address, string reason)
    {
        await WriteAsync(address);

        Assert.Contains(reason, Assert.Throws<UsageException>(() => ClusterOption.Load(ClusterPath)).Message, StringComparison.Ordinal);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (Running queen in _queens.Values) await queen.DisposeAsync();
        foreach (string name in _namespaces) await IpAsync($"netns del {name}");
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task IpAsync(string words) => (await Tool.RunAsync("ip", words.Split(' '))).Must();

    private async Task BuildNetworkAsync()
    {
        await AddNamespaceAsync(_id);
        await IpAsync($"-n {_id} link add wire type bridge");
        await IpAsync($"-n {_id} address add 10.218.0.100/24 dev wire");
        await IpAsync($"-n {_id} link set wire up");
        foreach (int machine in Machines)
        {
            await AddNamespaceAsync($"{_id}-{machine}");
            await IpAsync($"-n {_id} link add to-{machine} type veth peer name eth0 netns {_id}-{machine}");
            await IpAsync($"-n {_id} link set to-{machine} master wire up");
            await IpAsync($"-n {_id}-{machine} address add 10.218.0.{machine}/24 dev eth0");
            await IpAsync($"-n {_id}-{machine} link set eth0 up");
        }
    }

    private async Task AddNamespaceAsync(string name)
    {
        await IpAsync($"netns add {name}");
        _namespaces.Add(name);
        await IpAsync($"-n {name} link set lo up");
    }

    private Task WriteAsync(string address) => File.WriteAllTextAsync(ClusterPath, new JsonObject
    {
        ["name"] = _id,
        ["data"] = ".",
        ["apiAddress"] = address,
        ["loadBalancerRange"] = "10.218.0.240-10.218.0.250",
        ["queens"] = new JsonArray([.. Machines.Select(machine => new JsonObject
        {
            ["name"] = $"queen-{machine}",
            ["peer"] = $"10.218.0.{machine}:2380",
            ["etcd"] = $"10.218.0.{machine}:2379",
            ["api"] = $"10.218.0.{machine}:6443",
        })]),
    }.ToJsonString());

    private string[] QueenWords(int machine) =>
        [$"--net=/run/netns/{_id}-{machine}", Tool.Hive, "queen", "--cluster", ClusterPath, "--name", $"queen-{machine}"];

    private void Start(int machine) => _queens[machine] = new Running(Tool.Start("nsenter", QueenWords(machine)));

    /// <summary>The kernel's table of routes lists each address of the machine.</summary>
    private bool Holds(int machine)
    {
        string routes = Inside.Run($"/run/netns/{_id}-{machine}", () => File.ReadAllText("/proc/thread-self/net/fib_trie"));
        Assert.Contains("127.0.0.1", routes, StringComparison.Ordinal);
        return routes.Contains(Shared, StringComparison.Ordinal);
    }

    /// <summary>Waits until kubectl is answered at the address and exactly one machine has it. Returns that machine.</summary>
    private async Task<int> UntilServedAsync(string after, int but = 0)
    {
        string kubeconfig = Path.Combine(_folder, "kubeconfig");
        string[] kubectl = [$"--net=/run/netns/{_id}", "kubectl", "--kubeconfig", kubeconfig, "--request-timeout=60s"];
        long start = Stopwatch.GetTimestamp();
        int[] holders = [];
        await Poll.UntilAsync(
            () => (holders = [.. Machines.Where(Holds)]) is [int only] && only != but,
            $"one other machine holds the address after {after}");
        await Probe.UntilAsync(
            $"https://{Shared}:6443/api/v1/namespaces", handler: Probe.Handler(Path.Combine(_folder, "pki", "admin"), $"/run/netns/{_id}"));
        output.WriteLine($"answered {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} s after {after}");
        (await Tool.RunAsync("nsenter", [.. kubectl, "get", "--raw", "/api/v1/namespaces"])).Must();
        Assert.Contains(Shared, (await Tool.RunAsync("nsenter", [.. kubectl, "config", "view", "--minify"])).Output, StringComparison.Ordinal);
        return holders[0];
    }
}
