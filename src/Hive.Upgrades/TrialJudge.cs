namespace Hive.Upgrades;

public enum TrialVerdict
{
    /// <summary>Look again.</summary>
    Open,

    /// <summary>The machine has been steady. Begin the second pass of its checks.</summary>
    CheckAgain,

    Passed,
    Failed,
}

/// <summary>
/// Decides a trial from a series of looks. The checks run twice, because in the first seconds the kernel still has the
/// rules of the previous program. Each pass gets the whole timeout.
/// </summary>
public sealed class TrialJudge(TrialTimes times)
{
    private TimeSpan? _healthySince, _secondPassSince;

    /// <param name="now">The time since the restart.</param>
    public TrialVerdict Look(TimeSpan now, bool isHealthy)
    {
        if (!isHealthy)
        {
            _healthySince = null;
            return now - (_secondPassSince ?? TimeSpan.Zero) < times.Timeout ? TrialVerdict.Open : TrialVerdict.Failed;
        }
        if (_secondPassSince is not null) return TrialVerdict.Passed;
        _healthySince ??= now;
        if (now - _healthySince < times.Steady) return TrialVerdict.Open;
        _secondPassSince = now;
        return TrialVerdict.CheckAgain;
    }
}
