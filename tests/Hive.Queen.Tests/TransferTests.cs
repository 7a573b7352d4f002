using Hive.Journal.Tests;
using Hive.Queen.Core;
using Hive.Queen.Storage;
using Hive.Raft;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class TransferTests
{
    [Theory]
    [InlineData(3UL, 3UL, QueenCode.Ok)]
    [InlineData(0UL, 4UL, QueenCode.Ok)]
    [InlineData(3UL, 4UL, QueenCode.TimedOut)]
    public void A_transfer_succeeds_only_if_its_target_wins(ulong target, ulong winner, QueenCode expected)
    {
        var options = new QueenOptions { Disk = new MemoryDisk(), Cluster = new ClusterId(1), Self = new MemberId(1) };
        using QueenStorage storage = QueenStorage.Open(options, Raft.Membership.Of(1, 2, 3, 4));
        var log = new LogView(storage.Journal, storage.Metadata);
        var raft = new RaftNode(new RaftOptions { Self = options.Self, Incarnation = 1 }, default, log, new SeededJitter(7));
        var core = new QueenCore(raft, log, options.Limits, 1, nextDeadline: null, new SeededJitter(7));
        var answers = new List<CoreAnswer>();
        void Follow(ulong leader, Term term)
        {
            core.Take(new QueenInput.Message(new Heartbeat(new MemberId(leader), options.Self, term, LogIndex.Zero, Heartbeat.NoRound)));
            while (core.TakeReady() is { } ready) answers.AddRange(ready.Answers);
        }
        core.Observe(default);
        Follow(2, new Term(5));
        core.Take(new QueenInput.Transfer(9, new MemberId(target)));
        Follow(winner, new Term(6));
        core.Observe(new ClockReading(options.Limits.RequestTimeout, default));
        core.Tick();
        Follow(winner, new Term(6));
        Assert.Equal(new CoreAnswer(9, expected), Assert.Single(answers));
    }
}
