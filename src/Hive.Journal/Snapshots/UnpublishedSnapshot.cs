namespace Hive.Journal;

/// <summary>
/// A complete snapshot that a start would delete. A received one waits like this until consensus has
/// accepted it. If it is of another history, a start would otherwise load it in place of the log.
/// </summary>
public sealed class UnpublishedSnapshot
{
    private readonly SnapshotFiles _files;

    internal UnpublishedSnapshot(SnapshotFiles files, SnapshotInfo part) => (_files, Part) = (files, part);

    internal SnapshotInfo Part { get; }

    /// <summary>Gives the file its final name, durably.</summary>
    public SnapshotInfo Publish() => _files.Publish(this);

    public void Discard() => _files.Discard(this);
}
