using System.Diagnostics;

namespace Hive.EndToEnd.World;

/// <summary>
/// The exception to the rule that a wait starts no program. Use it only if the program's own changing
/// verdict is under test. It rests between attempts, so it takes at most a sixth of a processor.
/// </summary>
public static class Rerun
{
    private const int RestFactor = 5;

    private static readonly TimeSpan ShortestRest = TimeSpan.FromSeconds(1), Limit = TimeSpan.FromMinutes(4);

    /// <param name="findProblem">Runs the program. Returns null if its verdict is the awaited one.</param>
    /// <exception cref="TimeoutException">The problem has stayed. The message names it.</exception>
    public static async Task ProgramUntilAsync(Func<Task<string?>> findProblem, CancellationToken cancellation = default)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            long attempt = Stopwatch.GetTimestamp();
            if (await findProblem() is not { } problem) return;
            if (Stopwatch.GetElapsedTime(start, attempt) > Limit) throw new TimeoutException($"still after {Limit}: {problem}");
            TimeSpan rest = Stopwatch.GetElapsedTime(attempt) * RestFactor;
            await Task.Delay(rest > ShortestRest ? rest : ShortestRest, cancellation);
        }
    }
}
