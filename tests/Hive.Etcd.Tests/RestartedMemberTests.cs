using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;

namespace Hive.Etcd.Tests;

public sealed class RestartedMemberTests : ServerFixture
{
    private const string Maintenance = "/etcdserverpb.Maintenance/";

    [Fact]
    public async Task Member_that_is_behind_its_last_run_serves_only_its_status()
    {
        await PutAsync("a", "1");
        Queen.IsBehindLastRun = true;

        var range = RangeAsync(new RangeRequest { Key = Bytes("a"), Serializable = true });
        var hash = Client.CallAsync(Maintenance + "Hash", new HashRequest(), HashResponse.Parser);
        await using var watch = Client.Open<WatchRequest, WatchResponse>("/etcdserverpb.Watch/Watch", WatchResponse.Parser);
        await using var snapshot = Client.Open<SnapshotRequest, SnapshotResponse>(Maintenance + "Snapshot", SnapshotResponse.Parser);
        await watch.SendAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Bytes("a") } });
        await snapshot.SendAsync(new SnapshotRequest());

        var refusal = (RpcCode.Unavailable, EtcdErrors.BehindLastRun.Message);
        Assert.Null(await snapshot.NextAsync());
        Assert.Null(await watch.NextAsync());
        Assert.Equal((RpcCode.FailedPrecondition, refusal.Message), await snapshot.StatusAsync());
        Assert.Equal(refusal, await watch.StatusAsync());
        Assert.Equal(refusal, ((await range).Code, (await range).Message));
        Assert.Equal(refusal, ((await hash).Code, (await hash).Message));
        Assert.NotNull((await Client.CallAsync(Maintenance + "Status", new StatusRequest(), StatusResponse.Parser)).Response);
    }
}
