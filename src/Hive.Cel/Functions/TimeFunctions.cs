using System.Globalization;

namespace Hive.Cel.Functions;

/// <summary>
/// Functions on times and durations. A time zone is an offset (<c>+02:00</c>), or a name from the
/// machine's time zone database.
/// </summary>
internal static class TimeFunctions
{
    public static IEnumerable<Overload> All =>
    [
        .. Part("getFullYear", time => time.Year),
        .. Part("getMonth", time => time.Month - 1),
        .. Part("getDate", time => time.Day),
        .. Part("getDayOfMonth", time => time.Day - 1),
        .. Part("getDayOfWeek", time => (int)time.DayOfWeek),
        .. Part("getDayOfYear", time => time.DayOfYear - 1),
        .. Part("getHours", time => time.Hour),
        .. Part("getMinutes", time => time.Minute),
        .. Part("getSeconds", time => time.Second),
        .. Part("getMilliseconds", time => time.Millisecond),
        Whole("getHours", 3600 * CelTimestamp.PerSecond),
        Whole("getMinutes", 60 * CelTimestamp.PerSecond),
        Whole("getSeconds", CelTimestamp.PerSecond),
        Whole("getMilliseconds", CelTimestamp.PerSecond / 1000),
    ];

    private static Overload Whole(string name, long unit) =>
        Overload.Of($"duration.{name}(): int", a => ((CelDuration)a[0]!).Nanoseconds / unit);

    private static IEnumerable<Overload> Part(string name, Func<DateTime, int> part) =>
    [
        Overload.Of($"timestamp.{name}(): int", a => (long)part(((CelTimestamp)a[0]!).At(TimeSpan.Zero))),
        Overload.Of($"timestamp.{name}(string): int", a => OffsetOf((string)a[1]!, (CelTimestamp)a[0]!) is { } offset
            ? (long)part(((CelTimestamp)a[0]!).At(offset))
            : new CelError($"unknown time zone {a[1]}")),
    ];

    private static TimeSpan? OffsetOf(string zone, CelTimestamp time)
    {
        if (zone is "UTC" or "Z" or "") return TimeSpan.Zero;
        if (zone.Split(':') is [var hours, var minutes])
        {
            if (Number(hours) is not { } whole || Number(minutes) is not { } part) return null;
            return TimeSpan.FromMinutes((whole * 60) + (zone[0] == '-' ? -part : part));
        }
        bool isName = zone.Length <= 64 && zone.All(unit => char.IsAsciiLetterOrDigit(unit) || unit is '/' or '_' or '-' or '+');
        return isName ? TimeZones.Find(zone)?.Invoke(new DateTimeOffset(time.At(TimeSpan.Zero), TimeSpan.Zero)) : null;
    }

    private static int? Number(string text) =>
        short.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out short number) ? number : null;
}
