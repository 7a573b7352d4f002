using System.Net;
using System.Net.Sockets;
using Hive.Drone.Contracts;
using Hive.Network.Nftables;
using Hive.Network.Policies;
using Hive.Objects;
using Hive.TestKit;

namespace Hive.Network.Tests;

/// <summary>
/// Two nodes and their pods as network namespaces, connected like in the pod network. Each pod
/// returns the data that it receives on two ports. Needs root.
/// </summary>
internal sealed class TwoNodes : IAsyncDisposable
{
    public const int Port = 8080, OtherPort = 9090;
    private const int DnsPort = 10_053;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10), DroppedAfter = TimeSpan.FromMilliseconds(500);
    private readonly string _id = $"network-{Path.GetRandomFileName()[..5]}";
    private readonly NodeNames[] _names = [new("test", "node-0"), new("test", "node-1")];
    private readonly NftContents?[] _inForce = new NftContents?[2];
    private readonly List<MockServer> _servers = [];

    public static Pod[] Pods { get; } = [Pod("a", 0, 2), Pod("b", 0, 3), Pod("c", 1, 2)];

    public static async Task<TwoNodes> StartAsync()
    {
        var nodes = new TwoNodes();
        var commands = new List<string>();
        for (int node = 0; node < 2; node++)
        {
            string place = nodes.Name($"node-{node}");
            commands.AddRange([$"netns add {place}", $"-n {place} link set lo up"]);
        }
        commands.Add($"-n {nodes.Name("node-0")} link add wire type veth peer name wire netns {nodes.Name("node-1")}");
        for (int node = 0; node < 2; node++)
        {
            string place = nodes.Name($"node-{node}");
            commands.AddRange([$"-n {place} addr add 10.217.5.{node + 1}/24 dev wire", $"-n {place} link set wire up",
                $"-n {place} route add 10.42.{1 - node}.0/24 via 10.217.5.{2 - node}", $"-n {place} addr add 10.42.{node}.1/32 dev lo"]);
        }
        foreach (Pod pod in Pods)
        {
            int node = pod.Spec.NodeName[^1] - '0';
            string place = nodes.Name($"node-{node}"), inside = nodes.Name(pod.Metadata.Name), address = pod.Status.PodIP,
                link = nodes._names[node].PodLink(IPAddress.Parse(address));
            commands.AddRange([
                $"netns add {inside}", $"-n {inside} link set lo up",
                $"-n {place} link add {link} type veth peer name eth0 netns {inside}", $"-n {place} link set {link} up",
                $"-n {inside} addr add {address}/32 dev eth0", $"-n {inside} link set eth0 up",
                $"-n {inside} route add 10.42.{node}.1 dev eth0", $"-n {inside} route add default via 10.42.{node}.1",
                $"-n {place} route add {address}/32 dev {link} src 10.42.{node}.1",
            ]);
        }
        try
        {
            foreach (string command in commands) (await Tool.RunAsync("ip", command.Split(' '))).Must();
            for (int node = 0; node < 2; node++)
            {
                (await Tool.RunAsync("nsenter", [$"--net={nodes.Place($"node-{node}")}", "sysctl", "-qw", "net.ipv4.ip_forward=1"])).Must();
            }
            foreach (Pod pod in Pods) nodes.Serve(pod);
            return nodes;
        }
        catch
        {
            await nodes.DisposeAsync();
            throw;
        }
    }

    /// <summary>Applies policies on both nodes, as a difference from the previous ones.</summary>
    public async Task ApplyAsync(params NetworkPolicy[] policies)
    {
        var planner = new PolicyPlanner(policies, [new Namespace { Metadata = new ObjectMeta { Name = "default" } }], Pods,
            IPAddress.Parse("10.43.0.10"));
        for (int node = 0; node < 2; node++)
        {
            var addresses = Pods.Where(pod => pod.Spec.NodeName == $"node-{node}")
                .ToDictionary(pod => new PodUid(pod.Metadata.Uid), pod => IPAddress.Parse(pod.Status.PodIP));
            NftContents wanted = PolicyRuleset.Write(planner.For($"node-{node}"), addresses, [IPAddress.Parse($"10.42.{node}.1")]);
            string start = _inForce[node] is null ? PolicyRuleset.Skeleton(_names[node], DnsPort) : "";
            (await Tool.RunAsync("nsenter", [$"--net={Place($"node-{node}")}", "nft", "-f", "-"],
                input: start + NftContents.Difference(_names[node].Table("policies"), _inForce[node] ?? new NftContents(), wanted))).Must();
            _inForce[node] = wanted;
        }
    }

    /// <summary>Whether a new connection is answered. <paramref name="from"/> is a pod or a node.</summary>
    public bool Reaches(string from, string pod, int port = Port)
    {
        using TcpClient? client = Connect(from, pod, port, Timeout);
        return client is not null && IsAnswered(client);
    }

    /// <summary>Whether a new connection gets no answer for some time.</summary>
    public bool IsCutOff(string from, string pod, int port = Port)
    {
        using TcpClient? client = Connect(from, pod, port, DroppedAfter);
        return client is null;
    }

    public TcpClient Connect(string from, string pod) =>
        Connect(from, pod, Port, Timeout) ?? throw new InvalidOperationException($"{from} does not reach {pod}");

    private TcpClient? Connect(string from, string pod, int port, TimeSpan timeout)
    {
        var client = new TcpClient();
        string answer = Inside.Run(Place(from), () =>
        {
            client.Client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            return Inside.Connects(client, AddressOf(pod), port, timeout) ? "connected" : "";
        });
        if (answer == "connected") return client;
        client.Dispose();
        return null;
    }

    /// <summary>Whether data that is sent through an open connection comes back.</summary>
    public static bool IsAnswered(TcpClient client, bool isExpected = true)
    {
        client.ReceiveTimeout = (int)(isExpected ? Poll.Limit : DroppedAfter).TotalMilliseconds;
        client.Client.Send([7]);
        try
        {
            return client.Client.Receive(new byte[1]) == 1;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (MockServer server in _servers) await server.DisposeAsync();
        foreach (string name in new[] { "a", "b", "c", "node-0", "node-1" }) await Tool.RunAsync("ip", ["netns", "del", Name(name)]);
    }

    private static IPAddress AddressOf(string pod) => IPAddress.Parse(Pods.Single(p => p.Metadata.Name == pod).Status.PodIP);

    private string Name(string place) => $"{_id}-{place}";

    public string Place(string name) => $"/run/netns/{Name(name)}";

    private void Serve(Pod pod)
    {
        foreach (int port in new[] { Port, OtherPort })
        {
            string problem = Inside.Run(Place(pod.Metadata.Name), () =>
            {
                _servers.Add(MockServer.Tcp(new IPEndPoint(IPAddress.Any, port), EchoAsync));
                return "";
            });
            if (problem.Length > 0) throw new InvalidOperationException(problem);
        }
    }

    private static async Task EchoAsync(Socket client, CancellationToken closing)
    {
        byte[] buffer = new byte[1024];
        for (int read; (read = await client.ReceiveAsync(buffer, closing)) > 0;) await client.SendAsync(buffer.AsMemory(0, read), closing);
    }

    private static Pod Pod(string name, int node, int place) => new()
    {
        Metadata = new ObjectMeta { Namespace = "default", Name = name, Uid = name, Labels = StringMap.Of(("app", name)) },
        Spec = new PodSpec { NodeName = $"node-{node}", Containers = [new Container { Name = "c" }] },
        Status = new PodStatus { PodIP = $"10.42.{node}.{place}", Phase = PodPhase.Running },
    };
}
