using Hive.Etcd.Rpc;
using Microsoft.Extensions.Time.Testing;

namespace Hive.Etcd.Tests;

/// <summary>
/// Only a few large responses are processed at one time, and they leave processor time to other
/// calls.
/// </summary>
public sealed class LargeResponseSchedulerTests
{
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(1), Presence = TimeSpan.FromMilliseconds(20);
    private static readonly EtcdLimits Limits = new()
    {
        LargeAnswersAtOnce = 2,
        LargeAnswerWork = Work,
        LargeAnswerRest = 3,
        LargeAnswerLongestRest = Work * 7,
        OthersPresence = Presence,
    };

    private readonly FakeTimeProvider _time = new();
    private readonly LargeResponseScheduler _scheduler;
    private LogIndex _applied = new(1);

    public LargeResponseSchedulerTests()
    {
        _scheduler = new LargeResponseScheduler(Limits, _time, () => _applied);
    }

    [Fact]
    public async Task Slots_are_limited_and_given_in_order()
    {
        await AloneAsync();
        LargeResponseScheduler.Turn first = await TakeAsync(), second = await TakeAsync();
        Task<LargeResponseScheduler.Turn> third = TakeAsync(), fourth = TakeAsync();
        Assert.False(third.IsCompleted || fourth.IsCompleted);
        await second.DisposeAsync();
        await (await third.WaitAsync(Poll.Limit)).DisposeAsync();
        await (await fourth.WaitAsync(Poll.Limit)).DisposeAsync();
        await first.DisposeAsync();
    }

    [Fact]
    public async Task Cancelled_waiter_uses_no_slot()
    {
        await AloneAsync();
        LargeResponseScheduler.Turn first = await TakeAsync(), second = await TakeAsync();
        using var gone = new CancellationTokenSource();
        var waiting = _scheduler.TakeAsync(gone.Token).AsTask();
        await gone.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        await first.DisposeAsync();
        await second.DisposeAsync();
        first = await TakeAsync().WaitAsync(Poll.Limit);
        second = await TakeAsync().WaitAsync(Poll.Limit);
        await first.DisposeAsync();
        await second.DisposeAsync();
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Pause_is_longer_than_the_work_if_there_are_other_calls(bool byCall)
    {
        await AloneAsync();
        var turn = await TakeAsync();
        if (byCall) _scheduler.CallBegins();
        else _applied = _applied.Next;
        _time.Advance(Work);
        var ending = turn.DisposeAsync().AsTask();
        Assert.False(ending.IsCompleted);
        _time.Advance(Work * 3 - TimeSpan.FromTicks(1));
        Assert.False(ending.IsCompleted);
        _time.Advance(TimeSpan.FromTicks(1));
        await ending.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Pause_after_a_blocked_slot_is_limited()
    {
        await AloneAsync();
        var turn = await TakeAsync();
        _scheduler.CallBegins();
        _time.Advance(Work * 1000);
        var ending = turn.DisposeAsync().AsTask();
        Assert.False(ending.IsCompleted);
        _time.Advance(Work * 7);
        await ending.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Short_work_is_summed_up_before_a_pause()
    {
        await AloneAsync();
        _scheduler.CallBegins();
        var turn = await TakeAsync();
        _time.Advance(Work / 2);
        Assert.True(turn.DisposeAsync().IsCompletedSuccessfully);
        turn = await TakeAsync();
        _time.Advance(Work / 2);
        var ending = turn.DisposeAsync().AsTask();
        Assert.False(ending.IsCompleted);
        _time.Advance(Work * 3);
        await ending.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task No_pause_without_other_calls()
    {
        _scheduler.CallBegins();
        await AloneAsync();
        for (var i = 0; i < 10; i++)
        {
            var turn = await TakeAsync();
            _time.Advance(Work * 5);
            Assert.True(turn.DisposeAsync().IsCompletedSuccessfully);
        }
    }

    [Fact]
    public async Task Each_piece_uses_its_own_slot()
    {
        await AloneAsync();
        LargeResponseScheduler.Turn first = await TakeAsync(), second = await TakeAsync();
        using var parts = Enumerable.Range(7, 1).GetEnumerator();
        var next = _scheduler.MoveNextAsync(parts, CancellationToken.None).AsTask();
        Assert.False(next.IsCompleted);
        await first.DisposeAsync();
        Assert.True(await next.WaitAsync(Poll.Limit));
        Assert.Equal(7, parts.Current);
        Assert.False(await _scheduler.MoveNextAsync(parts, CancellationToken.None));
        await second.DisposeAsync();
    }

    private Task<LargeResponseScheduler.Turn> TakeAsync() => _scheduler.TakeAsync(CancellationToken.None).AsTask();

    /// <summary>
    /// At the start, other calls count as recent. So this uses a slot once and then lets time pass.
    /// </summary>
    private async Task AloneAsync()
    {
        var turn = await TakeAsync();
        _time.Advance(Work);
        var ending = turn.DisposeAsync().AsTask();
        _time.Advance(Presence);
        await ending.WaitAsync(Poll.Limit);
    }
}
