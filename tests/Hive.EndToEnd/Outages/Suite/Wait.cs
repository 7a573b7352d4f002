namespace Hive.EndToEnd.Outages.Suite;

internal static class Wait
{
    /// <summary>Longer than the waits of Hive itself, such as the back-off of a container after some restarts.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Waits until <paramref name="findProblem"/> returns null.</summary>
    /// <exception cref="TimeoutException">The problem has stayed. The message names it.</exception>
    public static async Task UntilAsync(Func<Task<string?>> findProblem, CancellationToken cancellation, TimeSpan? patience = null)
    {
        TimeSpan start = Period.Now;
        while (await findProblem() is { } problem)
        {
            TimeSpan waited = Period.Now - start;
            if (waited > (patience ?? Patience)) throw new TimeoutException($"after {waited.TotalSeconds:0} s, {problem}");
            await Task.Delay(Pause, cancellation);
        }
    }
}
