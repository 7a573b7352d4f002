using Hive.Journal;
using Hive.Journal.Tests;
using Hive.Queen.Core;
using Hive.Raft;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>A snapshot from the leader arrives in the round in which the member's own one makes progress.</summary>
public sealed class SnapshotPolicyTests : IDisposable
{
    private readonly Journal.Journal _journal = Journal.Journal.Open(
        new MemoryDisk(), new JournalIdentity(new ClusterId(1), new MemberId(1)), new JournalLimits(), FaultPoint.None).Journal!;

    private readonly LogView _log;
    private readonly SnapshotPolicy _policy;

    public SnapshotPolicyTests()
    {
        _log = new LogView(_journal, At(0));
        _policy = new SnapshotPolicy(new QueenLimits { SnapshotEntries = 20, TrailingEntries = 10 }, _log);
        _policy.Applied(new LogIndex(30), bytes: 1);
        Assert.True(_policy.TakeOrder());
        _policy.Captured(new LogIndex(30));
    }

    public void Dispose() => _journal.Dispose();

    [Theory]
    [InlineData(false, 20UL)]
    [InlineData(true, null)]
    public void Start_of_the_log_never_moves_back(bool isOvertaken, ulong? through)
    {
        Assert.Equal(new LogIndex(30), _policy.TakeCaptured());
        _policy.Taken(At(30));
        if (isOvertaken) _log.Expect(At(50));

        Assert.Equal(through, _policy.TakeCompaction()?.Value);
    }

    [Fact]
    public void Overtaken_state_is_not_written_and_does_not_block_the_next_snapshot()
    {
        _log.Expect(At(50));

        Assert.Null(_policy.TakeCaptured());
        _policy.Applied(new LogIndex(70), bytes: 1);
        Assert.True(_policy.TakeOrder());
    }

    private static SnapshotMetadata At(ulong index) => new(new LogIndex(index), new Term(1), default, Raft.Membership.Of(1));
}
