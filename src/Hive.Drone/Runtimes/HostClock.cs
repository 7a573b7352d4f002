using Hive.Drone.Contracts;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>Reads this machine's <see cref="HostTime"/>.</summary>
internal static class HostClock
{
    public static HostTime Now() => new(HostCalls.SinceBoot().Ticks);
}
