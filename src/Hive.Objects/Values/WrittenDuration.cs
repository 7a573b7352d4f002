using System.Globalization;

namespace Hive.Objects;

/// <summary>A duration as people write it: <c>90s</c>, <c>1h30m</c>, or with days in front, as in <c>365d</c> and <c>1d12h</c>.</summary>
public static class WrittenDuration
{
    private const int MostDays = 36_500;

    /// <summary>For texts in the program itself.</summary>
    public static TimeSpan Parse(string text) => TryParse(text, out TimeSpan span) ? span : throw Invariant.Fail($"{text} is no duration");

    /// <summary>False for a negative duration, too.</summary>
    public static bool TryParse(string text, out TimeSpan span)
    {
        span = TimeSpan.Zero;
        int days = 0, unit = text.IndexOf('d', StringComparison.Ordinal);
        if (unit >= 0 && !int.TryParse(text.AsSpan(0, unit), NumberStyles.None, CultureInfo.InvariantCulture, out days)) return false;
        string rest = unit >= 0 && unit == text.Length - 1 ? "0s" : text[(unit + 1)..];
        if (days > MostDays || !Duration.TryParse(rest, out Duration duration) || duration.Nanoseconds < 0) return false;
        span = TimeSpan.FromDays(days) + TimeSpan.FromTicks(duration.Nanoseconds / TimeSpan.NanosecondsPerTick);
        return true;
    }
}
