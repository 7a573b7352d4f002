using Hive.Queen.Core;
using Hive.Raft;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class SealDelayTests
{
    private static readonly QueenLimits Limits = new();
    private static readonly Ready Renewal = Of(new LeaseRenewCommand([new LeaseId(1)]));

    private static Ready Of(Command command) => new()
    {
        Entries = [new Entry(new Term(1), new LogIndex(1), EntryKind.Normal, default, default(ProposalHeader).Encode(command))],
    };

    [Theory]
    [InlineData(5, 200)]
    [InlineData(3000, 30_000)]
    [InlineData(600_000, 60_000)]
    public void Slow_disk_is_sealed_later(int writeMilliseconds, int delayMilliseconds)
    {
        var delay = new SealDelay(Limits);
        delay.Written(null);
        delay.Synced(TimeSpan.FromMilliseconds(writeMilliseconds));
        Assert.Equal(TimeSpan.FromMilliseconds(delayMilliseconds), delay.Current);
    }

    [Fact]
    public void Renewals_alone_wait_for_the_next_one()
    {
        var delay = new SealDelay(Limits);
        delay.Written(Of(LocalCluster.Put("k", "v")));
        delay.Sealed();

        delay.Written(Renewal);

        Assert.Equal(Limits.JournalIdleAfterRenewals, delay.Current);
    }

    [Fact]
    public void Put_vote_and_compaction_are_sealed_soon_even_if_a_renewal_follows()
    {
        foreach (Ready? first in new[] { Of(LocalCluster.Put("k", "v")), new Ready { HardState = new(new Term(2), default) }, null })
        {
            var delay = new SealDelay(Limits);
            delay.Written(first);
            delay.Written(Renewal);
            Assert.Equal(Limits.JournalIdle, delay.Current);
        }
    }
}
