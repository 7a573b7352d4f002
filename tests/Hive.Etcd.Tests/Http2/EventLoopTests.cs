using Hive.Etcd.Http2;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Etcd.Tests.Http2;

public class EventLoopTests
{
    [Fact]
    public async Task Posted_work_runs_on_the_loops_thread()
    {
        using var loop = new EventLoop(1, new DirectQueen(), new EtcdLimits(), NullLogger.Instance, TimeProvider.System);
        var work = new Work(loop);
        loop.Post(work);
        Assert.True(await work.RanOnLoop.WaitAsync(Poll.Limit));
    }

    [Fact]
    public async Task Work_for_a_stopped_loop_runs_on_the_thread_pool()
    {
        var loop = new EventLoop(1, new DirectQueen(), new EtcdLimits(), NullLogger.Instance, TimeProvider.System);
        loop.Dispose();
        var work = new Work(loop);
        loop.Post(work);
        Assert.False(await work.RanOnLoop.WaitAsync(Poll.Limit));
    }

    private sealed class Work(EventLoop loop) : IThreadPoolWorkItem
    {
        private readonly TaskCompletionSource<bool> _ran = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<bool> RanOnLoop => _ran.Task;

        public void Execute() => _ran.SetResult(loop.IsCurrent);
    }
}
