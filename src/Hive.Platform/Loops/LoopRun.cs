namespace Hive.Platform.Loops;

/// <summary>
/// One run of a loop, from its start to its failure or stop. The time between two waits is a step,
/// and has a deadline. Each wait throws after a cancellation. Only one task may wait at a time.
/// </summary>
public sealed class LoopRun
{
    private readonly SupervisedLoop? _loop;
    private readonly CancellationTokenSource _source;
    private readonly TimeProvider _time;

    internal LoopRun(SupervisedLoop? loop, CancellationTokenSource source, TimeProvider time) =>
        (_loop, _source, _time, Cancellation) = (loop, source, time, source.Token);

    /// <summary>Is cancelled at the stop, when a step misses its deadline, and after the run has ended.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>For tests and simulations, which observe the loop themselves.</summary>
    public static LoopRun Unsupervised(TimeProvider time, CancellationToken cancellation) =>
        new(null, CancellationTokenSource.CreateLinkedTokenSource(cancellation), time);

    /// <summary>Marks the current step as failed. The loop goes on, and must try again by itself.</summary>
    public void Fail(string problem) => _loop?.Health.Refused(problem);

    /// <summary>Cancels this run. A loop calls it before it awaits its own tasks in a <c>finally</c> block.</summary>
    public Task CancelAsync() => _source.CancelAsync();

    public Task PauseAsync(TimeSpan pause) => IdleAsync(Task.Delay(pause, _time, Cancellation));

    /// <summary>Waits for the next <see cref="Beat"/> of this period.</summary>
    public Task NextBeatAsync(TimeSpan period) => PauseAsync(Beat.UntilNext(period, _time));

    /// <summary>Ends the step, and waits without a deadline.</summary>
    /// <param name="wait">Must end when <see cref="Cancellation"/> is cancelled.</param>
    public async Task IdleAsync(Task wait)
    {
        await EndStepAsync();
        await ResumeAfterAsync(wait);
    }

    /// <inheritdoc cref="IdleAsync(Task)"/>
    public async Task<T> IdleAsync<T>(Task<T> wait)
    {
        await IdleAsync((Task)wait);
        return await wait;
    }

    /// <inheritdoc cref="IdleAsync(Task)"/>
    public Task IdleAsync(ValueTask wait) => IdleAsync(AsTask(wait));

    /// <inheritdoc cref="IdleAsync(Task)"/>
    public Task<T> IdleAsync<T>(ValueTask<T> wait) => IdleAsync(AsTask(wait));

    /// <summary>Waits for each item without a deadline. The caller's work on one item is a step.</summary>
    public async IAsyncEnumerable<T> EachAsync<T>(IAsyncEnumerable<T> source)
    {
        await using IAsyncEnumerator<T> items = source.GetAsyncEnumerator(Cancellation);
        while (true)
        {
            await EndStepAsync();
            Task<bool> next = AsTask(items.MoveNextAsync());
            await ResumeAfterAsync(next);
            if (!await next) yield break;
            yield return items.Current;
        }
    }

    /// <summary>Runs a part of the loop until the part returns or its duty ends. The end of the duty clears its failures.</summary>
    public async Task UntilAsync(Func<LoopRun, Task> part, CancellationToken dutyEnded)
    {
        using var source = CancellationTokenSource.CreateLinkedTokenSource(Cancellation, dutyEnded);
        try
        {
            await part(new LoopRun(_loop, source, _time));
        }
        catch (OperationCanceledException) when (dutyEnded.IsCancellationRequested && !Cancellation.IsCancellationRequested)
        {
            ClearFailures();
        }
        finally
        {
            await source.CancelAsync();
        }
    }

    /// <summary>Call this if the work that has failed is no longer the duty of this process.</summary>
    public void ClearFailures() => _loop?.Health.Recover();

    internal Task EndStepAsync() => _loop?.EndStepAsync(Cancellation) ?? Task.CompletedTask;

    /// <summary>Unlike <see cref="ValueTask.AsTask"/>, this stays on the caller's scheduler, as a simulation needs.</summary>
    private static async Task AsTask(ValueTask wait) => await wait;

    private static async Task<T> AsTask<T>(ValueTask<T> wait) => await wait;

    private async Task ResumeAfterAsync(Task wait)
    {
        try
        {
            await wait;
        }
        finally
        {
            _loop?.Health.BeginStep();
        }
        Cancellation.ThrowIfCancellationRequested();
    }
}
