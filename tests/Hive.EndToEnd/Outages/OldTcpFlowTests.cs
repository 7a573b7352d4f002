using System.Net;
using System.Net.Sockets;
using Hive.EndToEnd.World;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A Service loses a backend while the kernel tracks connections to it.</summary>
[Collection(nameof(Shop))]
public sealed class OldTcpFlowTests(Shop shop)
{
    private const int NodePort = 30_515, PodPort = 5150, ClientPort = 20_515;

    [Fact]
    public async Task Source_port_of_an_unanswered_connection_reaches_the_next_backend_and_an_open_connection_stays()
    {
        using Socket first = Open(shop.Front.Place, PodPort), second = Open(shop.Web.Place, PodPort);
        first.Listen();
        second.Listen();
        await ServeFromAsync(shop.Front);
        Socket? open = null;
        await shop.Cluster.UntilAsync(async () => (open = await ConnectAsync(0)) is not null, "the first backend answers");
        using Socket client = open!, server = await first.AcceptAsync();

        await ServeFromAsync(shop.Vault);
        await shop.Cluster.UntilAsync(async () => !await ConnectsAsync(0), "the backend is silent");
        Assert.False(await ConnectsAsync(ClientPort));
        await ServeFromAsync(shop.Web);

        await shop.Cluster.UntilAsync(() => ConnectsAsync(ClientPort), "the same source port reaches the next backend");
        client.Send([7]);
        await shop.Cluster.UntilAsync(() => server.Available == 1, "the open connection carries data");
    }

    private Task ServeFromAsync(SitePod pod) => shop.Cluster.ApplyAsync($$"""
        apiVersion: v1
        kind: Service
        metadata: {name: moving}
        spec: {type: NodePort, ports: [{port: {{PodPort}}, nodePort: {{NodePort}} }]}
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: {name: moving, labels: {kubernetes.io/service-name: moving} }
        addressType: IPv4
        ports: [{name: "", port: {{PodPort}} }]
        endpoints: [{addresses: [{{pod.Address}}]}]
        """);

    private async Task<bool> ConnectsAsync(int sourcePort)
    {
        using Socket? socket = await ConnectAsync(sourcePort);
        return socket is not null;
    }

    private async Task<Socket?> ConnectAsync(int sourcePort)
    {
        Socket socket = Open(shop.Site.Place(Site.Client), sourcePort);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(2));
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(Site.Address(1)), NodePort, limit.Token);
            return socket;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            return null;
        }
    }

    private static Socket Open(string place, int port)
    {
        Socket? socket = null;
        Assert.Equal("", Inside.Run(place, () =>
        {
            socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Any, port));
            return "";
        }));
        return socket!;
    }
}
