using Hive.Journal.Tests;
using Hive.Queen.Core;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>The core's own proposals go on after one of them was refused at once.</summary>
public sealed class OwnProposalsTests : IDisposable
{
    private static readonly QueenOptions Options = new()
    {
        Disk = new MemoryDisk(),
        Cluster = new ClusterId(1),
        Self = new MemberId(1),
        Limits = new QueenLimits { Waiters = 1 },
    };

    private readonly QueenStorage _storage = QueenStorage.Open(Options with { Disk = new MemoryDisk() }, Raft.Membership.Of(1));
    private readonly List<CoreAnswer> _answers = [];
    private readonly RaftNode _raft;
    private readonly QueenCore _core;

    public OwnProposalsTests()
    {
        var log = new LogView(_storage.Journal, _storage.Metadata);
        _raft = new RaftNode(new RaftOptions { Self = Options.Self, Incarnation = 1 }, default, log, new SeededJitter(7));
        _core = new QueenCore(_raft, log, Options.Limits, 1, nextDeadline: null, new SeededJitter(7));
        Observe(TimeSpan.Zero);
        _core.Start();
        Turn();
        Assert.Equal(RaftRole.Leader, _raft.Role);
    }

    public void Dispose() => _storage.Dispose();

    private void Observe(TimeSpan now) => _core.Observe(new ClockReading(now, default));

    private void Turn()
    {
        while (_core.TakeReady() is { } ready)
        {
            _answers.AddRange(ready.Answers);
            if (ready.Raft?.Ticket is { } ticket) _core.Take(new QueenInput.Persisted(ticket));
        }
    }

    private void Apply(ulong number, bool isFirstOfTerm = false, LogTime? nextDeadline = null)
    {
        var result = new ApplyResult(_raft.LastIndex, _raft.Term, Revision.Empty, StoreError.None, null);
        _core.Take(new QueenInput.Applied(new AppliedBatch(_raft.LastIndex, 1, [(number, result)],
            isFirstOfTerm ? [(_raft.Term, Revision.Empty)] : [], nextDeadline)));
        Turn();
    }

    [Fact]
    public void Refused_renewals_are_answered_and_later_ones_are_proposed()
    {
        _core.Take(new QueenInput.Propose(1, default(ProposalHeader).Encode(new TickCommand()), LeaderOnly: true));
        _core.Take(new QueenInput.Renew(2, new LeaseId(7)));
        Turn();
        Assert.Equal(new CoreAnswer(2, QueenCode.TooManyRequests), Assert.Single(_answers));
        Apply(1);
        LogIndex before = _raft.LastIndex;
        Observe(Options.Limits.RenewalInterval);
        _core.Take(new QueenInput.Renew(3, new LeaseId(7)));
        Turn();
        Assert.Equal(before.Next, _raft.LastIndex);
    }

    [Fact]
    public void A_refused_tick_is_proposed_again()
    {
        _core.Take(new QueenInput.Propose(1, default(ProposalHeader).Encode(new TickCommand()), LeaderOnly: true));
        Turn();
        LogIndex before = _raft.LastIndex;
        Apply(0, isFirstOfTerm: true, nextDeadline: default(LogTime));
        Assert.Equal(before, _raft.LastIndex);
        Apply(1, nextDeadline: default(LogTime));
        Assert.Equal(before.Next, _raft.LastIndex);
    }
}
