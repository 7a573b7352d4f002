namespace Hive.Standby;

/// <summary>A writable copy of a volume.</summary>
/// <param name="SameAs">The snapshot that has all its writes, if there is one.</param>
public sealed record WritableCopy(long Epoch, SnapshotId? SameAs);

/// <summary>What a drone sees of one volume on its node.</summary>
public sealed record ReplicaFacts
{
    /// <summary>True if a pod holds the volume. This is read first, so without a pod the other facts are final.</summary>
    public bool IsHeld { get; init; }

    public bool HasImage { get; init; }

    /// <summary>True if a plain folder has the volume's name.</summary>
    public bool HasFolder { get; init; }

    /// <summary>The epoch of the writable copy to which the volume's name leads.</summary>
    public long? LinkedEpoch { get; init; }

    public IReadOnlyList<WritableCopy> Copies { get; init; } = [];

    /// <summary>The epochs whose writable copies have become kept files.</summary>
    public IReadOnlyList<long> KeptEpochs { get; init; } = [];

    /// <summary>The names of the kept files that are still in the image.</summary>
    public IReadOnlyList<string> KeptInImage { get; init; } = [];

    /// <summary>The whole and durable snapshots. The oldest comes first.</summary>
    public IReadOnlyList<SnapshotId> Snapshots { get; init; } = [];

    /// <inheritdoc cref="ReplicaReport.Labels"/>
    public IReadOnlyDictionary<string, long>? Labels { get; init; }

    /// <summary>True until the leader has compared the writable copy with the volume's history.</summary>
    public bool AwaitsLeader { get; init; }

    /// <inheritdoc cref="ReplicaOrder.IsCopyInDoubt"/>
    public bool IsCopyInDoubt { get; init; }

    /// <summary>The last snapshot that the standby has confirmed to this process.</summary>
    public SnapshotId? Delivered { get; init; }

    /// <summary>The snapshots that work beside the rounds reads, and the last one that the candidate has confirmed.</summary>
    public IReadOnlyList<SnapshotId> InUse { get; init; } = [];

    /// <summary>A snapshot of the standby whose writes this primary lacks.</summary>
    public SnapshotId? Ahead { get; init; }

    /// <summary>The newest snapshot whose moment all partners have on this node. Null if none is known.</summary>
    public SnapshotId? Common { get; init; }

    /// <summary>The partners' snapshots to which a user may return. This volume must be able to go with them.</summary>
    public IReadOnlyList<SnapshotId> MarkedByPartners { get; init; } = [];

    /// <summary>True if old snapshots must give way to the application.</summary>
    public bool IsShortOfRoom { get; init; }

    public long? LabelOf(SnapshotId snapshot) => Labels?.TryGetValue($"{snapshot}", out long mount) == true ? mount : null;

    public WritableCopy? CopyOf(long epoch) => Copies.FirstOrDefault(copy => copy.Epoch == epoch);
}
