using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>A primary's calls to its standby. Each throws <see cref="IOException"/> if it fails.</summary>
internal interface IReplicaPeers
{
    Task<IReadOnlyList<SnapshotId>> ListAsync(ReplicaPeer peer, string folder, CancellationToken cancellation);

    /// <summary>Returns when the snapshot is durable on the standby.</summary>
    /// <param name="write">Writes the stream of btrfs.</param>
    Task SendAsync(
        ReplicaPeer peer, string folder, SnapshotId snapshot, long? label, Func<Stream, Task> write, CancellationToken cancellation);
}
