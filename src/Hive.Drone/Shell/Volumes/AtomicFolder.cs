using System.Collections.Immutable;
using Hive.Drone.Volumes;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Writes a volume that is made from objects. New contents are written to a directory named after
/// their hash. Then the link <c>..data</c> is replaced, which shows all new files at once. As in
/// Kubernetes, containers see links through <c>..data</c>. All paths are resolved below the volume,
/// because a container may have created links in it.
/// </summary>
internal static class AtomicFolder
{
    private const string Data = "..data";
    private const string NextData = "..data.new";
    private const UnixFileMode Folder = (UnixFileMode)0b111_101_101;

    public static bool IsWritten(string path) => new FileInfo(Path.Combine(path, Data)).LinkTarget is not null;

    /// <param name="group">The group that owns the files and may read them. Null: the drone's group.</param>
    public static void Replace(string path, ImmutableArray<VolumeFile> files, uint? group)
    {
        Directory.CreateDirectory(path);
        using DirectoryHandle volume = DirectoryHandle.Open(path);
        string name = $"..{FileSet.NameOf(files)}";
        if (new FileInfo(Path.Combine(volume.Path, Data)).LinkTarget == name) return;
        // Remains of an interrupted write.
        volume.Delete(name);
        using (DirectoryHandle fresh = volume.MakeDirectory(name, Folder))
        {
            foreach (VolumeFile file in files) Write(fresh, file, group);
            HostCalls.SyncDirectory(fresh.Path);
        }
        volume.Delete(NextData);
        File.CreateSymbolicLink(Path.Combine(volume.Path, NextData), name);
        WholeFiles.Rename(Path.Combine(volume.Path, NextData), Path.Combine(volume.Path, Data), Durability.Cache("synced below"));
        Show(volume, name, new SortedSet<string>(files.Select(f => f.Path.Split('/')[0]), StringComparer.Ordinal));
        HostCalls.SyncDirectory(volume.Path);
    }

    private static void Write(DirectoryHandle fresh, VolumeFile file, uint? group)
    {
        int slash = file.Path.LastIndexOf('/');
        using DirectoryHandle folder = fresh.MakeDirectory(slash < 0 ? "" : file.Path[..slash], Folder);
        // CreateNew does not follow links.
        using var stream = new FileStream(Path.Combine(folder.Path, file.Path[(slash + 1)..]), FileMode.CreateNew, FileAccess.Write);
        stream.Write(file.Bytes.Span);
        var mode = (UnixFileMode)(file.Mode & 0b111_111_111);
        if (group is not null) mode |= UnixFileMode.UserRead | UnixFileMode.GroupRead;
        if (group is not null || file.Owner is not null) HostCalls.ChangeOwner(stream.SafeFileHandle, file.Owner, group);
        File.SetUnixFileMode(stream.SafeFileHandle, mode);
        // A file that a power cut has emptied would never be written again, because its folder has the right name.
        stream.Flush(flushToDisk: true);
        if (slash >= 0) HostCalls.SyncDirectory(folder.Path);
    }

    /// <summary>Creates one link for each top-level name. Removes old names and old contents.</summary>
    private static void Show(DirectoryHandle volume, string current, SortedSet<string> shown)
    {
        foreach (string top in shown)
        {
            string place = Path.Combine(volume.Path, top), target = Path.Combine(Data, top);
            if (new FileInfo(place).LinkTarget == target) continue;
            volume.Delete(top);
            File.CreateSymbolicLink(place, target);
        }
        foreach (string entry in Directory.EnumerateFileSystemEntries(volume.Path))
        {
            string own = Path.GetFileName(entry);
            if (own != Data && own != current && !shown.Contains(own)) volume.Delete(own);
        }
    }
}
