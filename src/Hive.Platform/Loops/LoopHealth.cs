namespace Hive.Platform.Loops;

/// <summary>Decides whether one loop hangs, is a trouble, or has recovered. Thread-safe.</summary>
internal sealed class LoopHealth(BackgroundLoop loop, TimeProvider time, Action<LoopEvent> log)
{
    private const int LongestProblem = 300;

    private readonly Lock _gate = new();
    private int _deadlines = 1;

    /// <summary>The checks that the current step has seen. Null while the loop waits.</summary>
    private int? _checks;
    private bool _hasStepFailed, _isOverdue;
    private long _stepsInRun, _stepsToRecover, _failures;
    private long? _succeededAt;

    /// <summary>The failures since the last recovery. Null if there are none.</summary>
    private Streak? _streak;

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
            if (_hasStepFailed || _stepsInRun < _stepsToRecover) return;
            _succeededAt = time.GetTimestamp();
        }
        Recover();
    }

    public void Recover()
    {
        bool wasLogged;
        lock (_gate)
        {
            wasLogged = _streak?.Logged is not null;
            (_streak, _stepsToRecover) = (null, 0);
        }
        if (wasLogged) log(new LoopEvent(loop.Name, Problem: null));
    }

    /// <summary>Single refusals are normal, so only lasting ones are logged.</summary>
    public void Refused(string problem)
    {
        lock (_gate) _hasStepFailed = true;
        Fail(problem, exception: null, isUrgent: false);
    }

    public void Threw(Exception failure) => Fail($"{failure.GetType().Name}: {failure.Message}", failure, isUrgent: true);

    /// <summary>Counts one check against the deadline. Returns true if the current step has missed it.</summary>
    public bool CheckDeadline()
    {
        TimeSpan deadline;
        lock (_gate)
        {
            if (_checks is not { } checks) return false;
            _checks = checks + 1;
            deadline = loop.Deadline * _deadlines;
            if (checks * LoopLimits.CheckEvery < deadline) return false;
            _isOverdue = true;
        }
        Fail($"a step has not ended within {deadline.TotalSeconds:0} s", exception: null, isUrgent: true);
        return true;
    }

    /// <summary>Ends a run that has failed. Returns the pause before the next one.</summary>
    public TimeSpan EndFailedRun()
    {
        lock (_gate)
        {
            _checks = null;
            _stepsToRecover = Math.Min(_stepsInRun + 1, LoopLimits.MostStepsToRecover);
            if (_isOverdue) _deadlines = Math.Min(2 * _deadlines, LoopLimits.MostDeadlines);
            // An overdue step may have ended just before its cancellation.
            if (_streak is null) return LoopLimits.FirstBackoff;
            TimeSpan pause = _streak.Backoff;
            _streak.Backoff = 2 * pause < loop.LongestBackoff ? 2 * pause : loop.LongestBackoff;
            return pause;
        }
    }

    public LoopReport Report()
    {
        lock (_gate)
        {
            string? trouble = _streak is { IsLasting: true } ? _streak.Problem : null;
            return new LoopReport(loop.Name, _failures, SecondsSince(_succeededAt), SecondsSince(_streak?.BeganAt), trouble);
        }
    }

    private long? SecondsSince(long? moment) => moment is { } then ? (long)time.GetElapsedTime(then).TotalSeconds : null;

    private void Fail(string problem, Exception? exception, bool isUrgent)
    {
        lock (_gate)
        {
            _failures++;
            _streak ??= new Streak(time.GetTimestamp());
            _streak.Problem = problem[..Math.Min(problem.Length, LongestProblem)];
            _streak.IsLasting = time.GetElapsedTime(_streak.BeganAt) >= LoopLimits.TroubleAfter;
            bool isNews = isUrgent ? problem != _streak.Logged : _streak is { IsLasting: true, Logged: null };
            if (!isNews) return;
            _streak.Logged = problem;
        }
        log(new LoopEvent(loop.Name, problem, exception));
    }

    private sealed class Streak(long beganAt)
    {
        public long BeganAt => beganAt;
        public string Problem { get; set; } = "";
        public string? Logged { get; set; }
        public bool IsLasting { get; set; }
        public TimeSpan Backoff { get; set; } = LoopLimits.FirstBackoff;
    }
}
