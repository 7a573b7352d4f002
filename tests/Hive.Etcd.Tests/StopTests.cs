using System.Net;
using System.Net.Sockets;
using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;
using Hive.Etcd.Tests.Wire;

namespace Hive.Etcd.Tests;

/// <summary>Answers to calls and streams while the server stops.</summary>
public sealed class StopTests
{
    /// <summary>The client knows that a call was not executed if it cannot connect. Any other refusal might reach its user.</summary>
    [Fact]
    public async Task Calls_in_progress_are_answered_and_new_ones_find_the_address_closed()
    {
        var queen = new DirectQueen();
        var time = new HeldTime(TimeSpan.FromSeconds(77));
        EtcdServer server = await StartAsync(queen, time);
        var address = new Uri($"http://{server.Endpoints[0].Address}");
        using var client = new WireClient(address);
        using var http = new HttpClient { BaseAddress = address };
        Assert.Equal(HttpStatusCode.OK, (await PutAsync(http)).StatusCode);
        var put = new PutRequest { Key = ServerFixture.Bytes("a"), Value = ServerFixture.Bytes("1") };
        var begun = new TaskCompletionSource();
        (queen.Hold, queen.OnProposal) = (new TaskCompletionSource(), () => begun.TrySetResult());
        var underWay = client.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser);
        await begun.Task;
        Task stopping = server.DisposeAsync().AsTask();
        await time.BegunAsync();
        queen.Hold.SetResult();

        Assert.Equal(RpcCode.Ok, (await underWay).Code);
        var refused = await Assert.ThrowsAsync<HttpRequestException>(() => client.CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser));
        Assert.Equal(HttpRequestError.ConnectionError, refused.HttpRequestError);
        // HTTP/1.1 cannot announce the end of an idle connection, so calls on it are still served.
        using var answer = await PutAsync(http);
        Assert.Equal((HttpStatusCode.OK, true), (answer.StatusCode, answer.Headers.ConnectionClose));
        await time.ReleaseAsync();
        await stopping;
    }

    /// <summary>If the server closed the connection first, data on its way would cause a reset, and the client could lose its last answers.</summary>
    [Fact]
    public async Task Client_closes_the_connection_after_its_last_answer()
    {
        var time = new HeldTime(TimeSpan.FromSeconds(77));
        EtcdServer server = await StartAsync(new DirectQueen(), time);
        using var client = new TcpClient();
        await client.ConnectAsync(server.Endpoints[0].Address);
        await using NetworkStream stream = client.GetStream();
        await stream.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray());
        await stream.ReadExactlyAsync(new byte[9]);
        Task stopping = server.DisposeAsync().AsTask();
        await time.ReleaseAsync();

        await stream.CopyToAsync(Stream.Null).WaitAsync(Poll.Limit);
        Assert.False(stopping.IsCompleted);
        client.Close();
        await stopping.WaitAsync(Poll.Limit);
    }

    // The status must be read before the connection closes. A client that has not closed its half of the stream may
    // otherwise see only the closed connection.
    [Fact]
    public async Task Streams_end_with_server_stopped()
    {
        var time = new HeldTime(TimeSpan.FromSeconds(77));
        EtcdServer server = await StartAsync(new DirectQueen(), time);
        using var client = new WireClient(new Uri($"http://{server.Endpoints[0].Address}"));
        await using var watch = client.Open<WatchRequest, WatchResponse>("/etcdserverpb.Watch/Watch", WatchResponse.Parser);
        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = ServerFixture.Bytes("a") } });
        await watch.NextAsync();
        Task stopping = server.DisposeAsync().AsTask();
        Assert.Equal((RpcCode.Unavailable, "etcdserver: server stopped"), await watch.StatusAsync());
        await time.ReleaseAsync();
        await stopping;
    }

    [Fact]
    public async Task Call_that_waits_for_a_lock_ends_with_server_stopped()
    {
        var (queen, time) = (new DirectQueen(), new HeldTime(TimeSpan.FromSeconds(77)));
        EtcdServer server = await StartAsync(queen, time);
        using var client = new WireClient(new Uri($"http://{server.Endpoints[0].Address}"));
        var request = new LockRequest { Name = ServerFixture.Bytes("lock") };
        Assert.Equal(RpcCode.Ok, (await LockAsync()).Code);
        var entered = new TaskCompletionSource();
        queen.OnProposal = () => entered.TrySetResult();
        var waiting = LockAsync();
        await entered.Task;
        Task stopping = server.DisposeAsync().AsTask();
        var answer = await waiting.WaitAsync(Poll.Limit);
        Assert.Equal((RpcCode.Unavailable, "etcdserver: server stopped"), (answer.Code, answer.Message));
        await time.ReleaseAsync();
        await stopping;

        Task<WireAnswer<LockResponse>> LockAsync() => client.CallAsync("/v3lockpb.Lock/Lock", request, LockResponse.Parser);
    }

    private static async Task<HttpResponseMessage> PutAsync(HttpClient http)
    {
        using var body = new StringContent("""{"key":"YQ==","value":"MQ=="}""");
        return await http.PostAsync(new Uri("/v3/kv/put", UriKind.Relative), body);
    }

    private static Task<EtcdServer> StartAsync(DirectQueen queen, HeldTime time) => EtcdServer.StartAsync(queen, new EtcdServerOptions
    {
        Listen = [new EtcdEndpoint(new IPEndPoint(IPAddress.Loopback, 0), Tls: false)],
        Limits = new EtcdLimits { Farewell = time.Held, LingerTime = 2 * Poll.Limit, StopTimeout = 2 * Poll.Limit },
        Time = time,
    }, CancellationToken.None);

    /// <summary>A clock in which delays of one length end only when the test says so.</summary>
    private sealed class HeldTime(TimeSpan held) : TimeProvider
    {
        private readonly TaskCompletionSource<Action> _waiting = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TimeSpan Held => held;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime != held) return base.CreateTimer(callback, state, dueTime, period);
            _waiting.TrySetResult(() => callback(state));
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }

        /// <summary>Completes when the held delay has begun.</summary>
        public Task BegunAsync() => _waiting.Task;

        public async Task ReleaseAsync() => (await _waiting.Task)();
    }
}
