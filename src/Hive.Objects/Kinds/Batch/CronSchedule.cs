using System.Diagnostics.CodeAnalysis;
using Hive.Cel;

namespace Hive.Objects;

/// <summary>Computes the times of a cron job.</summary>
public sealed class CronSchedule
{
    private const string Interval = "@every ";

    private static readonly long[] Windows = [100, 3_700, 90_000, 32 * 86_400, 367 * 86_400, long.MaxValue / 2];

    private readonly Func<DateTimeOffset, DateTimeOffset?> _next;
    private readonly long _every;

    private CronSchedule(Func<DateTimeOffset, DateTimeOffset?> next) => _next = next;

    private CronSchedule(long every) : this(_ => null) => _every = every;

    /// <summary>The error in a new schedule; null if the schedule is valid.</summary>
    public static string? Problem(string text)
    {
        if (text.Contains("TZ", StringComparison.Ordinal)) return "cannot use TZ or CRON_TZ in schedule, use timeZone field instead";
        Parse(text, TimeZones.Utc, out var problem);
        return problem;
    }

    /// <summary>Whether the name is a known time zone, such as Europe/Berlin.</summary>
    public static bool IsZone(string name) => TimeZones.Find(name) is not null;

    /// <summary>
    /// Parses a stored schedule of five fields, or a short form such as <c>@hourly</c> or <c>@every
    /// 90m</c>. The default time zone is UTC. Schedules that only earlier releases of Hive or
    /// Kubernetes accepted are read, although they have a <see cref="Problem"/>.
    /// </summary>
    public static bool TryParse(
        string text, string? zone, [NotNullWhen(true)] out CronSchedule? schedule, [NotNullWhen(false)] out string? problem)
    {
        if (text.Split(' ', 2) is [var first, var rest] && first.Split('=') is ["TZ" or "CRON_TZ", var named]) (text, zone) = (rest, named);
        var place = zone is null ? TimeZones.Utc : TimeZones.Find(zone);
        if (place is null)
        {
            (schedule, problem) = (null, $"unknown time zone {zone}");
            return false;
        }
        schedule = Parse(string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)), place, out problem)
            ?? (EarlierSchedules.Parse(text, zone) is { } next ? new CronSchedule(next) : null);
        problem = schedule is null ? problem! : null;
        return schedule is not null;
    }

    /// <summary>The first time after the given one; null if there is none.</summary>
    public Time? Next(Time after)
    {
        if (_every > 0) return new Time(after.UnixSeconds + _every);
        return _next(DateTimeOffset.FromUnixTimeSeconds(after.UnixSeconds)) is { } found ? new Time(found.ToUnixTimeSeconds()) : null;
    }

    /// <summary>
    /// The last time after <paramref name="from"/> and not later than <paramref name="until"/>;
    /// null if there is none.
    /// </summary>
    public Time? Last(Time from, Time until)
    {
        if (_every > 0)
        {
            return until.UnixSeconds - from.UnixSeconds < _every
                ? null
                : new Time(until.UnixSeconds - (until.UnixSeconds - from.UnixSeconds) % _every);
        }
        // Searches the last minutes first and then further back, so that the search is fast even after years of missed runs.
        foreach (var window in Windows)
        {
            var start = until.UnixSeconds - window > from.UnixSeconds ? new Time(until.UnixSeconds - window) : from;
            Time? last = null;
            for (var next = Next(start); next is { } time && time <= until; next = Next(time)) last = time;
            if (last is not null || start == from) return last;
        }
        return null;
    }

    private static CronSchedule? Parse(string text, ZoneOffset zone, out string? problem)
    {
        if (!text.StartsWith(Interval, StringComparison.Ordinal))
        {
            return CronFields.Parse(text, out problem) is { } fields ? new CronSchedule(after => fields.Next(after, zone)) : null;
        }
        problem = Duration.TryParse(text[Interval.Length..], out var duration) ? null : $"failed to parse duration {text}";
        return problem is null ? new CronSchedule(Math.Max(duration.Nanoseconds / 1_000_000_000, 1)) : null;
    }
}
