using Hive.Objects;
using Hive.Primitives;

namespace Hive.Network.Ingresses;

/// <summary>Bounds all matches of one request together. The matcher does not tell its steps, so a tick counts as one.</summary>
public sealed class PatternBudget(TimeProvider time)
{
    /// <summary>One match counts as at most this, so that a pause of the process alone fails no request.</summary>
    private static readonly long MostForOne = PathPattern.MatchTimeout.Ticks / 2;

    private WorkBudget? _budget;

    /// <exception cref="BudgetSpentException">The patterns that did not match have taken too long.</exception>
    internal bool Matches(IngressRoute route, string path)
    {
        if (route.Pattern is null) return route.Matches(path);
        long begun = time.GetTimestamp();
        if (route.Matches(path)) return true;
        _budget ??= new WorkBudget(PathPattern.MatchTimeout.Ticks);
        _budget.Spend(Math.Min(time.GetElapsedTime(begun).Ticks, MostForOne));
        return false;
    }
}
