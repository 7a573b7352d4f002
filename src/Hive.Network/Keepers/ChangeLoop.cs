using System.Threading.Channels;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>Applies changes to one part of the network. Each part has its own loop, so that a slow part delays no other.</summary>
/// <param name="apply">Returns false if it must be tried again.</param>
internal sealed class ChangeLoop(Func<LoopRun, Task<bool>> apply, TimeProvider clock)
{
    /// <summary>Changes within this time are applied together, because a rollout causes many.</summary>
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(1);

    public void Wake() => _changed.Writer.TryWrite(true);

    /// <summary>Begins with a step, because the previous run may have failed in the middle of one.</summary>
    public async Task RunAsync(LoopRun run)
    {
        await using ITimer retry = clock.CreateTimer(_ => Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        do
        {
            await Task.Delay(Gather, clock, run.Cancellation);
            _changed.Reader.TryRead(out _);
            bool isDone = await apply(run);
            retry.Change(isDone ? Timeout.InfiniteTimeSpan : RetryAfter, Timeout.InfiniteTimeSpan);
        }
        while (await run.IdleAsync(_changed.Reader.WaitToReadAsync(run.Cancellation)));
    }
}
