using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Network.Nftables;
using Hive.Network.Services;
using Hive.Network.Userspace;
using Hive.TestKit;
using Xunit;

namespace Hive.Network.Tests;

public sealed class ProxyTests
{
    private static readonly IPAddress ClusterAddress = IPAddress.Parse("10.43.255.77");

    [Fact]
    public async Task Nftables_distributes_connections_over_all_backends_and_rejects_without_any()
    {
        Needs.Root();
        await using var first = Serve("127.77.0.1", "first");
        await using var second = Serve("127.77.0.2", "second");
        (NftServiceProxy? proxy, string? problem) =
            await NftServiceProxy.TryCreateAsync(new NodeNames("test", $"{Environment.ProcessId}"), CancellationToken.None);
        Assert.True(proxy is not null, $"nftables is needed (root, package nftables): {problem}");
        await using var _ = new Removal(proxy);

        Assert.Null(await proxy.ApplyAsync(Table(0, first.Address, second.Address), CancellationToken.None));
        var answers = new SortedSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < 300 && answers.Count < 2; i++) answers.Add(await AskAsync(new IPEndPoint(ClusterAddress, 80)));
        Assert.Equal(["first", "second"], answers);

        Assert.Null(await proxy.ApplyAsync(Table(0), CancellationToken.None));
        SocketException refused = await Assert.ThrowsAsync<SocketException>(() => AskAsync(new IPEndPoint(ClusterAddress, 80)));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    [Fact]
    public async Task UDP_client_is_answered_by_another_backend_after_its_backend_is_removed()
    {
        Needs.Root();
        var clusterAddress = IPAddress.Parse("10.43.255.78");
        await using MockDatagramServer first = Answering("127.77.0.11", "first"), second = Answering("127.77.0.12", "second");
        (NftServiceProxy? proxy, string? problem) =
            await NftServiceProxy.TryCreateAsync(new NodeNames("udp", $"{Environment.ProcessId}"), CancellationToken.None);
        Assert.True(proxy is not null, $"nftables is needed (root, package nftables): {problem}");
        await using var _ = new Removal(proxy);
        ServiceTable To(string backend) => new([new ServicePortRule
        {
            Name = "default/names/dns", Transport = Transport.Udp, ClusterAddresses = [clusterAddress], Port =
                53, Backends = [new Backend(IPAddress.Parse(backend), 5353, true)],
        }]);
        using var client = new UdpClient();
        client.Connect(clusterAddress, 53);

        Assert.Null(await proxy.ApplyAsync(To("127.77.0.11"), CancellationToken.None));
        Assert.Equal("first", await AskAsync(client));
        Assert.Null(await proxy.ApplyAsync(To("127.77.0.12"), CancellationToken.None));
        Assert.Equal("second", await AskAsync(client));
    }

    [Fact]
    public async Task Lasting_address_passes_any_port_to_its_present_backend_and_rejects_without_one()
    {
        Needs.Root();
        var address = IPAddress.Parse("10.43.255.79");
        await using MockDatagramServer first = Answering("127.77.0.21", "first"), second = Answering("127.77.0.22", "second");
        (NftServiceProxy? proxy, string? problem) =
            await NftServiceProxy.TryCreateAsync(new NodeNames("whole", $"{Environment.ProcessId}"), CancellationToken.None);
        Assert.True(proxy is not null, $"nftables is needed (root, package nftables): {problem}");
        await using var _ = new Removal(proxy);
        var rule = new ServicePortRule
        {
            Name = "default/web/all-ports",
            Transport = Transport.Udp,
            ClusterAddresses = [address],
            Port = 9,
            Backends = [],
        };
        ServiceTable To(params string[] pods) =>
            new([rule with { BackendsOfOtherPorts = [.. pods.Select(pod => new Backend(IPAddress.Parse(pod), 9, true))] }]);
        using var client = new UdpClient();
        client.Connect(address, 5353);

        Assert.Null(await proxy.ApplyAsync(To("127.77.0.21"), CancellationToken.None));
        Assert.Equal("first", await AskAsync(client));
        Assert.Null(await proxy.ApplyAsync(To("127.77.0.22"), CancellationToken.None));
        Assert.Equal("second", await AskAsync(client));
        Assert.Null(await proxy.ApplyAsync(To(), CancellationToken.None));
        SocketException refused = await Assert.ThrowsAsync<SocketException>(() => AskAsync(new IPEndPoint(address, 80)));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);
    }

    private static async Task<string> AskAsync(UdpClient client)
    {
        using var limit = new CancellationTokenSource(Poll.Limit);
        await client.SendAsync(new byte[] { 1 }, limit.Token);
        return Encoding.UTF8.GetString((await client.ReceiveAsync(limit.Token)).Buffer);
    }

    private static MockDatagramServer Answering(string address, string name) =>
        new(new IPEndPoint(IPAddress.Parse(address), 5353), _ => Encoding.UTF8.GetBytes(name));

    [Fact]
    public async Task Rejected_ruleset_reports_the_reason_and_keeps_the_old_one()
    {
        Needs.Root();
        await using var only = Serve("127.77.0.3", "only");
        (NftServiceProxy? proxy, string? problem) =
            await NftServiceProxy.TryCreateAsync(new NodeNames("bad", $"{Environment.ProcessId}"), CancellationToken.None);
        Assert.True(proxy is not null, $"nftables is needed (root, package nftables): {problem}");
        await using var _ = new Removal(proxy);
        Assert.Null(await proxy.ApplyAsync(Table(0, only.Address), CancellationToken.None));

        ServicePortRule bad = Table(0, only.Address).Rules[0] with { Port = 70_000 };
        string? refusal = await proxy.ApplyAsync(new ServiceTable([bad]), CancellationToken.None);

        Assert.Contains("nft rejected the ruleset", refusal, StringComparison.Ordinal);
        Assert.Equal("only", await AskAsync(new IPEndPoint(ClusterAddress, 80)));
    }

    [Fact]
    public async Task Userspace_proxy_alternates_between_live_backends()
    {
        await using var first = Serve("127.77.0.4", "first");
        await using var second = Serve("127.77.0.5", "second");
        var dead = new IPEndPoint(IPAddress.Parse("127.77.0.6"), first.Address.Port);
        int port = FreePorts.Take(1)[0];
        await using var proxy = new UserspaceServiceProxy(IPAddress.Loopback);

        Assert.Null(await proxy.ApplyAsync(Table(port, first.Address, dead, second.Address), CancellationToken.None));
        var answers = new SortedSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < 6; i++) answers.Add(await AskAsync(new IPEndPoint(IPAddress.Loopback, port)));
        Assert.Equal(["first", "second"], answers);

        Assert.Null(await proxy.ApplyAsync(Table(port, second.Address), CancellationToken.None));
        Assert.Equal("second", await AskAsync(new IPEndPoint(IPAddress.Loopback, port)));

        Assert.Null(await proxy.ApplyAsync(ServiceTable.Empty, CancellationToken.None));
        await Assert.ThrowsAsync<SocketException>(() => AskAsync(new IPEndPoint(IPAddress.Loopback, port)));
    }

    private static ServiceTable Table(int nodePort, params IPEndPoint[] backends) =>
        new([new ServicePortRule
        {
            Name = "default/web/http", Transport = Transport.Tcp, ClusterAddresses = [ClusterAddress], Port = 80, NodePort = nodePort,
            Backends = [.. backends.Select(b => new Backend(b.Address, b.Port, true))],
        }]);

    private static async Task<string> AskAsync(IPEndPoint address)
    {
        using var limit = new CancellationTokenSource(Poll.Limit);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address, limit.Token);
        byte[] buffer = new byte[64];
        int read = await socket.ReceiveAsync(buffer, limit.Token);
        return Encoding.UTF8.GetString(buffer, 0, read);
    }

    private sealed class Removal(NftServiceProxy proxy) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await proxy.RemoveAsync();
    }

    /// <summary>A server that sends its name to each client.</summary>
    private static MockServer Serve(string address, string name) =>
        MockServer.Tcp(new IPEndPoint(IPAddress.Parse(address), 8080), async (client, closing) =>
        {
            await client.SendAsync(Encoding.UTF8.GetBytes(name), closing);
            client.Shutdown(SocketShutdown.Send);
        });
}
