using System.Text.Json.Serialization;

namespace Hive.Objects;

/// <summary>A snapshot, and the id of the branch in which it was taken.</summary>
public sealed record SnapshotPlace(SnapshotId Snapshot, long Branch);

/// <summary>
/// A run of snapshots of one writable copy. Each epoch begins a branch, and so does each mount of its
/// copy. The branch of an epoch has the snapshots of drones that report no mounts.
/// </summary>
/// <param name="Id">The number of the epoch, or the random id of a mount.</param>
/// <param name="Node">The node with the writable copy.</param>
/// <param name="Base">The last snapshot before the branch. Null if the data came from a folder.</param>
public sealed record VolumeBranch(long Id, long Epoch, string Node, SnapshotPlace? Base = null)
{
    /// <summary>For a rollback, the last snapshot of the writes that the user has given up.</summary>
    public SnapshotPlace? Undone { get; init; }

    /// <summary>
    /// Set if <see cref="Base"/> is from a machine that had resumed with an older memory. It is the first
    /// known snapshot whose number that machine gave out a second time.
    /// </summary>
    public SnapshotId? RepeatsFrom { get; init; }

    [JsonIgnore]
    public bool IsMount => Id != Epoch;
}

/// <summary>The primary lacks writes that it once had, as after a restore of its machine.</summary>
/// <param name="BackTo">The last snapshot whose writes it has. Null if none is known.</param>
public sealed record StandbySetback(SnapshotId? BackTo = null)
{
    public string Describe(string node) => $"the disk of {node} went back" + (BackTo is null ? "" : $" to {BackTo.Taken}");
}

/// <summary>A node has shown writes that the volume lacks, because the pods went on with a copy that had gone back.</summary>
/// <param name="Kept">The snapshot with these writes. The node keeps it as a folder.</param>
/// <param name="BackTo">The last snapshot that both have. Null if none is known.</param>
public sealed record StandbyFork(string Node, SnapshotId Kept, long UnixSeconds, SnapshotId? BackTo = null)
{
    /// <summary>True if the node was the primary then. Its writable copy may have later writes, and is kept too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOwnCopy { get; init; }
}
