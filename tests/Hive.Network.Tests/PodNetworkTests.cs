using System.Net;
using Hive.Network.Routes;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

public sealed class PodNetworkTests
{
    private static readonly IPNetwork Range = IPNetwork.Parse("10.42.3.0/24");

    [Fact]
    public void Addresses_are_offered_in_a_circle_and_the_last_used_one_comes_last()
    {
        IPAddress[] offered = [.. AddressRange.After(Range, IPAddress.Parse("10.42.3.77"))];

        Assert.Equal(253, offered.Distinct().Count());
        Assert.Equal(253, offered.Length);
        Assert.Equal(("10.42.3.78", "10.42.3.77"), (offered[0].ToString(), offered[^1].ToString()));
        Assert.DoesNotContain(AddressRange.Gateway(Range), offered);
        Assert.DoesNotContain(IPAddress.Parse("10.42.3.255"), offered);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("10.42.9.4")]
    [InlineData("10.42.3.254")]
    public void Addresses_start_again_at_the_beginning_of_the_range(string? last) =>
        Assert.Equal("10.42.3.2", AddressRange.After(Range, last is null ? null : IPAddress.Parse(last)).First().ToString());

    [Fact]
    public void Addresses_of_an_IPv6_range_are_offered_in_their_order()
    {
        IPNetwork range = IPNetwork.Parse("fd42:0:0:7::/64");

        Assert.Equal("fd42:0:0:7::1", AddressRange.Gateway(range).ToString());
        Assert.Equal(["fd42:0:0:7::2", "fd42:0:0:7::3"], AddressRange.After(range, null).Take(2).Select(a => a.ToString()));
        Assert.Equal("fd42::7:0:0:1:0", AddressRange.After(range, IPAddress.Parse("fd42:0:0:7::ffff")).First().ToString());
    }

    [Fact]
    public void Pods_of_a_dual_stack_node_are_reached_through_its_address_of_the_same_family()
    {
        Node node = ServiceTableTests.Node("b", "192.168.0.2", "10.42.1.0/24");
        node = node with
        {
            Spec = node.Spec with { PodCIDRs = ["10.42.1.0/24", "fd42:0:0:1::/64"] },
            Status = node.Status with
            {
                Addresses = [.. node.Status.Addresses, new NodeAddress { Type = "InternalIP", Address = "fd17::2" }],
            },
        };

        Assert.Equal(["10.42.1.0/24 192.168.0.2", "fd42:0:0:1::/64 fd17::2"], NodeRange.Of([node])
            .Select(range => $"{range.Pods} {range.Router}"));
    }

    [Fact]
    public void Nodes_without_a_range_or_an_address_have_no_route()
    {
        NodeRange range = Assert.Single(NodeRange.Of([
            ServiceTableTests.Node("b", "192.168.0.2", "10.42.1.0/24"), ServiceTableTests.Node("c", "192.168.0.3", ""),
            ServiceTableTests.Node("d", "", "10.42.2.0/24"),
        ]));

        Assert.Equal(new NodeRange("b", IPAddress.Parse("192.168.0.2"), IPNetwork.Parse("10.42.1.0/24")), range);
    }

    [Fact]
    public void Drones_on_one_machine_use_different_valid_kernel_names()
    {
        NodeNames[] all = [new("a", "drone-1"), new("a", "drone-2"), new("b", "drone-1")];

        Assert.Equal(3, all.Select(n => n.Table("services")).Distinct().Count());
        Assert.Equal(3, all.Select(n => n.RouteMetric).Distinct().Count());
        Assert.Equal(2, all.Select(n => n.Tunnel).Distinct().Count());
        Assert.All(all, n => Assert.InRange(n.PodLink(IPAddress.Parse("10.42.3.77")).Length, 1, 15));
    }
}
