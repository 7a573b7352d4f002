using Google.Protobuf;
using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;

namespace Hive.Etcd.Tests;

/// <summary>
/// The number of calls in progress is limited for each client. A client above the limit gets etcd's
/// error and is logged, and is served again later.
/// </summary>
public sealed class BudgetTests : ServerFixture
{
    private const int Requests = 4;
    private const int RequestBytes = 10_000;

    private readonly KeptLog _log = new();

    protected override EtcdServerOptions Options => base.Options with { Loggers = _log };

    protected override EtcdLimits Limits => new() { RequestsPerClient = Requests, RequestBytesPerClient = RequestBytes };

    [Fact]
    public async Task Client_with_too_many_concurrent_calls_is_rejected_until_some_end()
    {
        Queen.Hold = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = Enumerable.Range(0, Requests).Select(i => PutAsync($"k{i}", "v")).ToList();
        await Poll.UntilAsync(async () => (await MetricAsync("hive_client_requests_in_flight")) == Requests, "all requests in flight");
        var refused = await RangeAsync(new RangeRequest { Key = Bytes("a") });
        Assert.Equal((RpcCode.ResourceExhausted, "etcdserver: too many requests"), (refused.Code, refused.Message));
        Assert.Equal(1, await MetricAsync("hive_client_requests_refused_total"));
        Assert.Contains(_log.Lines, line => line.StartsWith("Warning 4020: The client 127.0.0.1 (user \"", StringComparison.Ordinal)
            && line.Contains($"has {Requests} calls", StringComparison.Ordinal));

        Queen.Hold.SetResult();
        Assert.All(await Task.WhenAll(held), answer => Assert.Equal(RpcCode.Ok, answer.Code));
        Assert.Equal(RpcCode.Ok, (await RangeAsync(new RangeRequest { Key = Bytes("a") })).Code);
        Assert.Equal(0, await MetricAsync("hive_client_requests_in_flight"));
        Assert.Equal(0, await MetricAsync("hive_client_request_bytes_in_flight"));
    }

    [Fact]
    public async Task Client_with_too_many_pending_bytes_is_rejected_until_some_are_sent()
    {
        Queen.Hold = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = PutAsync("k", new string('x', RequestBytes * 3 / 4));
        await Poll.UntilAsync(async () => (await MetricAsync("hive_client_request_bytes_in_flight")) > RequestBytes / 2,
            "half of the bytes in flight");
        var refused = await PutAsync("l", new string('x', RequestBytes / 2));
        Assert.Equal((RpcCode.ResourceExhausted, "etcdserver: too many requests"), (refused.Code, refused.Message));
        Queen.Hold.SetResult();
        Assert.Equal(RpcCode.Ok, (await held).Code);
        Assert.Equal(RpcCode.Ok, (await PutAsync("l", new string('x', RequestBytes / 2))).Code);
    }

    [Fact]
    public async Task Gateway_request_counts_before_its_body_has_arrived()
    {
        using (var slow = new System.Net.Sockets.TcpClient())
        {
            await slow.ConnectAsync(Http.BaseAddress!.Host, Http.BaseAddress.Port);
            await slow.GetStream().WriteAsync("POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 9000\r\n\r\n{"u8.ToArray());
            await PutAsync("k", "v");
            await Poll.UntilAsync(async () => (await MetricAsync("hive_client_request_bytes_in_flight")) == 9000,
                "9000 bytes in flight");
            Assert.Equal(RpcCode.ResourceExhausted, (await PutAsync("l", new string('x', RequestBytes / 2))).Code);
        }
        await Poll.UntilAsync(async () => (await MetricAsync("hive_client_request_bytes_in_flight")) == 0, "no bytes in flight");
    }

    [Fact]
    public async Task Ended_streams_and_failed_calls_free_their_budget()
    {
        await PutAsync("", "");
        await Client.SendAsync("/etcdserverpb.KV/Put", [0, 0, 0, 0, 3, 255, 255, 255], PutResponse.Parser);
        await Client.CallAsync("/etcdserverpb.KV/Range", new RangeRequest { Key = Bytes("a"), Revision = 99 }, RangeResponse.Parser);
        await using var watch = Client.Open<WatchRequest, WatchResponse>("/etcdserverpb.Watch/Watch", WatchResponse.Parser);
        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("a") } });
        await watch.NextAsync();
        Assert.Equal(0, await MetricAsync("hive_client_requests_in_flight"));
        Assert.Equal(0, await MetricAsync("hive_client_request_bytes_in_flight"));
    }

    private async Task<long> MetricAsync(string name)
    {
        var text = await Http.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        var line = text.Split('\n').Single(line => line.StartsWith(name + "{client=\"127.0.0.1\",", StringComparison.Ordinal));
        return long.Parse(line[(line.LastIndexOf(' ') + 1)..]);
    }
}
