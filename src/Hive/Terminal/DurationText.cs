using System.CommandLine;
using System.Globalization;
using Hive.Configuration;
using Hive.Objects;

namespace Hive.Terminal;

/// <summary>Reads the durations of all options, such as <c>500ms</c>, <c>1.5h</c>, <c>1h30m</c> or <c>3d</c>.</summary>
internal static class DurationText
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Longest = TimeSpan.FromDays(1_000_000);

    /// <summary>Reads the time that a command waits. A number without a unit means seconds.</summary>
    public static TimeSpan ReadTimeout(ParseResult parsed, Option<string> option) =>
        Read(parsed.GetValue(option) ?? "", option.Name, Second);

    /// <summary>
    /// Reads a duration, or a whole number of seconds that may be negative. A duration is rounded up,
    /// because a grace period of zero would kill at once.
    /// </summary>
    public static int ReadWholeSeconds(string text, string option) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int seconds)
            ? seconds
            : (int)Math.Min(Math.Ceiling(Read(text, option).TotalSeconds), int.MaxValue);

    /// <param name="unit">The unit of a bare number. Null refuses one, because a forgotten unit could delete too much.</param>
    /// <exception cref="UsageException">The text is no duration, or a negative one.</exception>
    public static TimeSpan Read(string text, string option, TimeSpan? unit = null)
    {
        if (Moment.TrySpan(text, out TimeSpan span)) return span;
        if (Duration.TryParse(text, out Duration exact) && exact.Nanoseconds >= 0)
        {
            return TimeSpan.FromTicks(exact.Nanoseconds / TimeSpan.NanosecondsPerTick);
        }
        bool isNumber = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) && number >= 0;
        if (isNumber && unit is { } one) return one * Math.Min(number, Longest / one);
        throw new UsageException($"\"{text}\" is not a time span. {option} needs a duration, such as 90s, 10m or 3d");
    }
}
