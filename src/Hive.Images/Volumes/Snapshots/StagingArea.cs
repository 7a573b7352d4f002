using Hive.Images.Layers;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>The folder with the staged files of one snapshot. It bounds the disk space and the memory that they take.</summary>
/// <param name="folder">Is created with the first file. The caller deletes it.</param>
/// <param name="roomBytes">Tells how much more the folder may take.</param>
public sealed class StagingArea(string folder, Func<long> roomBytes)
{
    /// <summary>At most this many files are created before the room is read again.</summary>
    public const long FilesOfGrant = GrantBytes / InodeBytes;

    /// <summary>The memory for the lists of quiet folders. It holds some 400,000 names.</summary>
    internal const long ListMemory = 32 << 20;

    /// <summary>With entries of about 600 bytes, this is some 50,000 staged files beside those lists.</summary>
    private const long MostMemory = ListMemory + (32 << 20);

    /// <summary>The free space is read again after this many bytes.</summary>
    private const long GrantBytes = 1 << 20;

    private const long InodeBytes = 4096;

    private long _granted;
    private long _memory;
    private int _files;

    /// <summary>True if a file that should be staged is not, because the disk is short of space.</summary>
    public bool LackedRoom { get; internal set; }

    internal long RoomBytes => roomBytes();

    internal ContentMirror Mirror => field ??= new ContentMirror(Reserve);

    /// <summary>Frees the disk space at once, also while the snapshot is read.</summary>
    public void GiveUp()
    {
        LackedRoom = true;
        foreach (string path in FileNames.In(folder).Select(name => Path.Combine(folder, name)).ToArray())
        {
            try
            {
                // A reader's open handle would keep the space of a deleted file.
                using SafeFileHandle file = OpenToWrite(path);
                File.Delete(path);
                RandomAccess.SetLength(file, 0);
            }
            catch (FileNotFoundException)
            {
                // A running pass has deleted it.
            }
        }
    }

    internal static SafeFileHandle OpenToWrite(string path) =>
        File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);

    internal bool HasRoomFor(long bytes) => bytes <= GrantBytes || bytes <= roomBytes();

    /// <summary>Counts memory, or gives it back if <paramref name="bytes"/> is negative.</summary>
    internal bool TryRemember(long bytes)
    {
        if (_memory + bytes > MostMemory) return false;
        _memory += bytes;
        return true;
    }

    /// <summary>Creates an empty file, and returns its path.</summary>
    internal string AddFile()
    {
        Reserve(InodeBytes);
        if (!Directory.Exists(folder)) FileCalls.MakeFolder(folder);
        string path = Path.Combine(folder, $"{_files++}");
        FileCalls.MakeFile(path).Dispose();
        return path;
    }

    private void Reserve(long bytes)
    {
        if (_granted < bytes) _granted = Math.Min(roomBytes(), GrantBytes);
        if (_granted < bytes) throw new IOException("the staging area has no room");
        _granted -= bytes;
    }
}
