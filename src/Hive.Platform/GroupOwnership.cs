using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>
/// Gives a tree of files to a group, which may then read and write all of it. Follows no link and
/// enters no mount, even while others change the tree.
/// </summary>
public static class GroupOwnership
{
    private const int MaxDepth = 512;
    private const UnixFileMode OfFile = (UnixFileMode)0b110_110_000, OfFolder = (UnixFileMode)0b111_111_000 | UnixFileMode.SetGroup;

    /// <summary>True if a folder is as <see cref="Give"/> leaves it.</summary>
    public static bool IsGiven(string folder, uint group) =>
        HostCalls.GroupOf(folder) == group && (File.GetUnixFileMode(folder) & OfFolder) == OfFolder;

    /// <summary>Changes the top folder last, so that <see cref="IsGiven"/> stays false after an interruption.</summary>
    /// <exception cref="IOException">A file cannot be changed.</exception>
    public static void Give(string folder, uint group, CancellationToken cancellation)
    {
        using SafeFileHandle top = PathCalls.Open(null, folder, PathCalls.DirectoryOnly);
        Give(top, group, PathCalls.MountOf(top), 0, cancellation);
    }

    private static void Give(SafeFileHandle file, uint group, int mount, int depth, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        string path = DirectoryHandle.PathOf(file);
        UnixFileType type = HostCalls.TypeOf(path);
        if (type == UnixFileType.Link || PathCalls.MountOf(file) != mount) return;
        if (type == UnixFileType.Directory)
        {
            if (depth == MaxDepth) throw new IOException($"its folders are nested more than {MaxDepth} deep");
            foreach (string entry in FileNames.In(path).ToArray())
            {
                using SafeFileHandle? inner = TryOpen(file, entry);
                if (inner is not null) Give(inner, group, mount, depth + 1, cancellation);
            }
        }
        // Read first, because a change of the group clears the set-user-id bit.
        UnixFileMode mode = File.GetUnixFileMode(path), wanted = mode | (type == UnixFileType.Directory ? OfFolder : OfFile);
        if (mode == wanted && HostCalls.GroupOf(path) == group) return;
        HostCalls.ChangeGroup(path, group);
        File.SetUnixFileMode(path, wanted);
    }

    /// <summary>Null if the file was deleted meanwhile.</summary>
    private static SafeFileHandle? TryOpen(SafeFileHandle folder, string name)
    {
        try
        {
            return PathCalls.Open(folder, name, PathCalls.NoFollow);
        }
        catch (FileNotFoundException)
        {
            return null;
        }
    }
}
