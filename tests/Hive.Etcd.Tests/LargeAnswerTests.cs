using Google.Protobuf;
using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;
using Hive.Etcd.Tests.Wire;

namespace Hive.Etcd.Tests;

/// <summary>
/// Large responses are sent in turns. A client that requests much and does not read it does not
/// block others.
/// </summary>
public sealed class LargeAnswerTests : ServerFixture
{
    private const int Keys = 400, ValueBytes = 10_000, SlowClients = 3, SmallCalls = 100;

    protected override EtcdLimits Limits => new() { LargeAnswersAtOnce = 1 };

    private static RangeRequest All => new() { Key = Bytes("k"), RangeEnd = Bytes("l") };

    [Theory, InlineData("/etcdserverpb.KV/Range"), InlineData("/etcdserverpb.KV/RangeStream"), InlineData(
        "/etcdserverpb.Maintenance/Snapshot")]
    public async Task Client_that_does_not_read_holds_no_slot(string what)
    {
        await FillAsync();
        // Each client has its own connection, and reads only the beginning of the response.
        var slow = Enumerable.Range(0, SlowClients).Select(_ => new WireClient(Address)).ToList();
        foreach (var client in slow) await BeginAsync(client, what);
        var answer = await RangeAsync(All).WaitAsync(Poll.Limit);
        Assert.Equal((RpcCode.Ok, Keys), (answer.Code, answer.Response!.Kvs.Count));
        slow.ForEach(client => client.Dispose());
    }

    [Theory, InlineData("/etcdserverpb.KV/Range"), InlineData("/etcdserverpb.KV/RangeStream"), InlineData(
        "/etcdserverpb.Maintenance/Snapshot")]
    public async Task Only_large_responses_wait_for_a_slot(string what)
    {
        await FillAsync();
        var turn = await Server.Turns.TakeAsync(CancellationToken.None);
        var large = Client.SendAsync(what, WireClient.Frame(All.ToByteArray()), RangeResponse.Parser);
        for (var i = 0; i < SmallCalls; i++)
        {
            Assert.Single((await RangeAsync(new RangeRequest { Key = Bytes("k000") }).WaitAsync(Poll.Limit)).Response!.Kvs);
        }
        Assert.False(large.IsCompleted);
        await turn.DisposeAsync();
        // A stream consists of many messages.
        await Task.WhenAny(large).WaitAsync(Poll.Limit);
    }

    private Uri Address => new($"http://{Server.Endpoints[0].Address}");

    private async Task FillAsync()
    {
        for (var i = 0; i < Keys; i++) await PutAsync($"k{i:000}", new string('x', ValueBytes));
    }

    private static async Task BeginAsync(WireClient client, string what)
    {
        var call = client.Open<RangeRequest, RangeResponse>(what, RangeResponse.Parser);
        await call.SendAsync(All);
        call.CompleteRequests();
        await call.BeginsAsync();
    }
}
