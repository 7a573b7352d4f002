using Hive.Drone.Contracts;
using Hive.Drone.Pods;

namespace Hive.Drone.Shell;

/// <summary>The time after which an order counts as hung.</summary>
internal static class OrderDeadline
{
    /// <summary>Longer than the longest postStart hook, and than several calls to the engine that time out.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromMinutes(15);

    /// <summary>For orders that may fetch or unpack an image, or visit each file of a volume.</summary>
    private static readonly TimeSpan WithFiles = 2 * DroneLimits.ImageUnpacked;

    public static TimeSpan Of(Order order, HostTime now) => order switch
    {
        Order.StopContainer stop => Usual + GracePeriod.Left(stop.KillAt, now),
        Order.RunHook { Until: { } until } => Usual + GracePeriod.Left(until, now),
        Order.Probe probe => Usual + TimeSpan.FromSeconds(probe.Spec.TimeoutSeconds),
        Order.EnsureImage or Order.StartContainer or Order.PrepareVolume or Order.CleanUp => WithFiles,
        _ => Usual,
    };
}
