using System.Globalization;
using System.Text.RegularExpressions;

namespace Hive.Terminal;

/// <summary>Reads and writes times as people do, in the zone of their machine. Pure.</summary>
internal sealed partial class LocalTimes(DateTimeOffset now, TimeZoneInfo zone)
{
    private static readonly string[] Clocks = ["H:mm", "H:mm:ss", "htt", "h tt", "h:mmtt", "h:mm tt"];

    private DateTime Today => TimeZoneInfo.ConvertTime(now, zone).Date;

    /// <summary>
    /// Reads <c>03:00</c>, <c>10pm</c>, <c>yesterday 22:00</c>, <c>monday</c>, <c>2026-12-01 09:30</c> or
    /// <c>2 hours ago</c>. A time without a date is the last one that has passed. Null for other texts.
    /// </summary>
    public DateTimeOffset? Read(string text)
    {
        text = text.Trim().ToLowerInvariant();
        if (text == "now") return now;
        if (Ago().Match(text) is { Success: true } ago) return Before(ago);
        if (ClockOf(text) is { } alone) return Last(Today + alone, days: 1);
        if (DayAndClock().Match(text) is not { Success: true } parts) return null;
        string day = parts.Groups["day"].Value;
        if ((parts.Groups["clock"].Success ? ClockOf(parts.Groups["clock"].Value) : TimeSpan.Zero) is not { } clock) return null;
        if (day is "today" or "yesterday") return InZone(Today.AddDays(day == "today" ? 0 : -1) + clock);
        if (DateTime.TryParseExact(day, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTime date))
        {
            return date.Year is > 1970 and < 9999 ? InZone(date + clock) : null;
        }
        if (!Enum.TryParse(day, ignoreCase: true, out DayOfWeek weekday)) return null;
        return Last(Today.AddDays(-((Today.DayOfWeek - weekday + 7) % 7)) + clock, days: 7);
    }

    /// <summary>The shortest form that <see cref="Read"/> understands as this time.</summary>
    public string Show(DateTimeOffset time, bool seconds)
    {
        DateTime local = TimeZoneInfo.ConvertTime(time, zone).DateTime;
        string day = local.Date == Today ? "" : local.Date == Today.AddDays(-1) ? "'yesterday' " : "yyyy-MM-dd ";
        return local.ToString(day + (seconds ? "HH:mm:ss" : "HH:mm"), CultureInfo.InvariantCulture);
    }

    private static TimeSpan? ClockOf(string text) =>
        DateTime.TryParseExact(text.ToUpperInvariant(), Clocks, CultureInfo.InvariantCulture, DateTimeStyles.None, out DateTime clock)
            ? clock.TimeOfDay
            : null;

    private DateTimeOffset Before(Match ago)
    {
        int seconds = ago.Groups["unit"].Value[0] switch { 's' => 1, 'm' => 60, 'h' => 3600, 'd' => 86_400, _ => 604_800 };
        var span = TimeSpan.FromSeconds(long.Parse(ago.Groups["count"].ValueSpan, CultureInfo.InvariantCulture) * seconds);
        return span < now - DateTimeOffset.UnixEpoch ? now - span : DateTimeOffset.UnixEpoch;
    }

    private DateTimeOffset Last(DateTime local, int days) => InZone(local) <= now ? InZone(local) : InZone(local.AddDays(-days));

    private DateTimeOffset InZone(DateTime local) => new(DateTime.SpecifyKind(local, DateTimeKind.Unspecified),
        zone.GetUtcOffset(DateTime.SpecifyKind(local, DateTimeKind.Unspecified)));

    [GeneratedRegex("^(?<count>[0-9]{1,6}) ?(?<unit>(sec|second|min|minute|hour|day|week)s?|[smhdw])( ago)?$")]
    private static partial Regex Ago();

    [GeneratedRegex("^(?<day>[a-z]+|[0-9]{4}-[0-9]{2}-[0-9]{2})(( +(at +)?|(?<=[0-9])t)(?<clock>.+))?$")]
    private static partial Regex DayAndClock();
}
