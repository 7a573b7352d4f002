namespace Hive.Platform.Loops;

/// <summary>Decides whether one loop hangs, is a trouble, or has recovered. Thread-safe.</summary>
internal sealed class LoopHealth(BackgroundLoop loop, TimeProvider time, Action<LoopEvent> log)
{
    private readonly Lock _gate = new();

    /// <summary>Multiplies the loop's deadline. Each hang doubles it.</summary>
    private int _deadlineFactor = 1;

    /// <summary>The checks that the current step has seen. Null while the loop waits.</summary>
    private int? _checks;
    private bool _hasStepFailed, _isOverdue;
    private long _stepsInRun;

    /// <summary>The steps that a restarted loop must complete to get past the one that failed.</summary>
    private long _stepsToRecover;
    private long _failures;
    private long? _succeededAt;

    /// <summary>The failures since the last recovery. Null if there are none.</summary>
    private FailureStreak? _streak;

    public void BeginRun()
    {
        lock (_gate) _stepsInRun = 0;
        BeginStep();
    }

    public void BeginStep()
    {
        lock (_gate) (_checks, _hasStepFailed, _isOverdue) = (0, false, false);
    }

    public void EndStep()
    {
        lock (_gate)
        {
            _checks = null;
            _stepsInRun++;
            // Many loops begin with a wait. To get there again is no proof that their work succeeds.
            bool isPastFailure = _stepsInRun >= _stepsToRecover;
            if (_hasStepFailed || !isPastFailure) return;
            _succeededAt = time.GetTimestamp();
        }
        Recover();
    }

    public void Recover()
    {
        bool wasLogged;
        lock (_gate)
        {
            wasLogged = _streak is { WasLogged: true };
            (_streak, _stepsToRecover) = (null, 0);
        }
        if (wasLogged) log(new LoopEvent(loop.Name, Problem: null));
    }

    /// <summary>Single refusals are normal, so only lasting ones are logged.</summary>
    public void Refused(string problem)
    {
        lock (_gate) _hasStepFailed = true;
        Fail(problem, exception: null, logsAtOnce: false);
    }

    public void Threw(Exception failure) => Fail($"{failure.GetType().Name}: {failure.Message}", failure, logsAtOnce: true);

    /// <summary>Counts one check against the deadline. Returns true if the current step has missed it.</summary>
    public bool CheckDeadline()
    {
        TimeSpan deadline;
        lock (_gate)
        {
            if (_checks is not { } checks) return false;
            _checks = checks + 1;
            deadline = loop.Deadline * _deadlineFactor;
            if (checks * LoopLimits.CheckEvery < deadline) return false;
            _isOverdue = true;
        }
        Fail($"a step has not ended within {deadline.TotalSeconds:0} s", exception: null, logsAtOnce: true);
        return true;
    }

    /// <summary>Ends a run that has failed. Returns the pause before the next one.</summary>
    public TimeSpan EndFailedRun()
    {
        lock (_gate)
        {
            _checks = null;
            _stepsToRecover = Math.Min(_stepsInRun + 1, LoopLimits.MostStepsToRecover);
            if (_isOverdue) _deadlineFactor = Math.Min(2 * _deadlineFactor, LoopLimits.MostDeadlines);
            // An overdue step may have ended just before its cancellation.
            return _streak?.NextBackoff(loop.LongestBackoff) ?? LoopLimits.FirstBackoff;
        }
    }

    public LoopReport Report()
    {
        lock (_gate)
        {
            return new LoopReport(loop.Name, _failures, SecondsSince(_succeededAt), SecondsSince(_streak?.BeganAt), _streak?.Trouble);
        }
    }

    private long? SecondsSince(long? moment) => moment is { } then ? (long)time.GetElapsedTime(then).TotalSeconds : null;

    private void Fail(string problem, Exception? exception, bool logsAtOnce)
    {
        lock (_gate)
        {
            _failures++;
            _streak ??= new FailureStreak(time.GetTimestamp());
            _streak.Add(problem, time.GetElapsedTime(_streak.BeganAt));
            if (!_streak.IsNews(problem, logsAtOnce)) return;
            _streak.MarkLogged(problem);
        }
        log(new LoopEvent(loop.Name, problem, exception));
    }
}
