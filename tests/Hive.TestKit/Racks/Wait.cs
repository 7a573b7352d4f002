namespace Hive.TestKit.Racks;

public static class Wait
{
    /// <summary>Longer than the waits of Hive itself, such as the back-off of a container after some restarts.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    /// <summary>Some checks send orders, for which the pods start processes.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Waits until <paramref name="findProblem"/> returns null.</summary>
    /// <exception cref="TimeoutException">The problem has stayed. The message names it.</exception>
    public static async Task UntilAsync(Func<Task<string?>> findProblem, CancellationToken cancellation, TimeSpan? patience = null)
    {
        string? problem = null;
        await Poll.UntilAsync(async () =>
        {
            if (problem is not null) await Task.Delay(Pause, cancellation);
            problem = await findProblem();
            return problem is null;
        }, () => problem!, patience ?? Patience);
    }
}
