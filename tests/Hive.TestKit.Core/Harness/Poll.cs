using System.Diagnostics;

namespace Hive.Testing;

/// <summary>
/// The one way in which tests wait: ask a condition until it holds, and fail at a deadline. A
/// condition cannot start a program, because that would take the processor from the other tests.
/// </summary>
public static class Poll
{
    /// <summary>Long enough for a busy machine. A test that passes never waits this long.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(2), LongestPause = TimeSpan.FromMilliseconds(100);

    private static readonly AsyncLocal<bool> Asking = new();

    /// <summary>Whether the caller is the condition of a wait.</summary>
    public static bool IsAsking => Asking.Value;

    public static Task UntilAsync(Func<bool> condition, string what, TimeSpan? limit = null) =>
        UntilAsync(() => Task.FromResult(condition()), () => what, limit);

    public static Task UntilAsync(Func<bool> condition, Func<string> describe, TimeSpan? limit = null) =>
        UntilAsync(() => Task.FromResult(condition()), describe, limit);

    public static Task UntilAsync(Func<Task<bool>> condition, string what, TimeSpan? limit = null) =>
        UntilAsync(condition, () => what, limit);

    /// <param name="describe">Says what was awaited. It is called after the deadline, so it can quote a log.</param>
    /// <exception cref="TimeoutException">The condition was still false when it was asked after the deadline.</exception>
    public static async Task UntilAsync(Func<Task<bool>> condition, Func<string> describe, TimeSpan? limit = null)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            TimeSpan waited = Stopwatch.GetElapsedTime(start);
            if (await AskAsync(condition)) return;
            if (waited > (limit ?? Limit)) throw new TimeoutException($"not within {limit ?? Limit}: {describe()}");
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(waited.Ticks / 5, ShortestPause.Ticks, LongestPause.Ticks)));
        }
    }

    private static async Task<bool> AskAsync(Func<Task<bool>> condition)
    {
        Asking.Value = true;
        return await condition();
    }
}
