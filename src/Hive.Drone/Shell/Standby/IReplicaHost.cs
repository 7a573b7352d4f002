namespace Hive.Drone.Shell;

/// <summary>The machine below the volumes of the class <c>standby</c>.</summary>
internal interface IReplicaHost
{
    /// <summary>Zero if the node's disk is full.</summary>
    long FreeBytes { get; }

    /// <summary>The volumes of which the disk has an order or an image.</summary>
    IEnumerable<string> Names();

    IReplicaStore Open(string name);

    /// <summary>Says why this node cannot hold such volumes. Returns null if it can.</summary>
    Task<string?> FindLackAsync(CancellationToken cancellation);

    /// <summary>Runs work while the containers that write to the folders are paused, as far as they can be.</summary>
    Task WhilePausedAsync(string[] paths, Func<Task> work, CancellationToken cancellation);
}
