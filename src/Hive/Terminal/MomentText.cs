using Hive.Configuration;
using Hive.Objects;

namespace Hive.Terminal;

/// <summary>Parses points in time from the command line, and prints them.</summary>
internal static class MomentText
{
    public const string Forms =
        "a revision (417), how long ago (10m, 2d), a local time (03:00, \"yesterday 22:00\"), or 2026-11-25T20:00:00Z";

    /// <summary>A time that was printed by a machine whose clock is this much ahead is not yet the future.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromMinutes(1);

    /// <exception cref="UsageException">The text is not a point in time, or lies in the future.</exception>
    public static Moment Parse(string text)
    {
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        if (!Moment.TryParse(text, now, out Moment moment))
        {
            moment = new Moment(null, new LocalTimes(now, TimeZoneInfo.Local).Read(text)
                ?? throw new UsageException($"\"{text}\" is not a point in time; use {Forms}"));
        }
        return moment.Time > now + Skew ? throw new UsageException($"\"{text}\" is in the future; it is {Show(now)} now") : moment;
    }

    /// <summary>In local time, with the day unless it is today.</summary>
    public static string Show(DateTimeOffset time, bool seconds = false) =>
        new LocalTimes(TimeProvider.System.GetUtcNow(), TimeZoneInfo.Local).Show(time, seconds);
}
