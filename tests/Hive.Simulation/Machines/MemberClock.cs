using Hive.Raft;
using Hive.Simulation.World;

namespace Hive.Simulation.Machines;

/// <summary>
/// The clocks of one machine. The monotonic clock runs slightly too fast or too slow; the wall
/// clock can be wrong by any amount, and can jump.
/// </summary>
internal sealed class MemberClock(Timeline timeline, int ratePerMille)
{
    /// <summary>
    /// Rates of monotonic clocks, in thousandths. Leader leases allow an error of one ninth.
    /// </summary>
    public const int Slowest = 889, Right = 1000, Fastest = 1111;

    private TimeSpan _setAt;
    private TimeSpan _shownThen;
    private int _ratePerMille = ratePerMille;

    /// <summary>The error of the wall clock.</summary>
    public TimeSpan WallOffset { get; set; }

    public TimeSpan Monotonic => _shownThen + (timeline.Now - _setAt) * _ratePerMille / 1000;

    public ClockReading Read() => new(Monotonic, new WallTime(Timeline.Start.Ticks + (timeline.Now + WallOffset).Ticks));

    /// <summary>The machine reboots, so its monotonic clock starts again at zero.</summary>
    public void Restart() => (_setAt, _shownThen) = (timeline.Now, TimeSpan.Zero);

    /// <summary>Changes the rate of the clock from now on.</summary>
    public void SetRate(int perMille) => (_setAt, _shownThen, _ratePerMille) = (timeline.Now, Monotonic, perMille);

    /// <summary>Converts a duration by this clock to the real duration.</summary>
    public TimeSpan ToReal(TimeSpan local) => local * 1000 / _ratePerMille;
}
