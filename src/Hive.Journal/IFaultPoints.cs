namespace Hive.Journal;

/// <summary>Points at which a simulator may crash the process. In production they do nothing.</summary>
public interface IFaultPoints
{
    /// <summary>Called at each <see cref="FaultPoint"/>. May throw to stop the member there.</summary>
    void Reach(string point);
}

/// <summary>The names of the fault points. A crash at any of them must do no harm.</summary>
public static class FaultPoint
{
    public const string BeforeBatchWrite = "journal.batch.before-write";
    public const string BeforeBatchSync = "journal.batch.before-sync";
    public const string AfterBatchSync = "journal.batch.after-sync";
    public const string SegmentCreated = "journal.segment.created";
    public const string BeforeSegmentDirectorySync = "journal.segment.before-directory-sync";
    public const string BeforeSegmentDelete = "journal.segment.before-delete";
    public const string AfterTailCut = "journal.tail.after-cut";
    public const string BeforeSnapshotSync = "snapshot.before-sync";
    public const string BeforeSnapshotRename = "snapshot.before-rename";
    public const string BeforeSnapshotDirectorySync = "snapshot.before-directory-sync";
    public const string AfterSnapshotDurable = "snapshot.durable";
    public const string BeforeSnapshotDelete = "snapshot.before-delete";

    /// <summary>The implementation for production, which does nothing.</summary>
    public static IFaultPoints None { get; } = new PassThrough();

    private sealed class PassThrough : IFaultPoints
    {
        public void Reach(string point)
        {
        }
    }
}
