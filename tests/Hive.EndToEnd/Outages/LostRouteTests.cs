using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A network manager or an administrator removes routes, addresses and interfaces of the drone.</summary>
[Collection(nameof(Shop))]
public sealed class LostRouteTests(Shop shop)
{
    [Fact]
    public async Task Routes_addresses_and_forwarding_return_after_a_restart_of_the_network()
    {
        await shop.Site.RunAsync(2, """
            ip link set eth0 down; ip link set eth0 up
            sysctl -qw net.ipv4.ip_forward=0
            ip neigh flush nud permanent
            ip addr flush dev lo label 'lo:hv*'
            """);

        await shop.WorksAsync();
        await shop.ReportsRepairOfAsync("on drone-1", "the address 10.42.", $"the route to {shop.Web.Address}", "net.ipv4.ip_forward");
    }

    [Fact]
    public async Task Forwarding_returns_on_single_interfaces()
    {
        await shop.Site.RunAsync(2, "cd /proc/sys/net/ipv4/conf; for link in eth0 hv*; do echo 0 >$link/forwarding; done");

        await shop.WorksAsync();
        await shop.ReportsRepairOfAsync("net.ipv4.conf.");
    }

    [Fact]
    public async Task Pod_is_connected_again_without_a_restart_after_its_interface_was_deleted()
    {
        string link = (await shop.Site.RunAsync(2, $"ip -oneline route get {shop.Web.Address}")).Split(' ')[2];

        await shop.Site.RunAsync(2, $"ip link del {link}");

        await shop.WorksAsync();
        await shop.ReportsRepairOfAsync($"the interface {link}");
    }
}
