namespace Hive.Journal;

/// <summary>Limits of the journal and of snapshot files.</summary>
public sealed record JournalLimits
{
    /// <summary>
    /// Preallocated size of a segment. A batch is always within one segment. A larger batch gets a
    /// segment of its own size.
    /// </summary>
    public int SegmentBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>
    /// Maximum payload of one record. A larger length field counts as damage. Must exceed the
    /// largest entry that the queen accepts.
    /// </summary>
    public int RecordBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// Usual payload of one chunk in a snapshot file. Each chunk has one checksum and is held in
    /// memory as a whole. A large record makes a larger chunk, up to <see cref="RecordBytes"/>.
    /// </summary>
    public int SnapshotChunkBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// Maximum bytes of a snapshot that may wait for the device. The journal's sync must wait for
    /// earlier writes to the device. Without this limit, it would wait for a snapshot of several
    /// gigabytes.
    /// </summary>
    public int SnapshotUnsyncedBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>
    /// Number of snapshot files that are kept. The older one may still be in transfer to another
    /// member.
    /// </summary>
    public int SnapshotsKept { get; init; } = 2;

    /// <summary>
    /// Maximum batches between two syncs of the <see cref="EndMark"/>. After a power cut, the loss of
    /// these last batches cannot be told from an unfinished write.
    /// </summary>
    public int BatchesPerMarkSync { get; init; } = 256;

    /// <summary>A known bug to switch on. For tests only.</summary>
    internal JournalMutant Mutant { get; init; }
}
