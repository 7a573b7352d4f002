using System.Diagnostics;
using Hive.Queen.Core;

namespace Hive.Queen.Shell;

/// <summary>Publishes and logs the verdicts of <see cref="ProgressJudge"/> and <see cref="LoopJudge"/>.</summary>
internal sealed class Watchdog(QueenOptions options)
{
    private readonly LoopJudge _loop = new(options.Limits);
    private readonly long _started = Stopwatch.GetTimestamp();

    public StallAlarm Alarm { get; } = new();

    /// <summary>The longest time between two calls of <see cref="Look"/>.</summary>
    public TimeSpan Period => _loop.Period;

    public void Report(QueenStall stall)
    {
        if (!Alarm.Report(stall)) return;
        if (stall.Cause == StallCause.None)
        {
            options.Log(QueenLogLevel.Information, $"member {options.Self} advances again");
            return;
        }
        string effect = stall.IsOutdated ? ". It sends its clients to the other queens" : "";
        options.Log(QueenLogLevel.Warning, $"member {options.Self} {stall.Text}{effect}");
    }

    /// <summary>Called by one thread that touches no disk.</summary>
    public void Look(LoopView view)
    {
        QueenStall? blocked = _loop.Look(view.Turns, view.Membership.Members.Length, Stopwatch.GetElapsedTime(_started));
        if (blocked is { } stall) Report(stall);
    }
}
