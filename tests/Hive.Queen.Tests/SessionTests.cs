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
}
