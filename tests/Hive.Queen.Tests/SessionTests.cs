using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class SessionTests
{
    [Fact]
    public async Task Lease_becomes_a_session_that_every_member_renews()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        await cluster.Eventually(() => cluster.Running.All(member => member.OpensSessions), "the level of sessions");
        var lease = new LeaseId(-7);
        await cluster[0].ProposeAsync(new LeaseGrantCommand(lease, 600), default);
        Assert.Equal((QueenCode.Ok, 600L), await cluster[0].RenewLeaseAsync(lease, default));
        Assert.Empty(cluster[0].Store.Sessions);

        Assert.Equal((QueenCode.Ok, 600L), await cluster[0].RenewSessionAsync(lease, default));

        foreach (QueenServer member in cluster.Running)
        {
            Assert.Equal((QueenCode.Ok, 600L), await member.RenewLeaseAsync(lease, default));
            Assert.True(member.Store.Snapshot().FindLease(lease)!.IsSession);
        }
        await cluster[0].ProposeAsync(new LeaseRevokeCommand(lease), default);
        Assert.Equal((QueenCode.Ok, 0L), await cluster[0].RenewSessionAsync(lease, default));
    }

    [Fact]
    public async Task Session_ends_only_after_the_leader_has_opened_its_api()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(1);
        await cluster.Eventually(() => cluster[0].OpensSessions, "the level of sessions");
        await cluster.KillAsync(0);
        cluster.OptionsOf = (_, options) => options with { AwaitsApi = true };
        await cluster.StartMemberAsync(0);
        LeaseId session = new(7), timer = new(8);
        await cluster[0].ProposeAsync(new SessionOpenCommand(session, 2, new PutOperation("key"u8.ToArray(), default, session)), default);
        Assert.Equal((QueenCode.Ok, 2L), await cluster[0].RenewSessionAsync(session, default));

        await cluster[0].ProposeAsync(new LeaseGrantCommand(timer, 3), default);
        await cluster.Eventually(() => cluster[0].Store.Snapshot().FindLease(timer) is null, "the end of a longer lease");
        Assert.NotEmpty(cluster[0].Store.Sessions);

        cluster[0].ApiOpened();
        await cluster.Eventually(() => cluster[0].Store.Sessions.IsEmpty, "the end of the session");
    }
}
