using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Hive.Cel;

namespace Hive.Objects;

/// <summary>A time of day in a time zone, such as <c>03:30 Europe/Berlin</c>.</summary>
/// <param name="AfterMidnight">Null if no time is set.</param>
public sealed record DailyTime(TimeSpan? AfterMidnight, ZoneOffset Zone)
{
    public const string Forms = "a time of day in UTC or with its zone, such as 03:30 or \"03:30 Europe/Berlin\"";

    public static DailyTime None { get; } = new(null, TimeZones.Utc);

    public static bool TryRead(string text, [MaybeNullWhen(false)] out DailyTime time)
    {
        time = None;
        if (text.Length == 0) return true;
        string[] words = text.Split(' ', 2);
        ZoneOffset? zone = words.Length == 1 ? TimeZones.Utc : TimeZones.Find(words[1]);
        if (zone is null) return false;
        if (!TimeSpan.TryParseExact(words[0], @"h\:mm", CultureInfo.InvariantCulture, out TimeSpan afterMidnight)) return false;
        time = new DailyTime(afterMidnight, zone);
        return true;
    }

    /// <summary>Returns what a clock in the zone shows at that moment.</summary>
    public DateTime ToLocal(DateTime utc) => utc + Zone(new DateTimeOffset(utc.Ticks, TimeSpan.Zero));
}
