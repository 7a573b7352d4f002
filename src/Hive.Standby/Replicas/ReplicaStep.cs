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

    /// <summary>Turns a writable copy into kept files. These stay in the image, and have a folder's name of their own.</summary>
    public sealed record KeepCopy(long Epoch) : ReplicaStep;

    /// <summary>Moves kept files out of the image, into a plain folder.</summary>
    public sealed record CopyOut(string Folder) : ReplicaStep;

    public sealed record DropCopy(long Epoch) : ReplicaStep;

    public sealed record DropSnapshot(SnapshotId Snapshot) : ReplicaStep;

    public sealed record RemoveImage : ReplicaStep;

    /// <summary>Turns a snapshot into kept files. If its epoch has some already, it is deleted.</summary>
    public sealed record KeepSnapshot(SnapshotId Snapshot) : ReplicaStep;

    /// <summary>Turns the last snapshot of a fork into kept files of its own.</summary>
    public sealed record KeepFork(SnapshotId Snapshot) : ReplicaStep;
}
