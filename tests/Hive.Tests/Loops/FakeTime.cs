using Hive.Platform.Loops;
using Microsoft.Extensions.Time.Testing;

namespace Hive.Tests.Loops;

/// <summary>Moves the clock of a supervisor.</summary>
internal static class FakeTime
{
    public static Task AdvanceUntilAsync(this FakeTimeProvider clock, TimeSpan step, Func<bool> condition, string what) =>
        clock.AdvanceUntilAsync(step, condition, () => what);

    public static Task AdvanceUntilAsync(this FakeTimeProvider clock, TimeSpan step, Func<bool> condition, Func<string> describe) =>
        Poll.UntilAsync(() =>
        {
            if (condition()) return true;
            clock.Advance(step);
            return false;
        }, describe);

    /// <summary>Passes time with all checks of deadlines. One large step would be a pause of the process.</summary>
    public static void Pass(this FakeTimeProvider clock, TimeSpan time)
    {
        for (TimeSpan passed = TimeSpan.Zero; passed < time; passed += LoopLimits.CheckEvery) clock.Advance(LoopLimits.CheckEvery);
    }
}
