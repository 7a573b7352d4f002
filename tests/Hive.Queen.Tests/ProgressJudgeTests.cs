using Hive.Queen.Core;
using Hive.Raft;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>A follower loses its leader and finds it again.</summary>
public sealed class ProgressJudgeTests
{
    private static readonly MemberId Self = new(1), Leader = new(2);
    private static readonly QueenLimits Limits = new();

    private readonly RaftNode _raft = new(new RaftOptions { Self = Self, Incarnation = 1, ElectionTimeoutTicks = 10_000 }, default,
        new BlankLog(SnapshotMetadata.Genesis(Raft.Membership.Of(1, 2, 3))), new SeededJitter(7));

    private readonly ProgressJudge _judge;

    public ProgressJudgeTests()
    {
        _judge = new ProgressJudge(_raft, Limits);
        _raft.Observe(default);
        FindLeader(answers: true);
    }

    [Fact]
    public void Election_of_any_length_is_no_fault_if_the_new_leader_answers()
    {
        for (int length = 1; length < 2 * Limits.StallTicks; length++)
        {
            Pass((Limits.StallTicks / 2) - 1, answers: true);
            _raft.Campaign();
            Pass(length, answers: false);
            FindLeader(answers: true);
            Pass(1, answers: true);
            Assert.Equal(default, _judge.Stall);
        }
    }

    [Fact]
    public void Single_heartbeats_end_only_the_first_verdict_of_a_missing_leader()
    {
        _raft.Campaign();
        Pass(Limits.StallTicks, answers: false);
        Assert.Equal(new QueenStall(StallCause.NoLeader, IsOutdated: true), _judge.Stall);
        FindLeader(answers: false);
        Assert.Equal(default, _judge.Stall);

        _raft.Campaign();
        Pass(2 * Limits.StallTicks, answers: false);
        FindLeader(answers: false);
        Pass(1, answers: false);
        Assert.Equal(new QueenStall(StallCause.LeaderUnreachable, IsOutdated: true), _judge.Stall);

        Pass((Limits.StallTicks / 10) + 1, answers: true);
        Assert.Equal(default, _judge.Stall);
    }

    private void FindLeader(bool answers)
    {
        _raft.Step(new Heartbeat(Leader, Self, new Term(1), LogIndex.Zero, 0));
        _judge.LeaderFound();
        Deliver(answers);
    }

    private void Pass(int ticks, bool answers)
    {
        for (int tick = 0; tick < ticks; tick++)
        {
            _judge.Tick();
            Deliver(answers);
        }
    }

    private void Deliver(bool answers)
    {
        while (_raft.HasReady)
        {
            Ready ready = _raft.TakeReady();
            if (ready.Ticket is { } ticket) _raft.Persisted(ticket);
            foreach (ReadState state in ready.ReadStates) _judge.Answered(state);
            if (!answers) continue;
            foreach (ReadIndexRequest question in ready.SendNow.Concat(ready.SendAfterPersist).OfType<ReadIndexRequest>())
            {
                _raft.Step(new ReadIndexResponse(Leader, Self, question.Context, LogIndex.Zero, Refused: false));
            }
        }
    }
}
