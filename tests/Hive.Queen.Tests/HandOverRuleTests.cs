using Hive.Queen.Core;
using Hive.Raft;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>A leader applies nothing, while both followers store all its entries.</summary>
public sealed class HandOverRuleTests
{
    private const ulong Fast = 1, Slow = 800;
    private static readonly MemberId Self = new(1), Second = new(2), Third = new(3);
    private static readonly QueenLimits Limits = new();
    private static readonly int Long = 2 * Limits.HandOverTicks;

    [Fact]
    public void Leader_hands_over_to_the_member_that_is_better()
    {
        var leader = new StuckLeader(FormatLevel.Sessions);

        Assert.Empty(leader.Pass(Limits.HandOverTicks, Slow, Fast));
        Assert.Equal([Third], leader.Pass(Limits.HandOverTicks, Slow, Fast));
    }

    [Theory]
    [InlineData(Slow)]
    [InlineData(null)]
    public void Leader_stays_if_no_member_is_known_to_be_better(ulong? lag) =>
        Assert.Empty(new StuckLeader(FormatLevel.Sessions).Pass(Long, lag, lag));

    [Fact]
    public void Leader_of_a_later_term_waits_for_the_end_of_its_pause()
    {
        var leader = new StuckLeader(FormatLevel.Sessions);
        Assert.NotEmpty(leader.Pass(Long, Fast, Fast));
        leader.Elect();

        Assert.Empty(leader.Pass((int)(Limits.HandOverPause / Limits.Tick) - Long, Fast, Fast));
        Assert.NotEmpty(leader.Pass(Long, Fast, Fast));
    }

    [Fact]
    public void Leader_beside_earlier_versions_hands_over_without_sending_reports()
    {
        var leader = new StuckLeader(FormatLevel.Kubernetes34);

        Assert.NotEmpty(leader.Pass(Long, null, null));
        Assert.Empty(leader.Sent.OfType<LagReport>());
    }

    private sealed class StuckLeader
    {
        private readonly RaftNode _raft;
        private readonly ProgressJudge _judge;
        private readonly HandOverRule _rule;
        private TimeSpan _now;

        public StuckLeader(FormatLevel level)
        {
            ReadOnlyMemory<byte> attributes = (MemberAttributes.None with { Entries = (byte)level }).Encode();
            List<Member> members = [.. new[] { Self, Second, Third }.Select(id => new Member(id, MemberKind.Voter, false, attributes))];
            Assert.True(Raft.Membership.TryCreate(members, out Raft.Membership? membership));
            var options = new RaftOptions { Self = Self, Incarnation = 1, PreVote = false };
            _raft = new RaftNode(options, default, new BlankLog(SnapshotMetadata.Genesis(membership)), new SeededJitter(7));
            _judge = new ProgressJudge(_raft, Limits);
            _rule = new HandOverRule(_raft, Limits, _judge);
            _raft.Observe(default);
            Elect();
        }

        public List<RaftMessage> Sent { get; } = [];

        public void Elect()
        {
            _raft.Step(new VoteResponse(Second, Self, _raft.Term.Next, Granted: false));
            _raft.Campaign();
            Flush();
            _raft.Step(new VoteResponse(Second, Self, _raft.Term, Granted: true));
            Flush();
            foreach (MemberId follower in new[] { Second, Third })
            {
                _raft.Step(new AppendResponse(follower, Self, _raft.Term, _raft.LastIndex, false, default, default, false));
            }
        }

        /// <summary>The followers report these lags. Returns the members that were asked to take over.</summary>
        public MemberId[] Pass(int ticks, ulong? second, ulong? third)
        {
            Sent.Clear();
            for (int tick = 0; tick < ticks; tick++)
            {
                if (second is { } ofSecond) _judge.Peers.Take(new LagReport(Second, Self, ofSecond, WantsAnswer: false));
                if (third is { } ofThird) _judge.Peers.Take(new LagReport(Third, Self, ofThird, WantsAnswer: false));
                _now += Limits.Tick;
                _judge.Tick();
                _rule.Tick(_now);
                Flush();
            }
            return [.. Sent.OfType<TimeoutNow>().Select(order => order.To)];
        }

        private void Flush()
        {
            while (_raft.HasReady)
            {
                Ready ready = _raft.TakeReady();
                if (ready.Ticket is { } ticket) _raft.Persisted(ticket);
                Sent.AddRange(ready.SendNow);
            }
        }
    }
}
