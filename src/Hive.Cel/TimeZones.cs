using NodaTime;

namespace Hive.Cel;

/// <summary>Tells how far the clocks of a time zone are ahead of UTC at a time.</summary>
public delegate TimeSpan ZoneOffset(DateTimeOffset time);

/// <summary>The time zones of schedules and expressions. Hive carries them, because machines have different ones, or none.</summary>
public static class TimeZones
{
    public static ZoneOffset Utc { get; } = _ => TimeSpan.Zero;

    /// <summary>Finds a zone such as Europe/Berlin. Returns null if the name is unknown.</summary>
    public static ZoneOffset? Find(string name)
    {
        if (DateTimeZoneProviders.Tzdb.Ids.Contains(name))
        {
            DateTimeZone zone = DateTimeZoneProviders.Tzdb[name];
            // Old local times have seconds, which a DateTimeOffset cannot hold.
            return time => TimeSpan.FromMinutes(zone.GetUtcOffset(Instant.FromDateTimeOffset(time)).Seconds / 60);
        }
        // Stored objects can have names that only the machine knows, such as posix/Europe/Berlin.
        return TimeZoneInfo.TryFindSystemTimeZoneById(name, out TimeZoneInfo? own) ? own.GetUtcOffset : null;
    }
}
