using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Hive.Api.Fairness;
using Hive.Api.Limits;
using Hive.Api.Tests.Hosting;
using Microsoft.AspNetCore.Connections;
using Xunit;

namespace Hive.Api.Tests;

public sealed class HandshakeGateTests
{
    [Fact]
    public async Task Handshakes_start_in_order_of_arrival_when_others_have_finished()
    {
        var gate = new HandshakeGate(2, TimeSpan.Zero);
        Client[] clients = [.. Enumerable.Range(0, 4).Select(_ => new Client(gate))];
        Assert.Equal([true, true, false, false], clients.Select(client => client.Start().IsCompleted));

        clients[0].Finish();
        clients[0].Finish();

        await clients[2].Started.WaitAsync(Poll.Limit);
        Assert.False(clients[3].Started.IsCompleted);
        await clients[1].CloseAsync();
        await clients[3].Started.WaitAsync(Poll.Limit);
        Assert.False(new Client(gate).Start().IsCompleted);
    }

    [Fact]
    public async Task Client_that_disconnects_while_it_waits_takes_no_turn()
    {
        var gate = new HandshakeGate(1, TimeSpan.Zero);
        using var closed = new CancellationTokenSource();
        Client first = new(gate), gone = new(gate, closed.Token), next = new(gate);
        await first.Start();
        _ = gone.Start();
        _ = next.Start();

        await closed.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone.Started);
        first.Finish();
        await next.Started.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Handshake_that_waits_for_its_client_lets_others_start_and_continues_before_them()
    {
        var gate = new HandshakeGate(1, TimeSpan.Zero);
        Client distant = new(gate), second = new(gate), third = new(gate);
        await distant.Start();
        _ = second.Start();
        _ = third.Start();
        Task read = distant.ReadAsync();
        await second.Started.WaitAsync(Poll.Limit);

        await distant.AnswerAsync();
        await read.WaitAsync(Poll.Limit);

        second.Finish();
        Assert.False(third.Started.IsCompleted);
        distant.Finish();
        await third.Started.WaitAsync(Poll.Limit);
        Assert.False(new Client(gate).Start().IsCompleted);
    }

    [Fact]
    public async Task Client_with_many_connections_does_not_keep_other_addresses_waiting()
    {
        var gate = new HandshakeGate(1, TimeSpan.Zero);
        Client[] greedy = [.. Enumerable.Range(0, 5).Select(_ => new Client(gate))];
        foreach (Client one in greedy) _ = one.Start();
        var other = new Client(gate, address: IPAddress.IPv6Loopback);
        _ = other.Start();

        greedy[0].Finish();
        await greedy[1].Started.WaitAsync(Poll.Limit);
        greedy[1].Finish();
        await other.Started.WaitAsync(Poll.Limit);
        Assert.False(greedy[2].Started.IsCompleted);
    }

    /// <summary>Each client gets the server's answer, so its handshake has begun, and sends nothing more.</summary>
    [Fact]
    public async Task Clients_that_stop_in_the_middle_of_a_handshake_do_not_block_others()
    {
        var api = new ApiFixture { Limits = new ApiLimits { FirstByteTimeout = TimeSpan.FromMinutes(5) } };
        await api.InitializeAsync();
        byte[] hello = await ClientHelloAsync();
        var silent = new List<TcpClient>();
        try
        {
            for (int i = 0; i <= Environment.ProcessorCount; i++)
            {
                var client = new TcpClient();
                silent.Add(client);
                await client.ConnectAsync(IPAddress.Loopback, api.Address.Port);
                await client.GetStream().WriteAsync(hello);
                await client.GetStream().ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(Poll.Limit);
            }
            await ApiFixture.SendAsync(api.Client(api.Authority.Issue("late", "system:masters")), HttpMethod.Get,
                "/api/v1/namespaces/default").WaitAsync(Poll.Limit);
        }
        finally
        {
            foreach (TcpClient client in silent) client.Dispose();
            await api.DisposeAsync();
        }
    }

    /// <summary>The first message of a TLS client.</summary>
    private static async Task<byte[]> ClientHelloAsync()
    {
        await using var listener = MockServer.Tcp();
        using var client = new TcpClient();
        await client.ConnectAsync(listener.Address);
        await using var tls = new SslStream(client.GetStream());
        Task handshake = tls.AuthenticateAsClientAsync("localhost");
        byte[] hello = new byte[4096];
        using (Socket server = await listener.NextAsync()) hello = hello[..await server.ReceiveAsync(hello)];
        await Assert.ThrowsAnyAsync<IOException>(() => handshake);
        return hello;
    }

    /// <summary>A connection that the gate serves until it is closed.</summary>
    private sealed class Client
    {
        private readonly Pipe _data = new();
        private readonly TaskCompletionSource _closing = new();
        private readonly DefaultConnectionContext _connection;
        private readonly Task _served;

        public Client(HandshakeGate gate, CancellationToken closed = default, IPAddress? address = null)
        {
            _connection = new DefaultConnectionContext
            {
                ConnectionClosed = closed,
                Transport = new Wire(_data.Reader, new Pipe().Writer),
                RemoteEndPoint = new IPEndPoint(address ?? IPAddress.Loopback, 1),
            };
            _served = gate.ServeAsync(_connection, _ => _closing.Task);
        }

        public Task Started { get; private set; } = Task.CompletedTask;

        public Task Start() => Started = HandshakeGate.EnterAsync(_connection, CancellationToken.None).AsTask();

        public void Finish() => HandshakeGate.Finished(_connection);

        public Task ReadAsync() => _connection.Transport.Input.ReadAsync().AsTask();

        public async Task AnswerAsync() => await _data.Writer.WriteAsync(new byte[1]);

        public Task CloseAsync()
        {
            _closing.SetResult();
            return _served;
        }
    }

    private sealed record Wire(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
