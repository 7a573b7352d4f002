namespace Hive.Standby;

/// <summary>One change of a node's disk. After a power cut, the planner orders an unfinished step again.</summary>
public abstract record ReplicaStep
{
    private ReplicaStep()
    {
    }

    /// <summary>Copies the plain folder into a writable copy, and then replaces the folder by a link.</summary>
    public sealed record Import(long Epoch) : ReplicaStep;

    /// <summary>Replaces the link by a plain folder with the same files.</summary>
    public sealed record Export(long Epoch) : ReplicaStep;

    /// <summary>Makes a writable copy of a snapshot.</summary>
    public sealed record Promote(SnapshotId Snapshot, long Epoch) : ReplicaStep;

    public sealed record Link(long Epoch) : ReplicaStep;

    public sealed record Unlink : ReplicaStep;

    /// <summary>Saves a writable copy as a folder with a name of its own, and then deletes it.</summary>
    public sealed record KeepCopy(long Epoch) : ReplicaStep;

    public sealed record DropCopy(long Epoch) : ReplicaStep;

    public sealed record DropSnapshot(SnapshotId Snapshot) : ReplicaStep;

    public sealed record RemoveImage : ReplicaStep;

    /// <summary>Saves a snapshot as a folder, unless its epoch has one already, and then deletes it.</summary>
    public sealed record KeepSnapshot(SnapshotId Snapshot) : ReplicaStep;

    /// <summary>Saves the last snapshot of a fork as a folder with a name of its own, and then deletes it.</summary>
    public sealed record KeepFork(SnapshotId Snapshot) : ReplicaStep;
}
