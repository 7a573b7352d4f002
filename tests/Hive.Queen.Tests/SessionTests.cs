using Hive.Platform;
using Hive.Raft;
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
    public async Task Long_lease_becomes_a_client_session_that_is_renewed_while_no_disk_answers()
    {
        using var disks = new ManualResetEventSlim(initialState: true);
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, LocalCluster.SteadyLeader, start: false);
        cluster.DiskOf = at => new SyncDisk(new LinuxDisk(cluster.DirectoryOf(at)), disks.Wait);
        for (int at = 0; at < 3; at++) await cluster.StartMemberAsync(at);
        await cluster.Eventually(() => cluster.Running.All(member => member.OpensClientSessions), "the level of client sessions");
        var lease = new LeaseId(7);
        await cluster[0].ProposeAsync(LeaseGranting.Command(opensSessions: true, lease, 600), default);
        Assert.Empty(cluster[0].Store.ClientSessions);
        Assert.Equal((QueenCode.Ok, 600L), await cluster[1].RenewLeaseAsync(lease, default));
        await cluster.Eventually(() => cluster.Running.All(member => member.Store.ClientSessions.Count == 1), "the session");

        disks.Reset();
        try
        {
            foreach (QueenServer member in cluster.Running)
            {
                Assert.Equal((QueenCode.Ok, 600L), await member.RenewLeaseAsync(lease, default));
                Assert.InRange((await member.TimeLeftAsync(lease, default)).Seconds, 540, 600);
            }
        }
        finally
        {
            disks.Set();
        }
    }

    [Fact]
    public async Task Client_session_ends_while_the_format_level_has_fallen()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(1);
        await cluster.Eventually(() => cluster[0].OpensClientSessions, "the level of client sessions");
        await cluster[0].ProposeAsync(LeaseGranting.Command(opensSessions: true, new LeaseId(7), 2), default);

        var addition = MembershipChange.Of(new SetMember(new MemberId(9), MemberKind.Learner, MemberAttributes.None.Encode()));
        Assert.Equal((QueenCode.Ok, MembershipOutcome.Ok), await cluster[0].ChangeMembershipAsync(addition, default));

        await cluster.Eventually(() => !cluster[0].OpensClientSessions && cluster[0].Store.ClientSessions.IsEmpty, "its end");
    }

    [Fact]
    public async Task Session_ends_only_after_the_leader_has_opened_its_api()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(1, start: false);
        cluster.OptionsOf = (_, options) => options with { AwaitsApi = true };
        await cluster.StartMemberAsync(0);
        await cluster.Eventually(() => cluster[0].OpensSessions, "the level of sessions");
        LeaseId session = new(7), timer = new(8);
        var open = new SessionOpenCommand(session, 2, new PutOperation("key"u8.ToArray(), default, session));
        Assert.Equal(QueenCode.Ok, (await cluster[0].ProposeAsync(open, default)).Code);
        Assert.Equal((QueenCode.Ok, 2L), await cluster[0].RenewSessionAsync(session, default));

        await cluster[0].ProposeAsync(new LeaseGrantCommand(timer, 3), default);
        await cluster.Eventually(() => cluster[0].Store.Snapshot().FindLease(timer) is null, "the end of a longer lease");
        Assert.NotEmpty(cluster[0].Store.Sessions);

        cluster[0].ApiOpened();
        await cluster.Eventually(() => cluster[0].Store.Sessions.IsEmpty, "the end of the session");
    }
}
