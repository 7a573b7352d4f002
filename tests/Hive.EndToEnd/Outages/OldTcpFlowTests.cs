using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

/// <summary>A Service loses a backend while the kernel tracks connections to it.</summary>
[Collection(nameof(Shop))]
public sealed class OldTcpFlowTests(Shop shop)
{
    private const int NodePort = 30_515, PodPort = 5150, ClientPort = 20_515, HalfOpenPort = 20_516;
    private const int IPLevel = 0, MinimumTtl = 21;

    /// <summary>The kernel itself forgets a half-open connection after twice this time.</summary>
    private static readonly TimeSpan BeforeExpiry = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Source_port_of_an_unanswered_connection_reaches_the_next_backend_and_an_open_connection_stays()
    {
        using Socket first = Open(shop.Front.Place, PodPort), second = Open(shop.Web.Place, PodPort);
        first.Listen();
        second.Listen();
        await ServeFromAsync(shop.Front);
        using Socket client = await UntilReachedAsync(first), server = await first.AcceptAsync();

        await ServeFromAsync(shop.Vault);
        await shop.Cluster.UntilAsync(async () => !await ConnectsAsync(0), "the backend is silent");
        Assert.False(await ConnectsAsync(ClientPort));
        await ServeFromAsync(shop.Web);

        await shop.Cluster.UntilAsync(() => ConnectsAsync(ClientPort), "the same source port reaches the next backend");
        client.Send([7]);
        await shop.Cluster.UntilAsync(() => server.Available == 1, "the open connection carries data");
    }

    [Fact]
    public async Task Source_port_of_a_half_open_connection_reaches_the_next_backend()
    {
        using Socket first = Open(shop.Front.Place, PodPort), second = Open(shop.Web.Place, PodPort);
        first.Listen();
        second.Listen();
        await ServeFromAsync(shop.Front);
        (await UntilReachedAsync(first)).Dispose();
        using (Socket client = Deaf(Open(shop.Site.Place(Site.Client), HalfOpenPort)))
        {
            Task connecting = client.ConnectAsync(IPAddress.Parse(Site.Address(1)), NodePort);
            await Poll.UntilAsync(() => HasHalfOpenConnection(shop.Front.Place), "the backend has answered");
            Assert.False(connecting.IsCompleted);
            // Its repeated answer would get a reset, which ends the flow.
            first.Close();
        }
        using Socket silent = Deaf(Open(shop.Front.Place, PodPort));
        silent.Listen();

        await ServeFromAsync(shop.Web);

        await Poll.UntilAsync(() => ConnectsAsync(HalfOpenPort), "the same source port reaches the next backend", BeforeExpiry);
    }

    /// <summary>Returns a connection that waits at this listener. The rules of an earlier test may lead to another one at first.</summary>
    private async Task<Socket> UntilReachedAsync(Socket listener)
    {
        Socket? client = null;
        await shop.Cluster.UntilAsync(async () =>
        {
            client?.Dispose();
            client = await ConnectAsync(0);
            return client is not null && listener.Poll(TimeSpan.FromSeconds(2), SelectMode.SelectRead);
        }, "the first backend answers");
        return client!;
    }

    /// <summary>The kernel drops all packets for this socket, and sends no reset.</summary>
    private static Socket Deaf(Socket socket)
    {
        socket.SetRawSocketOption(IPLevel, MinimumTtl, BitConverter.GetBytes(255));
        return socket;
    }

    private static bool HasHalfOpenConnection(string place) =>
        Regex.IsMatch(Inside.Run(place, () => File.ReadAllText("/proc/thread-self/net/tcp")), $":{PodPort:X4} [0-9A-F:]+ 03 ");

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
