using Hive.Objects;

namespace Hive.Backups;

/// <summary>Decides when the next backup is due. Pure.</summary>
internal static class BackupSchedule
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>A time of day delays a backup by at most this, whatever the clock says. The longest day has 25 hours.</summary>
    private static readonly TimeSpan LongestDelay = TimeSpan.FromMinutes(90);

    public static bool IsDue(BackupTime last, BackupTime now, TimeSpan interval, DailyTime at)
    {
        if (at.AfterMidnight is not { } start) return !last.IsWithin(interval, now);
        TimeSpan delay = interval / 2 < LongestDelay ? interval / 2 : LongestDelay;
        if (!last.IsWithin(interval + delay, now)) return true;

        // From here on, a day begins at the chosen time.
        DateTime then = at.ToLocal(last.Wall) - start;
        DateTime present = at.ToLocal(now.Wall) - start;
        int days = (present.Date - then.Date).Days;
        if (interval >= Day) return days >= interval.Days;
        bool isLaterSlot = present.TimeOfDay.Ticks / interval.Ticks > then.TimeOfDay.Ticks / interval.Ticks;
        return days > 0 || (days == 0 && isLaterSlot);
    }
}
