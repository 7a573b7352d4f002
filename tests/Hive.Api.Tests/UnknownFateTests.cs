using System.Text;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Tests.Hosting;
using Hive.Queen;
using Hive.Store;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>
/// A write that may have taken effect is never reported as not done. 503 with Retry-After promises
/// that nothing was written, so clients send the request to the next queen.
/// </summary>
public sealed class UnknownFateTests
{
    private static readonly MutateCommand Put = new(new PutOperation(Encoding.UTF8.GetBytes("k"), "v"u8.ToArray(), LeaseId.None));

    [Fact]
    public async Task Write_in_progress_at_a_stop_has_an_unknown_outcome()
    {
        var queen = new LocalQueen { WithholdAnswers = true };
        using var stopping = new CancellationTokenSource();
        ValueTask<Outcome<ApplyResult>> write =
            new StoreClient(queen, new ApiLimits(), TimeProvider.System).MutateAsync(Put, stopping.Token);
        await stopping.CancelAsync();

        Assert.False((await write).TryGet(out _, out StatusError? error));
        Assert.Equal((504, true), (error!.Code, error.Message.Contains("may or may not", StringComparison.Ordinal)));
        Assert.NotNull(queen.Store.Snapshot().Get("k"u8.ToArray()));
    }

    [Fact]
    public async Task Write_with_a_lost_answer_before_a_stop_has_an_unknown_outcome()
    {
        var queen = new LocalQueen { LoseAnswers = 1 };
        using var stopping = new CancellationTokenSource();
        ValueTask<Outcome<ApplyResult>> write = new StoreClient(queen, new ApiLimits { LeaderRetryPause = TimeSpan.FromHours(1) },
            TimeProvider.System).MutateAsync(Put, stopping.Token);
        await stopping.CancelAsync();

        Assert.False((await write).TryGet(out _, out StatusError? error));
        Assert.Equal(504, error!.Code);
    }

    [Fact]
    public async Task Write_without_a_leader_is_reported_as_not_done()
    {
        var queen = new LocalQueen { Fault = QueenCode.NoLeader };
        using var stopping = new CancellationTokenSource();
        ValueTask<Outcome<ApplyResult>> write = new StoreClient(queen, new ApiLimits { LeaderRetryPause = TimeSpan.FromHours(1) },
            TimeProvider.System).MutateAsync(Put, stopping.Token);
        await stopping.CancelAsync();

        Assert.False((await write).TryGet(out _, out StatusError? error));
        Assert.Equal(503, error!.Code);
    }
}
