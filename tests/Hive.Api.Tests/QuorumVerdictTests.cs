using Hive.Features.Queens;
using Xunit;

namespace Hive.Api.Tests;

public sealed class QuorumVerdictTests
{
    /// <summary>A letter a member: Leader, Follower, No leader, Rebuilding, Stalled, dead (-), learner (l), dead learner (x).</summary>
    [Theory]
    [InlineData("L", "healthy", "The only queen works: its failure stops the cluster.")]
    [InlineData("LF", "healthy", "Both queens work: one failure stops the cluster.")]
    [InlineData("LFF", "healthy", "All 3 queens work: 1 may fail.")]
    [InlineData("LFFl", "healthy", "All 3 queens work: 1 may fail.")]
    [InlineData("LFFx", "degraded", "All 3 queens work: 1 may fail. A joining queen does not answer.")]
    [InlineData("LF-", "degraded", "2 of 3 queens work: one more failure stops the cluster.")]
    [InlineData("LFR", "degraded", "2 of 3 queens work: one more failure stops the cluster.")]
    [InlineData("LFFF-", "degraded", "4 of 5 queens work: 1 more may fail.")]
    [InlineData("L--", "down", "No majority: 1 of 3 queens answers, and it takes 2. Nothing can be changed.")]
    [InlineData("N--l", "down", "No majority: 1 of 3 queens answers, and it takes 2. Nothing can be changed.")]
    [InlineData("LFS", "degraded", "2 of 3 queens work: one more failure stops the cluster.")]
    [InlineData("LSS", "down", "No majority: 1 of 3 queens advances, and it takes 2. Nothing can be changed.")]
    [InlineData("NNN", "down", "No leader: 3 of 3 queens answer, but no majority has elected one. Nothing can be changed.")]
    [InlineData("LLF", "failing", "2 queens lead, and each acknowledges writes that the others lack.")]
    public void Verdict_counts_the_voters_that_work(string members, string level, string text) =>
        Assert.Equal(new QuorumVerdict(level, text), QuorumVerdict.Of(Seen(members)));

    [Fact]
    public void Full_store_and_differing_states_fail_with_all_queens_at_work()
    {
        Assert.Equal(QuorumVerdict.Failing, QuorumVerdict.Of(Seen("LFF"), isStoreFull: true).Level);
        Assert.Equal(QuorumVerdict.Failing, QuorumVerdict.Of(Seen("LFF"), statesDiffer: true).Level);
    }

    [Fact]
    public void Refused_queen_is_never_healthy()
    {
        QueenSighting leader = Seen("L")[0] with { RefusesPeer = true };

        Assert.Equal(QuorumVerdict.Degraded, QuorumVerdict.Of([leader]).Level);
        Assert.Equal(QuorumVerdict.Failing, QuorumVerdict.Of([leader with { SeesRivalHistory = true }]).Level);
    }

    [Fact]
    public void Lag_is_unknown_for_a_member_that_does_not_answer()
    {
        QueenSighting[] all = [new("a", "leader", Applied: 90), new("b", "follower", Applied: 83), new("c", "not answering")];

        Assert.Equal([0, 7, null], all.Select(member => member.LagAmong(all)));
    }

    private static QueenSighting[] Seen(string members) => [.. members.Select(letter => new QueenSighting("", letter switch
    {
        'L' => QueenSighting.Leader,
        'F' => QueenSighting.Follower,
        'N' => QueenSighting.NoLeader,
        'S' => QueenSighting.StateOf(true, false, false, new MemberReport { IsStalled = true }),
        'R' => "rebuilding",
        'l' => "learner",
        _ => QueenSighting.NotAnswering,
    }, IsLearner: char.IsLower(letter)))];
}
