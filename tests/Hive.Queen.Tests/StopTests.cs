using Hive.Raft;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class StopTests
{
    [Fact]
    public async Task Leader_stops_without_waiting_for_a_membership_change_of_a_follower()
    {
        var limits = new QueenLimits { RequestTimeout = 2 * Poll.Limit };
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, limits, start: false);
        // Members without a name publish nothing, so no other change is in progress.
        cluster.OptionsOf = (_, options) => options with { Name = "" };
        for (int at = 0; at < cluster.Size; at++) await cluster.StartMemberAsync(at);
        QueenServer follower = cluster[(await cluster.LeaderAsync() + 1) % cluster.Size];
        using var caller = new CancellationTokenSource();

        // Three of the six voters do not exist, so the change is never committed.
        MembershipChange change = MembershipChange.Of(Voter(4), Voter(5), Voter(6));
        Task asked = Task.CompletedTask;
        await cluster.Eventually(() =>
        {
            // An election or a broken connection can discard the change.
            if (asked.IsCompleted) asked = follower.ChangeMembershipAsync(change, caller.Token).AsTask().WaitAsync(Poll.Limit / 20);
            return cluster.Running.Any(member => member.Status.Members.Length == 6);
        }, "the leader has appended the change");

        for (int at = 0; at < cluster.Size; at++) await cluster.KillAsync(at).WaitAsync(Poll.Limit);
        await caller.CancelAsync();
        await asked.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private static SetMember Voter(ulong id) => new(new MemberId(id), MemberKind.Voter, new MemberAttributes("", [], []).Encode());
}
