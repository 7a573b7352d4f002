using System.Diagnostics;

namespace Hive.Queen.Shell;

/// <summary>
/// Publishes and logs the core's verdict on the member's progress. It also notices a blocked loop,
/// which gives no verdict. For that it counts its own looks, so a pause of the process is no stall.
/// </summary>
internal sealed class Watchdog(QueenOptions options)
{
    private const int LooksPerStall = 3;

    private LoopView? _seen;
    private long _lookedAt;
    private int _unchanged;

    public StallAlarm Alarm { get; } = new();

    /// <summary>The longest time between two calls of <see cref="Look"/>.</summary>
    public TimeSpan Period { get; } = options.Limits.Tick * options.Limits.StallTicks / LooksPerStall;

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
    /// <param name="view">Each iteration of the loop makes a new one.</param>
    public void Look(LoopView view)
    {
        // A timed wait may end slightly early.
        if (Stopwatch.GetElapsedTime(_lookedAt) < Period * 0.9) return;
        _unchanged = ReferenceEquals(view, _seen) ? _unchanged + 1 : 0;
        (_seen, _lookedAt) = (view, Stopwatch.GetTimestamp());
        if (_unchanged >= LooksPerStall) Report(new QueenStall(StallCause.Loop, IsOutdated: view.Membership.Members.Length > 1));
    }
}
