using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Network.LoadBalancers;
using Hive.Network.Nftables;
using Hive.Network.Services;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Network.Tests;

public sealed class LoadBalancerTests
{
    private static readonly IPAddress Address = IPAddress.Parse("10.217.6.200");

    [Fact]
    public void Each_address_is_announced_by_one_ready_node_and_moves_only_if_it_fails()
    {
        Service[] services = [.. Enumerable.Range(1, 40).Select(i => Balanced($"s{i}", $"192.168.1.{i}"))];
        string[] names = ["a", "b", "c", "d"];
        SortedDictionary<string, string> Owners(params string[] ready)
        {
            Node[] nodes = [.. names.Select(name => Node(name, ready.Contains(name)))];
            var owners = new SortedDictionary<string, string>(StringComparer.Ordinal);
            foreach (string name in names)
            {
                foreach (IPAddress address in AnnouncementRule.Of(name, services, [], nodes)) owners.Add($"{address}", name);
            }
            return owners;
        }

        SortedDictionary<string, string> before = Owners(names), after = Owners("a", "b", "d");

        Assert.Equal(40, before.Count);
        Assert.Equal(names, before.Values.Distinct().Order(StringComparer.Ordinal));
        Assert.Equal(40, after.Count);
        Assert.All(before.Where(owner => owner.Value != "c"), owner => Assert.Equal(owner.Value, after[owner.Key]));
    }

    [Fact]
    public void With_the_local_policy_only_a_node_with_a_ready_backend_announces_the_address()
    {
        Service local = Balanced("web", "192.168.1.1") with
        {
            Spec = new ServiceSpec { Type = ServiceType.LoadBalancer, ExternalTrafficPolicy = ServiceExternalTrafficPolicy.Local },
        };
        EndpointSlice slice = ServiceTableTests.Slice("http", 8080, ("10.42.0.5", true), ("10.42.1.5", false));
        slice = slice with { Endpoints = [slice.Endpoints[0] with { NodeName = "b" }, slice.Endpoints[1] with { NodeName = "a" }] };
        Node[] nodes = [Node("a", true), Node("b", true), Node("c", true)];

        Assert.Equal(["b"], new[] { "a", "b", "c" }.Where(name => !AnnouncementRule.Of(name, [local], [slice], nodes).IsEmpty));
    }

    [Theory]
    [InlineData("192.168.1.1", false)]
    [InlineData("192.168.1.2", true)]
    public void Only_an_address_that_no_node_has_is_announced_and_closed_for_other_ports(string address, bool isTaken)
    {
        Node node = Node("a", true);
        node = node with { Status = node.Status with { Addresses = [new NodeAddress { Type = "InternalIP", Address = "192.168.1.1" }] } };
        Service service = Balanced("web", address);
        service = service with { Spec = service.Spec with { ClusterIP = "10.43.0.7", Ports = [new ServicePort { Port = 80 }] } };

        NftContents rules = ServiceRuleset.Write(ServiceTable.Build([service], [], new EndpointReach("a", [node])));

        Assert.Equal(isTaken, rules.Elements.ContainsKey(("balancers", address)));
        Assert.Equal(isTaken, !AnnouncementRule.Of("a", [service], [], [node]).IsEmpty);
    }

    [Fact]
    public void Source_ranges_apply_only_to_the_load_balancer_address()
    {
        var rule = new ServicePortRule
        {
            Name = "default/web/http",
            Transport = Transport.Tcp,
            Port = 80,
            ClusterAddresses = [IPAddress.Parse("10.43.0.9")],
            BalancerAddresses = [Address],
            SourceRanges = [IPNetwork.Parse("192.168.7.0/24")],
            Backends = [new Backend(IPAddress.Parse("10.42.0.5"), 8080, true)],
        };
        NftContents contents = ServiceRuleset.Write(new ServiceTable([rule]));

        Assert.Equal("goto sources/tcp/default/web/http", contents.Elements[("addresses", $"{Address} . tcp . 80")]);
        Assert.Equal("goto all/tcp/default/web/http", contents.Elements[("addresses", "10.43.0.9 . tcp . 80")]);
        Assert.Equal(["ip saddr 192.168.7.0/24 goto all/tcp/default/web/http", "drop"],
            contents.Chains["sources/tcp/default/web/http"].ToArray());
    }

    /// <summary>
    /// Two machines and a client in one network segment. The client has cached the hardware address
    /// of the first machine.
    /// </summary>
    [Fact]
    public async Task Clients_reach_an_address_after_it_moved_to_another_node()
    {
        string id = $"network-{Path.GetRandomFileName()[..5]}";
        string[] machines = [$"{id}-client", $"{id}-a", $"{id}-b"];
        try
        {
            foreach (string machine in machines)
            {
                await IpAsync($"netns add {machine}");
                await IpAsync($"-n {machine} link set lo up");
            }
            await IpAsync($"-n {machines[0]} link add segment type bridge");
            await IpAsync($"-n {machines[0]} addr add 10.217.6.1/24 dev segment");
            await IpAsync($"-n {machines[0]} link set segment up");
            for (int i = 1; i <= 2; i++)
            {
                await IpAsync($"-n {machines[0]} link add to-{i} type veth peer name eth0 netns {machines[i]}");
                await IpAsync($"-n {machines[0]} link set to-{i} master segment up");
                await IpAsync($"-n {machines[i]} addr add 10.217.6.{i + 1}/24 dev eth0");
                await IpAsync($"-n {machines[i]} link set eth0 up");
            }
            await using MockServer first = Listen(machines[1], "a"), second = Listen(machines[2], "b");

            Assert.Equal("", Announce(machines[1], 2));
            Assert.Equal("a", Ask(machines[0]));
            Assert.Equal("", Announce(machines[2], 3));
            Assert.Equal("b", Ask(machines[0]));

            // The first machine was cut off, and has kept the address.
            Assert.Equal("", Announce(machines[1], 2));
            Assert.Equal("b", Ask(machines[0]));
            Assert.Equal("", Announce(machines[1], 2, hasSession: true));
            Assert.Equal("a", Ask(machines[0]));
        }
        finally
        {
            foreach (string machine in machines) await Tool.RunAsync("ip", ["netns", "del", machine]);
        }
    }

    [Fact]
    public void Address_is_announced_in_the_first_turns_after_a_change_and_then_regularly()
    {
        var rhythm = new Platform.AnnouncementRhythm(firstTurns: 2, turnsBetween: 4);
        string Turns(int count) => string.Concat(Enumerable.Range(0, count).Select(_ => rhythm.NextTurn() ? 'x' : '.'));

        Assert.Equal("xx.x...x.", Turns(9));
        rhythm.Restart();
        Assert.Equal("xx.", Turns(3));
    }

    /// <summary>Such a call has the load balancer's address as its source, so the answer is addressed to it.</summary>
    [Fact]
    public async Task Node_reaches_the_address_that_it_announces()
    {
        string machine = $"network-{Path.GetRandomFileName()[..5]}";
        var names = new NodeNames("test", machine);
        NftContents rules = ServiceRuleset.Write(new ServiceTable([new ServicePortRule
        {
            Name = "default/web/http",
            Transport = Transport.Tcp,
            BalancerAddresses = [Address],
            Port = 80,
            Backends = [new Backend(IPAddress.Parse("10.217.6.2"), 80, true)],
        }]));
        await IpAsync($"netns add {machine}");
        try
        {
            await IpAsync($"-n {machine} link set lo up");
            foreach (string own in (string[])["10.217.6.2", $"{Address}"]) await IpAsync($"-n {machine} addr add {own}/32 dev lo");
            (await Tool.RunAsync("ip", ["netns", "exec", machine, "sh", "-c", "printf %s \"$0\" | nft -f -",
                ServiceRuleset.Skeleton(names, NftFamily.IPv4) + NftContents.Difference(names.Table("services"), new(), rules)])).Must();
            await using MockServer pod = Listen(machine, "pod");

            Assert.Equal("pod", Ask(machine));
        }
        finally
        {
            await IpAsync($"netns del {machine}");
        }
    }

    [Fact]
    public async Task Health_check_port_reports_whether_the_node_has_a_backend()
    {
        int port = FreePorts.Take(1)[0];
        await using var server = new HealthCheckServer(System.Net.IPAddress.Any);
        using var client = new HttpClient();

        Assert.Null(await server.ApplyAsync([new HealthCheck(port, "default", "web", 2)]));
        using HttpResponseMessage healthy = await client.GetAsync(new Uri($"http://127.0.0.1:{port}/healthz"));
        Assert.Equal(HttpStatusCode.OK, healthy.StatusCode);
        Assert.Contains("\"localEndpoints\":2", await healthy.Content.ReadAsStringAsync(), StringComparison.Ordinal);

        await server.ApplyAsync([new HealthCheck(port, "default", "web", 0)]);
        using HttpResponseMessage without = await client.GetAsync(new Uri($"http://127.0.0.1:{port}/healthz"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, without.StatusCode);
    }

    [Fact]
    public async Task Health_check_port_can_be_removed_while_a_client_is_served()
    {
        int port = FreePorts.Take(1)[0];
        await using var server = new HealthCheckServer(IPAddress.Loopback);
        // A client cannot see whether the server has accepted it yet, so several try.
        for (int round = 0; round < 50; round++)
        {
            Assert.Null(await server.ApplyAsync([new HealthCheck(port, "default", "web", 1)]));
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port);
            await Task.Yield();

            Task<string?> removed = server.ApplyAsync([]).AsTask();
            client.Close();
            Assert.Null(await removed);
        }
    }

    private static async Task IpAsync(string arguments) => (await Tool.RunAsync("ip", arguments.Split(' '))).Must();

    private static string Announce(string machine, int node, bool hasSession = false) => Inside.Run($"/run/netns/{machine}", () =>
    {
        using var announcer = new AddressAnnouncer(new NodeNames("test", machine), IPAddress.Parse($"10.217.6.{node}"));
        return announcer.Apply([Address]) ?? announcer.Repeat(hasSession, ["a", "b"]) ?? "";
    });

    private static string Ask(string machine) => Inside.Run($"/run/netns/{machine}", () =>
    {
        using var client = new TcpClient();
        if (!client.ConnectAsync(Address, 80).Wait(Poll.Limit)) return "no answer";
        return new StreamReader(client.GetStream()).ReadToEnd();
    });

    private static MockServer Listen(string machine, string name)
    {
        MockServer? listener = null;
        string problem = Inside.Run($"/run/netns/{machine}", () =>
        {
            listener = MockServer.Tcp(new IPEndPoint(IPAddress.Any, 80), (client, _) => client.SendAsync(Encoding.ASCII.GetBytes(name)));
            return "";
        });
        return listener ?? throw new InvalidOperationException(problem);
    }

    private static Node Node(string name, bool isReady) => new()
    {
        Metadata = new ObjectMeta { Name = name },
        Status = new NodeStatus { Conditions = [new NodeCondition { Type = "Ready", Status = isReady ? "True" : "Unknown" }] },
    };

    private static Service Balanced(string name, string address) => new()
    {
        Metadata = new ObjectMeta { Namespace = "default", Name = name },
        Spec = new ServiceSpec { Type = ServiceType.LoadBalancer },
        Status = new ServiceStatus { LoadBalancer = new LoadBalancerStatus { Ingress = [new LoadBalancerIngress { Ip = address }] } },
    };
}
