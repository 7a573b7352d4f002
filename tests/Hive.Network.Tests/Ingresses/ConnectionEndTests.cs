using System.Net;
using System.Net.Sockets;
using System.Text;
using Hive.Network.Ingresses;
using Hive.Network.Services;
using Hive.Network.Sockets;
using Hive.Objects.Contracts;
using Hive.TestKit;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

/// <summary>One side of a proxied connection ends while the other still has work. The test plays both on bare sockets.</summary>
public sealed class ConnectionEndTests : IAsyncLifetime, IDisposable
{
    private const int Large = 16 << 20;
    private const string Upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
    private readonly int _port = FreePorts.Take(1)[0];
    private readonly MockServer _pods = MockServer.Tcp();
    private readonly Socket _client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly CancellationTokenSource _limit = new(Poll.Limit);
    private IngressProxy _proxy = null!;

    public async Task InitializeAsync()
    {
        IPEndPoint pod = _pods.Address;
        _proxy = new IngressProxy(IPAddress.Loopback, new IngressPorts(_port, 0), _ => throw new InvalidOperationException(), _ => null);
        var table = IngressTable.Build([Route("shop", "/", "proxy-read-timeout=3600"), Route("small", "/small", "proxy-body-size=1k")],
            [ServiceOf("shop", pod)], [SliceOf("shop", pod)], new EndpointReach("here", []));
        Assert.Null(await _proxy.ApplyAsync(table, _limit.Token));
        await _client.ConnectAsync(IPAddress.Loopback, _port, _limit.Token);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _proxy.DisposeAsync();
        await _pods.DisposeAsync();
    }

    public void Dispose()
    {
        _client.Dispose();
        _limit.Dispose();
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(Large, true)]
    [InlineData(Large, false)]
    public async Task WebSocket_delivers_all_that_was_sent_before_the_close(int bytes, bool isFromClient)
    {
        using Socket pod = await AskAsync("GET / HTTP/1.1", Upgrade + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n");
        await SendAsync(pod, $"HTTP/1.1 101 Switching Protocols\r\n{Upgrade}\r\n");
        Assert.Equal("101", (await HeadAsync(_client)).Code());
        (Socket from, Socket to) = isFromClient ? (_client, pod) : (pod, _client);

        Task<int> received = Task.Run(() => CountAsync(to));
        await SendAsync(from, new string('a', bytes));
        from.Shutdown(SocketShutdown.Send);

        Assert.Equal(bytes, await received);
    }

    [Theory]
    [InlineData("")]
    [InlineData(Upgrade)]
    public async Task Client_that_leaves_ends_its_request_to_the_pod(string headers)
    {
        using Socket pod = await AskAsync("GET / HTTP/1.1", headers);
        await SendAsync(_client, "unread");
        _client.Shutdown(SocketShutdown.Send);
        Assert.Equal(0, await CountAsync(pod));
    }

    [Fact]
    public async Task Cut_answer_without_a_length_does_not_look_whole()
    {
        using Socket pod = await AskAsync("GET / HTTP/1.0");
        await SendAsync(pod, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n");
        await HeadAsync(_client);
        pod.Shutdown(SocketShutdown.Send);
        await Assert.ThrowsAsync<SocketException>(() => CountAsync(_client));
    }

    [Fact]
    public async Task Client_that_does_not_read_delays_no_other_and_gets_all_later()
    {
        using Socket pod = await AskAsync("GET / HTTP/1.0");
        Task sent = SendAsync(pod, $"HTTP/1.1 200 OK\r\nContent-Length: {Large}\r\n\r\n{new string('a', Large)}");
        await HeadAsync(_client);
        Assert.Equal("503", (await Wire.GetAsync(new IPEndPoint(IPAddress.Loopback, _port), "/small")).Code());
        Assert.Equal(Large, await CountAsync(_client));
        await sent;
    }

    [Fact]
    public async Task Refusal_reaches_a_client_that_first_sends_its_whole_upload()
    {
        await SendAsync(_client, $"POST /small HTTP/1.1\r\nHost: {Host}\r\nContent-Length: {Large}\r\n\r\n{new string('a', Large)}");
        Assert.Equal("413", (await HeadAsync(_client)).Code());
    }

    [Fact]
    public async Task Closed_connection_to_a_pod_never_looks_alive_to_the_pool()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await using Stream stream = await LoopStream.ConnectAsync(socket, _pods.Address, _limit.Token);
        using Socket pod = await _pods.NextAsync();
        pod.Shutdown(SocketShutdown.Send);
        Memory<byte> buffer = new byte[1];
        Assert.Equal(0, await stream.ReadAsync(buffer, _limit.Token));
        for (int i = 0; i < 1000; i++) Assert.True(stream.ReadAsync(buffer, _limit.Token).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Answers_that_arrive_together_reach_their_clients_before_the_close()
    {
        var proxy = new IPEndPoint(IPAddress.Loopback, _port);
        Task<string>[] answers = [.. Enumerable.Range(0, 48).Select(_ => Wire.GetAsync(proxy, "/"))];
        var pods = new List<Socket>();
        while (pods.Count < answers.Length) pods.Add(await _pods.NextAsync());
        foreach (Socket pod in pods) await HeadAsync(pod);

        foreach (Socket pod in pods) await SendAsync(pod, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nwhole");

        Assert.All(await Task.WhenAll(answers), answer => Assert.EndsWith("whole", answer, StringComparison.Ordinal));
        pods.ForEach(pod => pod.Dispose());
    }

    /// <summary>Returns the pod's side, after the head of the request.</summary>
    private async Task<Socket> AskAsync(string line, string headers = "")
    {
        await SendAsync(_client, $"{line}\r\nHost: {Host}\r\n{headers}\r\n");
        Socket pod = await _pods.NextAsync();
        await HeadAsync(pod);
        return pod;
    }

    private async Task SendAsync(Socket socket, string text) => await socket.SendAsync(Encoding.Latin1.GetBytes(text), _limit.Token);

    private async Task<string> HeadAsync(Socket socket)
    {
        string head = "";
        for (byte[] one = [0]; !head.EndsWith("\r\n\r\n", StringComparison.Ordinal); head += (char)one[0])
        {
            Assert.Equal(1, await socket.ReceiveAsync(one, _limit.Token));
        }
        return head;
    }

    /// <summary>Reads to the end in small pieces, so that the sender is ahead.</summary>
    private async Task<int> CountAsync(Socket socket)
    {
        byte[] piece = new byte[256];
        int total = 0;
        while (await socket.ReceiveAsync(piece, _limit.Token) is > 0 and var count) total += count;
        return total;
    }
}
