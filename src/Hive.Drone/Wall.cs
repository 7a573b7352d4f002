using Hive.Objects;

namespace Hive.Drone;

/// <summary>Converts to Kubernetes' times, which are in whole seconds.</summary>
internal static class Wall
{
    public static Time ToTime(WallTime wall) => new((wall.Ticks - DateTimeOffset.UnixEpoch.Ticks) / TimeSpan.TicksPerSecond);

    public static Time? ToTime(WallTime? wall) => wall is { } known ? ToTime(known) : null;
}
