using System.Net;
using System.Net.Sockets;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A client sends from one UDP socket, as VPN and syslog clients do, and began before there was a rule.</summary>
[Collection(nameof(Shop))]
public sealed class OldUdpFlowTests(Shop shop)
{
    private const int PodPort = 5140;

    [Fact]
    public async Task Old_flows_arrive_once_a_node_port_and_a_host_port_exist()
    {
        using UdpClient first = Open(shop.Site.Place(Site.Client), 0), second = Open(shop.Site.Place(Site.Client), 0);
        IPEndPoint nodePort = IPEndPoint.Parse($"{Site.Address(1)}:30514"), hostPort = IPEndPoint.Parse($"{Site.Address(2)}:15140");
        first.Send([1], nodePort);
        second.Send([2], hostPort);

        SitePod pod = await shop.Cluster.RunPodAsync("syslog", 2, $"[{{containerPort: {PodPort}, hostPort: 15140, protocol: UDP}}]");
        using UdpClient server = Open(pod.Place, PodPort);
        first.Send([1], nodePort);
        await shop.Cluster.ApplyAsync($$"""
            apiVersion: v1
            kind: Service
            metadata: {name: syslog}
            spec: {type: NodePort, selector: {app: syslog}, ports: [{port: {{PodPort}}, nodePort: 30514, protocol: UDP}]}
            """);

        var arrived = new HashSet<byte>();
        await shop.Cluster.UntilAsync(() =>
        {
            first.Send([1], nodePort);
            second.Send([2], hostPort);
            for (IPEndPoint? from = null; server.Available > 0;) arrived.Add(server.Receive(ref from)[0]);
            return arrived.Count == 2;
        }, "both flows arrive");
    }

    private static UdpClient Open(string place, int port)
    {
        UdpClient? socket = null;
        Assert.Equal("", Inside.Run(place, () =>
        {
            socket = new UdpClient(port);
            return "";
        }));
        return socket!;
    }
}
