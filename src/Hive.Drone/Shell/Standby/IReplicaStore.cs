using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>What a node's disk has of one volume of the class <c>standby</c>. Each method may throw <see cref="IOException"/>.</summary>
internal interface IReplicaStore
{
    /// <summary>The path that pods use.</summary>
    string Folder { get; }

    bool HasPlainFolder { get; }

    bool HasImage { get; }

    /// <summary>True if <see cref="Folder"/> leads into the image.</summary>
    bool IsLinked { get; }

    /// <summary>The space that the image takes on the node's disk.</summary>
    long UsedBytes { get; }

    /// <inheritdoc cref="VolumeQuota.ChargedBytes"/>
    long ChargedBytes { get; }

    /// <summary>The durable order. It outlives the image, because it tells a restored cluster where the data went.</summary>
    ReplicaOrder? Order { get; }

    void Save(ReplicaOrder order);

    /// <summary>Mounts an existing image, and gives it the size of the order.</summary>
    Task OpenAsync(CancellationToken cancellation);

    /// <summary>Enforces the size of the order on the linked copy, by its synced files.</summary>
    Task LimitAsync(CancellationToken cancellation);

    Task<ReplicaFacts> ReadAsync(bool isHeld, CancellationToken cancellation);

    Task CarryAsync(ReplicaStep step, CancellationToken cancellation);

    /// <summary>Takes a snapshot of the linked copy. It is a draft, which does not count until <see cref="MarkWhole"/>.</summary>
    Task DraftAsync(string name, CancellationToken cancellation);

    /// <summary>True if the linked copy has had no write since this draft.</summary>
    Task<bool> IsUnchangedSinceAsync(string draft, CancellationToken cancellation);

    /// <summary>Writes all cached data. Throws if a draft could lack files or content.</summary>
    Task VerifyAsync(CancellationToken cancellation);

    /// <summary>The path of the volume's files in a draft.</summary>
    string FilesOf(string draft);

    /// <summary>Does nothing if there is no such draft.</summary>
    Task DiscardAsync(string draft);

    /// <param name="label">The mount in which it was taken. Null under a leader of an earlier release.</param>
    void MarkWhole(SnapshotId snapshot, long? label);

    /// <summary>Returns a random number from <see cref="StandbyLimits.LeastMountId"/> on.</summary>
    long DrawMountId();

    Task SendAsync(SnapshotId snapshot, SnapshotId? parent, Stream target, CancellationToken cancellation);

    /// <summary>The snapshot is whole and durable when this returns. After a failure, nothing of it counts.</summary>
    Task ReceiveAsync(SnapshotId snapshot, long? label, Stream source, CancellationToken cancellation);

    /// <summary>Reads all files of a snapshot from the disk. Returns false if a block differs from its checksum.</summary>
    Task<bool> IsSoundAsync(SnapshotId snapshot, CancellationToken cancellation);

    /// <summary>True if old snapshots must give way to the application.</summary>
    bool IsShortOfRoom();

    /// <summary>Begins to free the room of deleted snapshots.</summary>
    Task ReclaimAsync(CancellationToken cancellation);

    Task<bool> IsWritableAsync(CancellationToken cancellation);

    /// <summary>After a failed write, only a new mount shows what the disk really has.</summary>
    Task RemountAsync(bool isHeld, CancellationToken cancellation);

    /// <summary>Deletes the image and the order. Kept files become plain folders first.</summary>
    Task RemoveAsync();

    /// <inheritdoc cref="KeptSubvolumes.IsLinked"/>
    bool KeepsInImage(string folder);

    /// <inheritdoc cref="KeptSubvolumes.CopyOutAsync"/>
    Task CopyOutAsync(string folder, CancellationToken cancellation);

    /// <inheritdoc cref="KeptSubvolumes.DeleteAsync"/>
    Task DeleteKeptAsync(string folder);
}
