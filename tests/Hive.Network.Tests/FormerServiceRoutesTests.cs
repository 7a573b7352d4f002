using System.Net;
using Hive.Network.Kernel;
using Hive.Network.Pods;
using Hive.Platform.Netlink;
using Xunit;

namespace Hive.Network.Tests;

public sealed class FormerServiceRoutesTests
{
    private static readonly IPNetwork Dns = IPNetwork.Parse("10.43.0.10/32"), Shop = IPNetwork.Parse("10.43.7.9/32");

    [Fact]
    public void Address_in_another_network_of_the_machine_gets_no_route() =>
        Assert.Equal([Shop], FormerServiceRoutes.Outside([IPNetwork.Parse("10.43.0.0/24")], [Dns, Shop]));

    [Fact]
    public void Restarted_drone_finds_only_the_routes_to_single_Services()
    {
        KernelRoute[] own =
        [
            new(Dns, KernelPass.Loopback),
            new(IPNetwork.Parse("10.96.0.0/16"), KernelPass.Loopback),
            new(IPNetwork.Parse("10.42.0.7/32"), Link: 9),
            new(IPNetwork.Parse("10.42.0.8/32"), KernelPass.Loopback, Unreachable: true),
        ];

        Assert.Equal([Dns], FormerServiceRoutes.FindIn(own));
    }
}
