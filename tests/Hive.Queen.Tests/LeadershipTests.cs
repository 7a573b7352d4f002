using Hive.Queen.Core;
using Hive.Queen.Shell;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class LeadershipTests
{
    /// <summary>Counts what is to be continued on the thread that it stands for.</summary>
    private sealed class Thread : SynchronizationContext
    {
        public int Posted { get; private set; }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Posted++;
            base.Post(d, state);
        }
    }

    [Fact]
    public async Task Waiting_control_loop_is_told_of_its_leadership_without_a_thread_of_the_pool()
    {
        using var leadership = new Leadership();
        using var stop = new CancellationTokenSource();
        var thread = new Thread();
        SynchronizationContext? before = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(thread);
        Task<LeadershipScope> waiting = leadership.WaitAsync(stop.Token);
        SynchronizationContext.SetSynchronizationContext(before);

        leadership.Change(new ScopeChange(new Term(2), new Revision(7)));

        Assert.Equal(1, thread.Posted);
        Assert.Equal(new Term(2), (await waiting).Term);
    }

    [Fact]
    public async Task Member_that_loses_its_leadership_waits_for_the_next()
    {
        using var leadership = new Leadership();
        leadership.Change(new ScopeChange(new Term(2), new Revision(7)));
        LeadershipScope first = await leadership.WaitAsync(CancellationToken.None);
        leadership.Change(new ScopeChange(new Term(2), null));

        Task<LeadershipScope> next = leadership.WaitAsync(CancellationToken.None);

        Assert.False(next.IsCompleted);
        leadership.Change(new ScopeChange(new Term(5), new Revision(9)));
        Assert.Equal(new Term(5), (await next).Term);
        var lost = new TaskCompletionSource();
        await using (first.Lost.Register(lost.SetResult)) await lost.Task.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Cancelled_or_stopped_wait_ends()
    {
        var leadership = new Leadership();
        using var stop = new CancellationTokenSource();
        Task cancelled = leadership.WaitAsync(stop.Token), stopped = leadership.WaitAsync(CancellationToken.None);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        leadership.Dispose();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stopped);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => leadership.WaitAsync(CancellationToken.None));
    }
}
