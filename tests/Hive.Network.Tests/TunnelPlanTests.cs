using System.Net;
using System.Security.Cryptography;
using Hive.Network.Encryption;
using Hive.Network.LoadBalancers;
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
