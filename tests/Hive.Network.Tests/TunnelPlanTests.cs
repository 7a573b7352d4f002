using System.Net;
using System.Security.Cryptography;
using Hive.Network.Encryption;
using Hive.Network.LoadBalancers;
using Hive.Network.Routes;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

public sealed class TunnelPlanTests
{
    private static readonly IPNetwork Queen = IPNetwork.Parse("192.0.2.100/32");

    [Fact]
    public void Nodes_with_keys_reach_each_other_whatever_other_nodes_claim()
    {
        for (int seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            TunnelNode[] nodes = [Public(1), .. Enumerable.Range(2, random.Next(1, 8)).Select(n => Any(n, random))];
            var plans = nodes.ToDictionary(node => node.Name, node => PlanOf(node, nodes.OrderBy(_ => random.Next())));
            TunnelNode[] keyed = [.. nodes.Where(node => node.Identity is not null)];
            TunnelNode? Next(TunnelNode at, IPAddress address) => keyed.SingleOrDefault(
                node => plans[at.Name].Peers.Exists(peer => peer.Key == node.Identity!.Key && peer.Allowed.Any(r => r.Contains(address))));

            foreach (var (from, to) in keyed.SelectMany(_ => nodes, (from, to) => (from, to)).Where(pair => pair.from != pair.to))
            {
                IPAddress source = from.Ranges[0].BaseAddress, target = to.Ranges[0].BaseAddress;
                TunnelNode at = from;
                for (int hop = 0; hop < 2 && Next(at, target) is { } next; hop++)
                {
                    Assert.True(Next(next, source) == at, $"seed {seed}: {next.Name} refuses the source");
                    Assert.False(at.IsHidden && next.IsHidden, $"seed {seed}: neither end can be called");
                    Assert.True(next == to || next.IsReady, $"seed {seed}: the relay is not ready");
                    at = next;
                }
                Assert.True(at == (to.Identity is null ? from : to), $"seed {seed}: the packet for {to.Name} ends at {at.Name}");
                bool isDistinct = !from.Addresses.SequenceEqual(nodes[0].Addresses);
                if (isDistinct) Assert.Equal(nodes[0], Next(from, nodes[0].Addresses[0]));
                Assert.Null(Next(from, Queen.BaseAddress));
            }
        }
    }

    [Fact]
    public void Node_without_a_key_is_guarded_and_has_no_peer()
    {
        TunnelPlan plan = PlanOf(Public(1), [Public(1), Public(2) with { Identity = null }]);

        Assert.Empty(plan.Peers);
        Assert.Equal([IPNetwork.Parse("192.0.2.2/32")], plan.Machines);
    }

    [Fact]
    public void Key_that_two_nodes_have_gets_no_packets()
    {
        TunnelPlan plan = PlanOf(Public(1), [Public(1), Public(2), Public(3) with { Identity = Public(2).Identity }, Public(4)]);

        Assert.Equal(Public(4).Identity!.Key, Assert.Single(plan.Peers).Key);
    }

    [Fact]
    public void Address_of_a_proxy_outside_the_cluster_is_neither_guarded_nor_announced()
    {
        LoadBalancerIngress proxy = new() { Ip = "192.0.2.50", IpMode = LoadBalancerIPMode.Proxy }, own = new() { Ip = "192.0.2.51" };
        var service = new Service
        {
            Spec = new() { Type = ServiceType.LoadBalancer },
            Status = new() { LoadBalancer = new() { Ingress = [proxy, own] } },
        };
        var node = new Node
        {
            Metadata = new() { Name = "n1" },
            Status = new() { Conditions = [new NodeCondition { Type = "Ready", Status = "True" }] },
        };

        Assert.Equal(IPAddress.Parse(own.Ip), Assert.Single(AnnouncementRule.All([service])));
        Assert.Equal(IPAddress.Parse(own.Ip), Assert.Single(AnnouncementRule.Of("n1", [service], [], [node])));
    }

    [Theory]
    [InlineData("KEY 51872 192.0.2.1 nat", true)]
    [InlineData("", false)]
    [InlineData("KEY 0 192.0.2.1 nat", false)]
    [InlineData("KEY 70000 192.0.2.1 nat", false)]
    [InlineData("KEY 51872 nowhere nat", false)]
    [InlineData("KEY\n 51872 192.0.2.1 nat", false)]
    [InlineData("c2hvcnQ= 51872 192.0.2.1 nat", false)]
    public void Malformed_annotation_counts_as_no_key(string text, bool isValid)
    {
        text = text.Replace("KEY", Public(1).Identity!.Key, StringComparison.Ordinal);
        var node = new Node { Metadata = new ObjectMeta { Annotations = StringMap.Of((TunnelIdentity.Annotation, text)) } };

        Assert.Equal(isValid, TunnelNode.Of(node).Identity is not null);
    }

    [Fact]
    public void Key_is_kept_for_its_owner_and_replaced_on_a_copy()
    {
        string file = Path.GetTempFileName(), first = TunnelKey.Load(file, "here").Public;

        Assert.Equal(first, TunnelKey.Load(file, "here").Public);
        Assert.NotEqual(first, TunnelKey.Load(file, "elsewhere").Public);
        File.Delete(file);
    }

    [Theory]
    [InlineData("fd17::3")]
    [InlineData("192.168.1.2")]
    public void Address_stays_with_the_node_that_named_it_first(string address)
    {
        Node first = Publish(3, address, 3), later = Publish(2, address, 2, first);
        Node restarted = Publish(3, address, 3, first, later);

        Assert.Equal(KeyOf(3), Receiver(address, first, later));
        Assert.Equal(KeyOf(3), Receiver(address, restarted, later));
        Assert.Equal(KeyOf(3), Receiver(address, first, Naming(2, address)));
    }

    [Fact]
    public void Address_that_two_nodes_named_at_once_goes_to_neither()
    {
        const string Address = "fd17::3";

        Assert.Null(Receiver(Address, Publish(2, Address, 2), Publish(3, Address, 3)));
        Assert.Null(Receiver(Address, Publish(2, Address, 2, Naming(3, Address)), Naming(3, Address)));
    }

    [Fact]
    public void Holder_gets_neither_the_address_of_a_queen_nor_one_from_which_another_node_calls()
    {
        Assert.Null(Receiver("192.0.2.100", Publish(2, "192.0.2.100", 2), Naming(3, "192.0.2.100")));
        Assert.Equal(KeyOf(3), Receiver("192.0.2.3", Publish(2, "192.0.2.3", 2), Publish(3, "192.0.2.3", 3)));
    }

    [Fact]
    public void Second_address_of_a_machine_with_two_drones_goes_to_the_first()
    {
        Node first = Publish(2, "fd17::2", 2, Naming(3, "fd17::2"));

        Assert.Equal(KeyOf(2), Receiver("fd17::2", first, Publish(3, "fd17::2", 2, first)));
    }

    [Fact]
    public void Relay_is_the_first_drone_of_the_oldest_ready_machine()
    {
        static TunnelNode Hidden(int n) => Public(n) with { Identity = Public(n).Identity! with { IsBehindNat = true } };
        static string Relay(params TunnelNode[] nodes) => PlanOf(Hidden(8), [Hidden(8), Hidden(9), .. nodes]).Ways["n9"][^2..];
        TunnelNode old = Public(3), young = Public(1) with { Created = 5, Rank = 0 };
        TunnelNode beside = Public(2) with { Created = 9, Identity = old.Identity! with { Key = KeyOf(2) } };

        Assert.Equal("n3", Relay(young, old));
        Assert.Equal("n2", Relay(young, old, beside));
        Assert.Equal("n1", Relay(young, old with { IsReady = false }));
        string earlier = (HiveRelease.Current with { Version = "0.2.0" }).NodeVersion;
        Assert.Equal("n1", Relay(young, old, Hidden(7) with { Identity = Hidden(7).Identity! with { Release = earlier } }));
    }

    [Fact]
    public void Age_of_a_node_reaches_the_drones_in_its_outline()
    {
        TunnelIdentity identity = Public(1).Identity! with { Created = 77 };
        var node = new Node { Metadata = new() { Annotations = StringMap.Of((TunnelIdentity.Annotation, $"{identity}")) } };

        Assert.Equal(77, TunnelNode.Of(Objects.Contracts.NodeOutline.Of(node)).Created);
    }

    private static string KeyOf(int n) => Public(n).Identity!.Key;

    private static Node Naming(int n, string address) => new()
    {
        Metadata = new() { Name = $"n{n}" },
        Status = new() { Addresses = [new NodeAddress { Type = "InternalIP", Address = address }] },
    };

    [Theory]
    [InlineData("10.42.0.0/22", "10.42.1.0/24", "10.42.0.0/24 10.42.2.0/23")]
    [InlineData("10.42.0.0/22", "10.42.0.0/24 10.42.3.0/24", "10.42.1.0/24 10.42.2.0/24")]
    [InlineData("fd42::/62", "10.42.0.0/24 fd42:0:0:2::/64", "fd42::/63 fd42:0:0:3::/64")]
    [InlineData("10.42.1.7/32", "10.42.1.0/24", "")]
    [InlineData("10.42.1.0/24", "10.42.1.0/24", "")]
    [InlineData("10.217.0.2/32", "10.42.1.0/24 fd42::/64", "10.217.0.2/32")]
    public void Routes_cover_a_range_except_for_the_pods_of_this_machine(string range, string here, string parts) => Assert.Equal(
        parts, string.Join(' ', AddressRange.Without(IPNetwork.Parse(range), [.. here.Split(' ').Select(IPNetwork.Parse)])));

    private static Node Publish(int n, string address, int machine, params Node[] known)
    {
        Node node = known.FirstOrDefault(one => one.Name == $"n{n}") ?? Naming(n, address);
        IPAddress seen = Public(machine).Addresses[0];
        var identity = new TunnelIdentity(KeyOf(n), 51872, seen, false) { Held = AddressClaims.Grant(node, seen, known) };
        return node with { Metadata = node.Metadata with { Annotations = StringMap.Of((TunnelIdentity.Annotation, $"{identity}")) } };
    }

    private static string? Receiver(string address, params Node[] nodes) => PlanOf(Public(1), [Public(1), .. nodes.Select(TunnelNode.Of)])
        .Peers.SingleOrDefault(peer => peer.Allowed.Any(range => range.Contains(IPAddress.Parse(address))))?.Key;

    private static TunnelPlan PlanOf(TunnelNode self, IEnumerable<TunnelNode> nodes) =>
        new(self.Name, nodes.Select(node => node with { IsHere = node.Name == self.Name }), [IPNetwork.Parse("10.42.0.0/16")], [Queen]);

    private static TunnelNode Public(int n)
    {
        var address = IPAddress.Parse($"192.0.2.{n}");
        string key = Convert.ToBase64String([.. SHA256.HashData([(byte)n])[1..], 0]);
        return new($"n{n}", [address], [IPNetwork.Parse($"10.42.{n}.0/24")], new(key, 51872, address, false)) { IsReady = true, Rank = 1 };
    }

    private static TunnelNode Any(int n, Random random)
    {
        TunnelNode node = Public(n) with { Rank = random.Next(3), IsReady = random.Next(3) > 0 };
        return random.Next(7) switch
        {
            0 => node with { Identity = null },
            1 or 2 => node with { Addresses = [IPAddress.Parse("192.168.1.2")], Identity = node.Identity! with { IsBehindNat = true } },
            3 => node with { Addresses = Public(1).Addresses },
            4 => node with { Addresses = [Queen.BaseAddress] },
            5 => node with { Addresses = [Public(1).Ranges[0].BaseAddress] },
            _ => node,
        };
    }
}
