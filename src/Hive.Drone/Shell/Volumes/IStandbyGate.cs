using Hive.Drone.Desired;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Decides whether a pod may use a volume of the class <c>standby</c> on this node.</summary>
internal interface IStandbyGate
{
    /// <summary>True if the volume has the class, or if this node remembers so after a restore of an older state.</summary>
    bool Guards(PersistentVolume volume);

    /// <summary>True if this node has an image of the volume, even if queens that went back call the volume new.</summary>
    bool HasImage(PersistentVolume volume);

    /// <summary>Returns when a pod may take hold of the volume.</summary>
    /// <exception cref="VolumeException">It may not.</exception>
    Task AwaitStartAsync(PersistentVolume volume, string node, CancellationToken cancellation);

    /// <summary>Says why no container of the pod may start. Returns null if one may.</summary>
    Task<string?> FindObstacleAsync(DesiredPod pod, CancellationToken cancellation);

    /// <summary>Gives the kept files of a failover a plain folder, because no pod may depend on another volume's image.</summary>
    Task CopyOutAsync(PersistentVolume volume, CancellationToken cancellation);
}
