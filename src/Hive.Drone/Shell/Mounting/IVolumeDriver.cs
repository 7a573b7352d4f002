using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>
/// One type of volume. <c>path</c> is the volume's place below the pod's directory. A driver may
/// throw <see cref="IOException"/>; the order is then tried again.
/// </summary>
internal interface IVolumeDriver
{
    /// <summary>The fields of a <see cref="Volume"/> that select this driver, for messages.</summary>
    IReadOnlyList<string> Types { get; }

    bool Handles(Volume volume);

    /// <summary>True if containers can only read the volume, whatever their mounts say.</summary>
    bool IsReadOnly(Volume volume) => false;

    /// <summary>Creates the volume, or brings it up to date.</summary>
    Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation);

    /// <summary>The path on this machine that containers mount.</summary>
    string Source(Volume volume, string path) => path;

    /// <summary>The bytes that the volume holds for its pod alone.</summary>
    long Usage(string path) => 0;

    /// <summary>Gives up what the driver holds for a pod whose containers have ended for ever. It can be repeated.</summary>
    Task ReleaseAsync(PodUid pod, CancellationToken cancellation) => Task.CompletedTask;
}
