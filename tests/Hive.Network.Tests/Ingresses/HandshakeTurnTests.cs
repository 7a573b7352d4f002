using System.Collections.Concurrent;
using Hive.Network.Sockets;
using Xunit;

namespace Hive.Network.Tests.Ingresses;

public sealed class HandshakeTurnTests
{
    [Fact]
    public async Task Steps_run_in_the_pool_on_at_most_half_of_the_processors()
    {
        var turn = new HandshakeTurn();
        int half = Math.Max(1, Environment.ProcessorCount / 2);
        using var release = new ManualResetEventSlim();
        var begun = new ConcurrentQueue<bool>();
        async Task StepAsync()
        {
            await turn;
            begun.Enqueue(Thread.CurrentThread.IsThreadPoolThread);
            Assert.True(release.Wait(Poll.Limit));
        }

        Task all = Task.WhenAll(Enumerable.Range(0, half + 3).Select(_ => StepAsync()));
        await Poll.UntilAsync(() => begun.Count >= half, "the first steps run");
        // Without a limit, the other steps would be ahead of this task in the pool's queue.
        int atOnce = await Task.Factory.StartNew(
            () => begun.Count, CancellationToken.None, TaskCreationOptions.PreferFairness, TaskScheduler.Default);
        release.Set();
        await all;

        Assert.Equal(half, atOnce);
        Assert.DoesNotContain(false, begun);
    }

    [Fact]
    public async Task Work_after_a_step_does_not_inherit_the_limit()
    {
        await new HandshakeTurn();

        Assert.Same(TaskScheduler.Default, TaskScheduler.Current);
    }
}
