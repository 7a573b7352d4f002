using System.Collections.Concurrent;
using System.Globalization;
using Hive.Platform;
using Hive.Platform.Programs;

namespace Hive.Drone.Shell;

/// <summary>A btrfs file system in a sparse file. It stays mounted while the drone restarts.</summary>
internal sealed class BtrfsImage(string home)
{
    /// <summary>Kernels before 6.11 leave the quota group of each deleted subvolume behind.</summary>
    private const int DeletionsBetweenTidyings = 100;

    /// <summary>How <c>btrfs send</c> reports EIO, in each language.</summary>
    private const string DamageError = "failed with -5:";

    private readonly string _file = Path.Combine(home, "image");

    /// <summary>For each subvolume, a snapshot that has all writes which the last mount has replayed.</summary>
    private readonly ConcurrentDictionary<string, string> _checkedSnapshots = new(StringComparer.Ordinal);
    private long _grownTo;
    private int _deletions;
    private volatile bool _hasLostWrites;

    public string Root { get; } = Path.Combine(home, "mount");

    public bool Exists => File.Exists(_file);

    public bool IsMounted => DiskCalls.FactsOf(Root) is { } root && root.Device != DiskCalls.FactsOf(home)?.Device;

    /// <summary>The space that the image takes on the node's disk.</summary>
    public long UsedBytes => DiskCalls.FactsOf(_file)?.Bytes ?? 0;

    public long Length => Exists ? new FileInfo(_file).Length : 0;

    public string PathOf(string name) => Path.Combine(Root, name);

    public string[] Names() => IsMounted ? [.. Directory.GetFileSystemEntries(Root).Select(entry => Path.GetFileName(entry))] : [];

    public async Task CreateAsync(long bytes, CancellationToken cancellation)
    {
        Invariant.Check(!Exists);
        string unfinished = _file + WholeFiles.Unfinished;
        File.Delete(unfinished);
        Extend(unfinished, FileMode.CreateNew, bytes);
        await BtrfsPrograms.RunAsync("mkfs.btrfs", ["-q", "-m", "single", unfinished], cancellation);
        WholeFiles.Place(unfinished, _file, overwrite: false);
        _grownTo = 0;
    }

    /// <summary>The program <c>mount</c> reuses a loop device that has the file already, so the image never has two.</summary>
    public async Task MountAsync(CancellationToken cancellation)
    {
        Directory.CreateDirectory(Root);
        _checkedSnapshots.Clear();
        await BtrfsPrograms.RunAsync("mount", ["-t", "btrfs", "-o", "loop,noatime,discard=async", _file, Root], cancellation);
        _hasLostWrites = false;

        // Where the disk has no direct I/O, the image is only cached twice.
        await BtrfsPrograms.TryRunAsync("losetup", ["--direct-io=on", await DeviceAsync(cancellation)], cancellation);
    }

    public void Unmount() => Mounts.Clear(Root);

    public void Remove()
    {
        Unmount();
        File.Delete(_file);
        HostCalls.SyncDirectory(Path.GetDirectoryName(_file)!);
    }

    /// <summary>Also finishes a growth that a crash has interrupted.</summary>
    public async Task GrowAsync(long bytes, CancellationToken cancellation)
    {
        if (bytes <= _grownTo) return;
        Extend(_file, FileMode.Open, bytes);
        await BtrfsPrograms.RunAsync("losetup", ["--set-capacity", await DeviceAsync(cancellation)], cancellation);
        await BtrfsAsync(["filesystem", "resize", "max", Root], cancellation);
        _grownTo = bytes;
    }

    public Task EnableQuotasAsync(CancellationToken cancellation) => BtrfsAsync(["quota", "enable", Root], cancellation);

    /// <summary>Limits the extents of a subvolume. Its snapshots do not count.</summary>
    public async Task LimitAsync(string name, long bytes, CancellationToken cancellation)
    {
        // A call on the subvolume itself counts against its old limit. Linux 6.18 refuses it if that is exceeded.
        string id = await BtrfsAsync(["inspect-internal", "rootid", PathOf(name)], cancellation);
        await BtrfsAsync(["qgroup", "limit", $"{bytes}", $"0/{id.Trim()}", Root], cancellation);
    }

    /// <summary>The bytes that count towards a subvolume's limit, as of the last sync.</summary>
    public async Task<long> ReferencedBytesAsync(string name, CancellationToken cancellation)
    {
        string table = await BtrfsAsync(["qgroup", "show", "--raw", "-f", PathOf(name)], cancellation);
        string[] cells = table.Trim().Split('\n')[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return long.TryParse(cells.ElementAtOrDefault(1), CultureInfo.InvariantCulture, out long bytes) ? bytes : UsedBytes;
    }

    /// <summary>The kernel reports a lost write only once, and goes on. So each later sync fails too, until the next mount.</summary>
    public async Task SyncAsync(CancellationToken cancellation)
    {
        if (_hasLostWrites) throw new VolumeException("a write to its image has failed");
        try
        {
            await LongWork.RunAsync(() => BtrfsCalls.SyncFileSystem(Root)).WaitAsync(cancellation);
        }
        catch (IOException)
        {
            _hasLostWrites = true;
            throw;
        }
    }

    /// <summary>Throws if a write does not reach the disk.</summary>
    public async Task ProbeAsync(CancellationToken cancellation)
    {
        Invariant.Check(IsMounted);
        Directory.SetLastWriteTimeUtc(Root, DateTime.UtcNow);
        await SyncAsync(cancellation);
    }

    public Task AddSubvolumeAsync(string name, CancellationToken cancellation) =>
        BtrfsAsync(["subvolume", "create", PathOf(name)], cancellation);

    /// <summary>The snapshot is durable when this returns.</summary>
    public Task SnapshotAsync(string source, string name, bool isWritable, CancellationToken cancellation)
    {
        // The program would put the snapshot inside an existing folder.
        Invariant.Check(!Path.Exists(PathOf(name)));
        string[] mode = isWritable ? [] : ["-r"];
        return BtrfsAsync(["subvolume", "snapshot", .. mode, PathOf(source), PathOf(name)], cancellation);
    }

    /// <summary>True if a snapshot has all synced writes of its subvolume. The snapshot may be older than a crash.</summary>
    public bool HasAllWrites(string snapshot, string subvolume)
    {
        if (!HaveSameFiles(snapshot, subvolume)) return false;

        // The generation also rises with the snapshots of backups, so it is compared only once.
        if (_checkedSnapshots.GetValueOrDefault(subvolume) == snapshot) return true;
        bool mayHaveReplayedWrites = BtrfsCalls.GenerationOf(PathOf(subvolume)) > BtrfsCalls.CreationOf(PathOf(snapshot));
        if (!mayHaveReplayedWrites) _checkedSnapshots[subvolume] = snapshot;
        return !mayHaveReplayedWrites;
    }

    /// <summary>True if no synced write has reached the subvolume since this snapshot, which must be of the present mount.</summary>
    public bool HaveSameFiles(string snapshot, string subvolume) =>
        BtrfsCalls.LastChangeOf(PathOf(snapshot)) == BtrfsCalls.LastChangeOf(PathOf(subvolume));

    /// <summary>True if this failure of a transfer means that a block cannot be read.</summary>
    public static bool SaysDamage(string? failure) => failure?.Contains(DamageError, StringComparison.Ordinal) == true;

    /// <summary>Makes a subvolume read-only, and reads all its files. Returns false if a block is damaged.</summary>
    public async Task<bool> CanReadAsync(string name, CancellationToken cancellation)
    {
        await BtrfsAsync(["property", "set", PathOf(name), "ro", "true"], cancellation);
        try
        {
            await BtrfsPrograms.SendAsync([PathOf(name)], Stream.Null, cancellation);
            return true;
        }
        catch (VolumeException failure) when (SaysDamage(failure.Message))
        {
            return false;
        }
    }

    /// <summary>True if a pod has made a subvolume inside this one. A snapshot lacks the files in there.</summary>
    public async Task<bool> HasNestedAsync(string name, CancellationToken cancellation) =>
        (await BtrfsAsync(["subvolume", "list", "-o", PathOf(name)], cancellation)).Length > 0;

    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        string path = PathOf(name);
        if (DiskCalls.FactsOf(path) is not { IsFolder: true })
        {
            File.Delete(path);
            return;
        }
        ProgramResult result = await BtrfsPrograms.TryRunAsync("btrfs", ["subvolume", "delete", path], cancellation);

        // That fails if there are subvolumes inside.
        if (result.ExitCode != 0) await BtrfsPrograms.RunAsync("rm", ["-rf", path], BtrfsPrograms.LongDeadline, cancellation);
        if (Interlocked.Increment(ref _deletions) % DeletionsBetweenTidyings == 0) await TidyQuotasAsync(cancellation);
    }

    /// <summary>Wakes the kernel's thread that frees the room of deleted subvolumes.</summary>
    public Task ReclaimAsync(CancellationToken cancellation) => BtrfsAsync(["filesystem", "sync", Root], cancellation);

    private static Task<string> BtrfsAsync(string[] arguments, CancellationToken cancellation) =>
        BtrfsPrograms.RunAsync("btrfs", arguments, cancellation);

    /// <summary>Takes less if the disk allows no such file. A claim cannot shrink, so a mistyped size must not stop its volume.</summary>
    private static void Extend(string path, FileMode mode, long bytes)
    {
        using var file = new FileStream(path, mode, FileAccess.Write, FileShare.ReadWrite);
        while (file.Length < bytes)
        {
            try
            {
                file.SetLength(bytes);
                file.Flush(flushToDisk: true);
            }
            catch (ArgumentOutOfRangeException)
            {
                bytes /= 2;
            }
        }
    }

    /// <summary>These programs fail on a standby, which has no quotas, and for groups that are still in use.</summary>
    private async Task TidyQuotasAsync(CancellationToken cancellation)
    {
        ProgramResult groups = await BtrfsPrograms.TryRunAsync("btrfs", ["qgroup", "show", Root], cancellation);
        if (groups.ExitCode != 0) return;
        await BtrfsPrograms.TryRunAsync("btrfs", ["qgroup", "clear-stale", Root], cancellation);
        if (!groups.Error.Contains("inconsistent", StringComparison.Ordinal)) return;
        await BtrfsPrograms.TryRunAsync("btrfs", ["quota", "rescan", Root], cancellation);
    }

    private async Task<string> DeviceAsync(CancellationToken cancellation) =>
        (await BtrfsPrograms.RunAsync("findmnt", ["--noheadings", "--first-only", "-o", "SOURCE", "-M", Root], cancellation)).Trim();
}
