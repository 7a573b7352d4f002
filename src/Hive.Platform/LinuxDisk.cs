using System.Runtime.InteropServices;
using Hive.Primitives;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>
/// The real disk, below a root directory. Files are preallocated with fallocate and synced with
/// fdatasync. Both are called directly, because the framework's flush is a full fsync, which takes
/// a third longer. The space of large deleted files is freed in small steps
/// (<see cref="DiskRelease"/>), or at once if a write finds the disk full.
/// Small writes to preallocated files, such as those of the log, bypass the page cache
/// (<see cref="DirectWriter"/>).
/// </summary>
public sealed class LinuxDisk : IDisk
{
    private readonly string _root;
    private readonly Lock _gate = new();
    private readonly HashSet<LinuxDiskFile> _open = [];
    private readonly DirectWriter _direct = new();

    /// <summary>Uses a directory as root. Creates it and its parents if necessary.</summary>
    public LinuxDisk(string root)
    {
        _root = Path.GetFullPath(root);
        WholeFiles.CreateFolder(_root, PrivateFiles.OwnerFolder);
    }

    /// <summary>Deleted files whose space is not yet free.</summary>
    internal DiskRelease Released { get; } = new();

    public DiskStatus CreateDirectory(string path)
    {
        string full = Full(path);
        if (Directory.Exists(full)) return DiskStatus.Ok;
        try
        {
            Directory.CreateDirectory(full, PrivateFiles.OwnerFolder);
        }
        catch (IOException error) when (error.HResult == Libc.NoSpaceOnDevice)
        {
            return DiskStatus.NoSpace;
        }
        SyncDirectory(Path.GetDirectoryName(path) ?? "");
        return DiskStatus.Ok;
    }

    public IReadOnlyList<string> List(string directory)
    {
        string full = Full(directory);
        if (!Directory.Exists(full)) return [];
        var names = new List<string>();
        foreach (string file in Directory.EnumerateFiles(full)) names.Add(Path.GetFileName(file));
        names.Sort(StringComparer.Ordinal);
        return names;
    }

    public IDiskFile? Open(string path, bool writable)
    {
        string full = Full(path);
        lock (_gate)
        {
            if (!File.Exists(full)) return null;
            SafeFileHandle handle = File.OpenHandle(full, FileMode.Open, writable ? FileAccess.ReadWrite : FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete);
            // A file smaller than a page is no segment. Its writes stay in the page cache until they are synced.
            bool direct = writable && RandomAccess.GetLength(handle) >= Environment.SystemPageSize;
            return Opened(handle, full, direct ? long.MaxValue : null);
        }
    }

    public DiskStatus Create(string path, long preallocateBytes, out IDiskFile? file)
    {
        DiskStatus status = TryCreate(path, preallocateBytes, out file);
        return status == DiskStatus.NoSpace && Released.ReleaseAll() ? TryCreate(path, preallocateBytes, out file) : status;
    }

    private DiskStatus TryCreate(string path, long preallocateBytes, out IDiskFile? file)
    {
        file = null;
        string full = Full(path);
        SafeFileHandle handle;
        try
        {
            handle = File.OpenHandle(full, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (IOException error) when (error.HResult == Libc.NoSpaceOnDevice)
        {
            return DiskStatus.NoSpace;
        }
        // The file is still empty, and others cannot read its folder.
        File.SetUnixFileMode(handle, PrivateFiles.OwnerFile);
        DiskStatus status = preallocateBytes == 0 ? DiskStatus.Ok : Libc.Allocate(handle, preallocateBytes, full);
        if (status != DiskStatus.Ok)
        {
            handle.Dispose();
            File.Delete(full);
            return status;
        }
        file = Opened(handle, full, preallocateBytes > 0 ? 0 : null);
        return DiskStatus.Ok;
    }

    public void Rename(string from, string to)
    {
        (string source, string target) = (Full(from), Full(to));
        lock (_gate)
        {
            WholeFiles.Rename(source, target, Durability.Cache("the journal orders its own syncs"));
            foreach (LinuxDiskFile file in _open)
            {
                if (file.Path == target) file.Path = "";
                if (file.Path == source) file.Path = target;
            }
        }
    }

    public void Delete(string path)
    {
        string full = Full(path);
        SafeFileHandle? last = null;
        lock (_gate)
        {
            // A process that still reads the file can continue. The kernel then frees it when the last handle is closed.
            bool large = File.Exists(full) && new FileInfo(full).Length > DiskRelease.StepBytes && !_open.Any(f => f.Path == full);
            if (large) last = File.OpenHandle(full, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            File.Delete(full);
        }
        // The release truncates the file. That would destroy the target of a symbolic link, or a copy made with hard links.
        if (last is not null && !PathCalls.HasName(last)) Released.Take(last);
        else last?.Dispose();
    }

    public void SyncDirectory(string path) => Libc.Sync(Full(path));

    public long FreeBytes() => new DriveInfo(_root).AvailableFreeSpace + Released.PendingBytes;

    private string Full(string path) => path.Length == 0 ? _root : Path.Combine(_root, path);

    private LinuxDiskFile Opened(SafeFileHandle handle, string full, long? blankFrom)
    {
        var file = new LinuxDiskFile(this, handle, full, blankFrom);
        lock (_gate) _open.Add(file);
        return file;
    }

    /// <param name="blankFrom">
    /// The file is known to contain only zeros from here on. Null for a file that grows, which is
    /// written through the page cache.
    /// </param>
    private sealed class LinuxDiskFile(LinuxDisk disk, SafeFileHandle handle, string path, long? blankFrom) : IDiskFile
    {
        private long? _blankFrom = blankFrom;
        private bool _wantsSync = true;

        /// <summary>The current path. Empty if the file is deleted.</summary>
        public string Path { get; set; } = path;

        public long Length => RandomAccess.GetLength(handle);

        public int Read(long offset, Span<byte> buffer)
        {
            int total = 0;
            while (total < buffer.Length)
            {
                int read = RandomAccess.Read(handle, buffer[total..], offset + total);
                if (read == 0) break;
                total += read;
            }
            return total;
        }

        public DiskStatus Write(long offset, ReadOnlySpan<byte> bytes)
        {
            DiskStatus status = WriteOnce(offset, bytes);
            return status == DiskStatus.NoSpace && disk.Released.ReleaseAll() ? WriteOnce(offset, bytes) : status;
        }

        public void SyncData()
        {
            if (_wantsSync) Libc.SyncData(handle, Path);
            _wantsSync = false;
        }

        private DiskStatus WriteOnce(long offset, ReadOnlySpan<byte> bytes)
        {
            DiskStatus? direct = _blankFrom is { } blank ? disk._direct.Write(handle, Path, offset, bytes, blank) : null;
            if (offset + bytes.Length > _blankFrom) _blankFrom = offset + bytes.Length;
            if (direct is { } status) return status;
            _wantsSync = true;
            disk._direct.Forget(handle);
            return Libc.Write(handle, offset, bytes, Path);
        }

        public void Dispose()
        {
            lock (disk._gate) disk._open.Remove(this);
            disk._direct.Forget(handle);
            handle.Dispose();
        }
    }
}
