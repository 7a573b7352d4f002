using System.Collections.Concurrent;
using System.Globalization;
using Hive.Primitives;

namespace Hive.Journal;

/// <summary>A snapshot on disk: the state after applying <paramref name="Position"/>.</summary>
/// <param name="Header">Consensus metadata that the queen stores before the state.</param>
public sealed record SnapshotInfo(LogPosition Position, ReadOnlyMemory<byte> Header, string Path);

/// <summary>
/// The snapshot files of one member. A file gets its final name only after it is complete and
/// durable. Unfinished files have another name and are deleted at the next start.
/// </summary>
public sealed class SnapshotFiles(IDisk disk, JournalIdentity identity, JournalLimits limits, IFaultPoints faults)
{
    private const string Directory = "snapshots";
    private const string Extension = ".snap";
    private const string Unfinished = ".part";
    private readonly ConcurrentDictionary<string, UnpublishedSnapshot> _unpublished = new(StringComparer.Ordinal);
    private long _unfinishedNumber;

    /// <summary>A file that holds no state (<see cref="FolderLevel"/>).</summary>
    internal const string Fence = $"{Directory}/needs-hive-0.2.0-or-later{Extension}";

    /// <summary>The paths of all finished snapshots, valid or not.</summary>
    public IEnumerable<string> Files => disk.List(Directory).Where(IsSnapshot).Select(name => $"{Directory}/{name}");

    /// <summary>Creates the directory and deletes unfinished files.</summary>
    public DiskStatus Prepare()
    {
        DiskStatus made = disk.CreateDirectory(Directory);
        if (made != DiskStatus.Ok) return made;
        foreach (string name in disk.List(Directory))
        {
            if (name.EndsWith(Unfinished, StringComparison.Ordinal)) disk.Delete($"{Directory}/{name}");
        }
        return DiskStatus.Ok;
    }

    /// <summary>
    /// The newest snapshot of which all chunks are valid, or null. Invalid snapshots are added to
    /// <paramref name="damaged"/>.
    /// </summary>
    public SnapshotInfo? FindNewest(List<string> damaged)
    {
        IReadOnlyList<string> names = disk.List(Directory);
        for (int i = names.Count - 1; i >= 0; i--)
        {
            if (!IsSnapshot(names[i])) continue;
            using SnapshotReader? reader = Open($"{Directory}/{names[i]}");
            if (reader is not null && reader.VerifyAll()) return reader.Info;
            damaged.Add(names[i]);
        }
        return null;
    }

    /// <summary>The finished snapshot at exactly this position, or null.</summary>
    public SnapshotInfo? Find(LogPosition position)
    {
        using SnapshotReader? reader = Open($"{Directory}/{Name(position)}{Extension}");
        return reader?.Info;
    }

    /// <summary>Opens a finished snapshot. Null if it is deleted or its first chunk is invalid.</summary>
    public SnapshotReader? Open(string path)
    {
        IDiskFile? file = disk.Open(path, writable: false);
        return file is null ? null : SnapshotReader.TryOpen(file, path, identity.Cluster, limits);
    }

    /// <summary>Starts a snapshot. Null if there is no space.</summary>
    public SnapshotWriter? Begin(LogPosition position, ReadOnlySpan<byte> header)
    {
        string part = $"{Directory}/{Name(position)}.{Interlocked.Increment(ref _unfinishedNumber)}{Unfinished}";
        if (disk.Create(part, 0, out IDiskFile? file) != DiskStatus.Ok) return null;
        return new SnapshotWriter(this, file!, part, identity.Cluster, position, header, limits);
    }

    /// <summary>
    /// Deletes old snapshots up to this position, but keeps the newest
    /// <see cref="JournalLimits.SnapshotsKept"/> of them. The member's state includes this
    /// position. Later snapshots were received and will be installed in order, so they are kept.
    /// </summary>
    public void DeleteOld(LogPosition through)
    {
        string last = $"{Name(through)}{Extension}";
        var finished = new List<string>();
        foreach (string name in disk.List(Directory))
        {
            if (name.EndsWith(Extension, StringComparison.Ordinal) && string.CompareOrdinal(name, last) <= 0) finished.Add(name);
        }
        if (finished.Count <= limits.SnapshotsKept) return;
        for (int i = 0; i < finished.Count - limits.SnapshotsKept; i++)
        {
            faults.Reach(FaultPoint.BeforeSnapshotDelete);
            disk.Delete($"{Directory}/{finished[i]}");
        }
        disk.SyncDirectory(Directory);
    }

    /// <summary>Deletes the received snapshots that the member's state has passed. Consensus no longer accepts them.</summary>
    public void DeleteRefused(LogIndex applied)
    {
        foreach (string path in _unpublished.Keys.Order(StringComparer.Ordinal))
        {
            if (_unpublished.TryGetValue(path, out UnpublishedSnapshot? one) && one.Part.Position.Index < applied) Discard(one);
        }
    }

    internal void Discard(string part) => disk.Delete(part);

    internal void Discard(UnpublishedSnapshot snapshot)
    {
        if (_unpublished.TryRemove(snapshot.Part.Path, out _)) disk.Delete(snapshot.Part.Path);
    }

    internal UnpublishedSnapshot Sync(IDiskFile file, SnapshotInfo part)
    {
        faults.Reach(FaultPoint.BeforeSnapshotSync);
        file.SyncData();
        file.Dispose();
        return _unpublished[part.Path] = new UnpublishedSnapshot(this, part);
    }

    internal SnapshotInfo Publish(UnpublishedSnapshot snapshot)
    {
        SnapshotInfo part = snapshot.Part;
        bool isThere = _unpublished.TryRemove(part.Path, out _);
        Invariant.Check(isThere, $"{part.Path} was published or discarded before");
        faults.Reach(FaultPoint.BeforeSnapshotRename);
        string path = $"{Directory}/{Name(part.Position)}{Extension}";
        disk.Rename(part.Path, path);
        faults.Reach(FaultPoint.BeforeSnapshotDirectorySync);
        disk.SyncDirectory(Directory);
        faults.Reach(FaultPoint.AfterSnapshotDurable);
        return part with { Path = path };
    }

    private static bool IsSnapshot(string name) => name.EndsWith(Extension, StringComparison.Ordinal) && $"{Directory}/{name}" != Fence;

    private static string Name(LogPosition position) => string.Create(
        CultureInfo.InvariantCulture, $"{position.Index.Value:x16}-{position.Term.Value:x16}");
}
