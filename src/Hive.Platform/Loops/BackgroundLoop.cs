namespace Hive.Platform.Loops;

/// <summary>Describes background work for the <see cref="LoopSupervisor"/>.</summary>
/// <param name="Name">Appears in the log, in metrics and in <c>hive why</c>.</param>
/// <param name="RunAsync">Alternates between steps and the waits of <see cref="LoopRun"/>. It is called
/// again after a failure. It returns only if its work is finished for good.</param>
public sealed record BackgroundLoop(string Name, Func<LoopRun, Task> RunAsync)
{
    /// <summary>A step that takes longer counts as hung.</summary>
    public TimeSpan Deadline { get; init; } = LoopLimits.Deadline;

    /// <summary>The longest pause between a failure and the restart.</summary>
    public TimeSpan LongestBackoff { get; init; } = LoopLimits.LongestBackoff;

    /// <summary>
    /// True for a loop that cannot be started twice. Its exception ends the process. If it hangs, it
    /// is only reported, because a new process would hang on the same disk.
    /// </summary>
    public bool EndsProcess { get; init; }

    /// <summary>A loop that waits for the next <see cref="Beat"/> before each step.</summary>
    public static BackgroundLoop Every(string name, TimeSpan period, Func<LoopRun, Task> step) => new(name, async run =>
    {
        while (true)
        {
            await run.NextBeatAsync(period);
            await step(run);
        }
    });
}
