using System.Net;
using System.Net.Sockets;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>The nodes are connected by a VPN like WireGuard, which carries only packets between their own addresses.</summary>
public sealed class VpnTests
{
    [Fact]
    public async Task Pods_reach_each_other_through_the_tunnel_also_after_a_restart_and_with_large_packets()
    {
        await using Site site = await Site.StartAsync(isDualStack: true);
        await using Vpn vpn = await Vpn.StartAsync(site, mtu: 1280);
        SiteCluster cluster = await site.StartClusterAsync(Vpn.Address(1), Vpn.Address(2));
        SitePod[] pods = await Task.WhenAll(cluster.RunPodAsync("one", 1), cluster.RunPodAsync("two", 2));

        await cluster.UntilAsync(() => pods[0].Reaches(pods[1]) && pods[1].Reaches(pods[0]), "the pods reach each other");
        Assert.Contains("mtu 1280", (await Tool.RunAsync("nsenter", [$"--net={pods[0].Place}", "ip", "link", "show", "eth0"])).Output,
            StringComparison.Ordinal);
        Assert.Equal("sent", Transfer(pods[0], pods[1], bytes: 50_000));
        string second = await cluster.KubectlAsync("get", "pod", "two", "-o", "jsonpath={.status.podIPs[1].ip}");
        Assert.Equal("sent", Transfer(pods[0], pods[1] with { Address = second }, bytes: 50_000));
        Assert.DoesNotContain("restored", cluster.Log, StringComparison.Ordinal);

        await cluster.KillAsync("drone-2");
        int before = cluster.Log.Length;
        await site.RunAsync(1, "ip link del $(ip -brief link show type vxlan | cut -d ' ' -f 1)");
        cluster.Start("drone-2");

        await cluster.UntilAsync(() => cluster.Log[before..].Contains("drone-1 through a tunnel", StringComparison.Ordinal)
            && pods[1].Reaches(pods[0]), "both drones use the tunnel again");
        Assert.DoesNotContain("directly", cluster.Log[before..], StringComparison.Ordinal);
    }

    private static string Transfer(SitePod from, SitePod to, int bytes) => Inside.Run(to.Place, () =>
    {
        using var listener = new TcpListener(IPAddress.Parse(to.Address), 9000);
        listener.Start();
        return Inside.Run(from.Place, () =>
        {
            using var client = new TcpClient(to.Address, 9000);
            using Socket server = listener.AcceptSocket();
            Task sending = client.GetStream().WriteAsync(new byte[bytes]).AsTask();
            using var received = new NetworkStream(server) { ReadTimeout = (int)Poll.Limit.TotalMilliseconds };
            received.ReadExactly(new byte[bytes]);
            sending.Wait();
            return "sent";
        });
    });
}
