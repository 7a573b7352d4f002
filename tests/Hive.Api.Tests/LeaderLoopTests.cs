using Hive.Api.Limits;
using Hive.Api.Storage;
using Hive.Api.Tests.Hosting;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Loops that work while their queen leads, and their writes.</summary>
public sealed class LeaderLoopTests
{
    private static readonly byte[] Key = [1];

    private readonly LocalQueen _queen = new();

    [Theory]
    [InlineData(FormatLevel.Sessions, 3, true)]
    [InlineData(FormatLevel.Sessions, 4, false)]
    [InlineData(FormatLevel.Kubernetes34, 4, true)]
    public async Task Store_refuses_a_write_of_another_term_once_all_members_know_the_guard(FormatLevel level, ulong term, bool isWritten)
    {
        (_queen.Level, _queen.TermOfLog) = (level, new Term(term));

        Assert.Equal((isWritten, isWritten), await WriteAsync(LocalQueen.Term));
    }

    [Fact]
    public async Task Beside_older_members_a_queen_proposes_nothing_for_a_term_that_has_ended()
    {
        _queen.Level = FormatLevel.Kubernetes34;

        Assert.Equal((false, false), await WriteAsync(new Term(2)));
    }

    [Fact]
    public async Task Lost_term_cancels_the_work_and_is_no_failure()
    {
        var loops = new LoopSupervisor(new FakeTimeProvider());
        int terms = 0;
        await using LoopGroup running = loops.Start(_queen.WhileLeading("work", (_, run) =>
        {
            terms++;
            return Task.Delay(Timeout.Infinite, run.Cancellation);
        }));

        _queen.EndTerm();

        await Poll.UntilAsync(() => terms == 2, "the work of the next term");
        Assert.Equal(0, loops.Report()[0].Failures);
    }

    private async Task<(bool IsAcknowledged, bool IsStored)> WriteAsync(Term term)
    {
        StoreClient store = new StoreClient(_queen, new ApiLimits(), TimeProvider.System).InTerm(term);
        var outcome = await store.MutateAsync(new MutateCommand(new PutOperation(Key, Key)), CancellationToken.None);
        return (outcome.Error is null, _queen.Store.Snapshot().Get(Key) is not null);
    }
}
