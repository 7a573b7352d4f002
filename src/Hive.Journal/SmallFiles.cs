using Hive.Primitives;

namespace Hive.Journal;

/// <summary>Files that are read and written as a whole.</summary>
public static class SmallFiles
{
    private const int MaxBytes = 4096;

    /// <summary>The beginning of a file. Null if there is none.</summary>
    public static byte[]? ReadSmall(this IDisk disk, string path)
    {
        using IDiskFile? file = disk.Open(path, writable: false);
        if (file is null) return null;
        byte[] bytes = new byte[MaxBytes];
        return bytes[..file.Read(0, bytes)];
    }

    /// <summary>Creates or replaces a file durably. After a crash it has its old or its new content.</summary>
    public static DiskStatus Replace(this IDisk disk, string path, ReadOnlySpan<byte> content)
    {
        string unfinished = path + ".new";
        if (disk.Create(unfinished, 0, out IDiskFile? file) != DiskStatus.Ok) return DiskStatus.NoSpace;
        DiskStatus written;
        using (file)
        {
            written = file!.Write(0, content);
            if (written == DiskStatus.Ok) file.SyncData();
        }
        if (written != DiskStatus.Ok)
        {
            disk.Delete(unfinished);
            return written;
        }
        disk.Rename(unfinished, path);
        disk.SyncDirectory(path[..Math.Max(0, path.LastIndexOf('/'))]);
        return DiskStatus.Ok;
    }
}
