namespace Hive.Platform.Loops;

/// <summary>The failures of one loop since its last recovery.</summary>
/// <param name="beganAt">The timestamp of the first failure.</param>
internal sealed class FailureStreak(long beganAt)
{
    private const int LongestProblem = 300;

    private TimeSpan _backoff = LoopLimits.FirstBackoff;
    private string? _logged;

    public long BeganAt => beganAt;

    /// <summary>The last problem. Null until the failures have lasted long enough to be a trouble.</summary>
    public string? Trouble { get; private set; }

    public bool WasLogged => _logged is not null;

    public void Add(string problem, TimeSpan sinceFirst)
    {
        if (sinceFirst < LoopLimits.TroubleAfter) return;
        Trouble = problem[..Math.Min(problem.Length, LongestProblem)];
    }

    /// <summary>True if the problem needs a line in the log.</summary>
    public bool IsNews(string problem, bool logsAtOnce)
    {
        if (logsAtOnce) return problem != _logged;
        return Trouble is not null && !WasLogged;
    }

    public void MarkLogged(string problem) => _logged = problem;

    /// <summary>Returns the pause before the next restart, and doubles the one after it.</summary>
    public TimeSpan NextBackoff(TimeSpan longest)
    {
        TimeSpan pause = _backoff;
        _backoff = 2 * pause < longest ? 2 * pause : longest;
        return pause;
    }
}
