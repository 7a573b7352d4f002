using System.Runtime.InteropServices;
using System.Text;

namespace Hive.Platform;

/// <summary>
/// The one way to replace a file or folder: write it beside its place, sync it, rename it, and sync
/// the folder. Readers see the old or the new content. When a method returns, the new content
/// survives a power cut. The framework's renames are banned by <c>BannedSymbols.Renames.txt</c>.
/// </summary>
public static partial class WholeFiles
{
    /// <summary>Ends the name of a file that is still being written.</summary>
    public const string Unfinished = ".new";

    /// <summary>0644, for a file without secrets.</summary>
    public const UnixFileMode Public = PrivateFiles.OwnerFile | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const int CurrentDirectory = -100, AccessDenied = 13, Busy = 16, Exists = 17, NoSuchCall = 38;
    private const uint NoReplace = 1, Exchange = 2;

    /// <summary>Creates or replaces a file. A failed write keeps the old content.</summary>
    /// <param name="mode">The umask applies to it.</param>
    /// <param name="isShared">Others may replace the file at the same time, so each writer needs its own temporary name.</param>
    public static void Write(string path, ReadOnlySpan<byte> content, UnixFileMode mode = PrivateFiles.OwnerFile,
        Durability durability = default, bool isShared = false)
    {
        string beside = isShared ? $"{path}.{Guid.NewGuid():N}{Unfinished}" : path + Unfinished;
        try
        {
            Prepare(beside, content, mode, durability);
            Rename(beside, path, durability);
        }
        catch (IOException mounted) when (mounted.HResult == Busy)
        {
            // A file that is mounted by itself, as into a container, can only be written in place.
            File.WriteAllBytes(path, content);
            Sync(path);
            File.Delete(beside);
        }
        catch (IOException) when (File.Exists(beside))
        {
            // A part of the content would only take room on a disk that is probably full.
            File.Delete(beside);
            throw;
        }
    }

    /// <summary>Writes the text as UTF-8.</summary>
    public static void Write(string path, string text, UnixFileMode mode = PrivateFiles.OwnerFile,
        Durability durability = default, bool isShared = false) => Write(path, Encoding.UTF8.GetBytes(text), mode, durability, isShared);

    /// <summary>Syncs a file or folder that the caller has written, and gives it its name. Flush the buffers of streams first.</summary>
    /// <param name="overwrite">Whether a file or an empty folder with that name is replaced.</param>
    public static void Place(string finished, string path, bool overwrite = true)
    {
        Sync(finished);
        if (overwrite) Rename(finished, path);
        else if (TryRename(finished, path, NoReplace)) SyncParents(finished, path);
        else if (FileStatus.OfName(path) is null) Rename(finished, path);
        else throw Failure(finished, path, Exists);
    }

    /// <summary>Like <see cref="Place"/>, but also replaces a folder with content. That is deleted once the new one is durable.</summary>
    public static void ReplaceFolder(string finished, string path)
    {
        Sync(finished);
        bool exists = Path.Exists(path);
        if (exists && TryRename(finished, path, Exchange))
        {
            SyncParents(finished, path);
            FileTree.Delete(finished);
            return;
        }
        // Some file systems, such as NFS, cannot exchange two names. There the name is missing for a moment.
        string old = path + ".old";
        if (exists)
        {
            FileTree.Delete(old);
            Rename(path, old, Durability.Cache("the next rename syncs the same folder"));
        }
        Rename(finished, path);
        FileTree.Delete(old);
    }

    /// <summary>Renames a link, or something whose content is durable already. Replaces a file, a link or an empty folder.</summary>
    public static void Rename(string from, string to, Durability durability = default)
    {
        if (rename(from, to) != 0) throw Failure(from, to, Marshal.GetLastPInvokeError());
        if (durability.Syncs) SyncParents(from, to);
    }

    /// <summary>Creates a folder and its parents durably, so that a power cut cannot take a durable file away with them.</summary>
    public static void CreateFolder(string path, UnixFileMode? mode = null)
    {
        List<string> changed = [];
        for (string missing = path; !Directory.Exists(missing); missing = changed[^1]) changed.Add(ParentOf(missing));
        if (mode is { } wanted) Directory.CreateDirectory(path, wanted);
        else Directory.CreateDirectory(path);
        changed.ForEach(SyncNames);
    }

    /// <summary>Syncs a file, or a folder with everything in it. Follows no link.</summary>
    public static void Sync(string path)
    {
        UnixFileType? type = FileStatus.OfName(path)?.Type;
        if (type == UnixFileType.Regular) Libc.Sync(path);
        if (type != UnixFileType.Directory) return;
        foreach (string entry in Directory.GetFileSystemEntries(path)) Sync(entry);
        SyncNames(path);
    }

    /// <summary>Writes a file for a later <see cref="Rename"/>.</summary>
    internal static void Prepare(string beside, ReadOnlySpan<byte> content, UnixFileMode mode, Durability durability = default)
    {
        // What a crash has left would keep its mode.
        File.Delete(beside);
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = mode, BufferSize = 0 };
        using var file = new FileStream(beside, options);
        file.Write(content);
        if (durability.Syncs) file.Flush(flushToDisk: true);
    }

    private static void SyncParents(string from, string to)
    {
        SyncNames(ParentOf(to));
        if (ParentOf(from) != ParentOf(to)) SyncNames(ParentOf(from));
    }

    private static void SyncNames(string folder)
    {
        try
        {
            Libc.Sync(folder);
        }
        catch (IOException refusal) when (refusal.HResult is Libc.InvalidArgument or AccessDenied)
        {
            // Some shares have no sync of folders, and a folder without the right to read cannot be opened for one.
        }
    }

    private static string ParentOf(string path) => Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)))!;

    /// <summary>Renames in a special way. Returns false if the file system lacks it.</summary>
    private static bool TryRename(string from, string to, uint way)
    {
        if (renameat2(CurrentDirectory, from, CurrentDirectory, to, way) == 0) return true;
        int error = Marshal.GetLastPInvokeError();
        return error is Libc.InvalidArgument or NoSuchCall ? false : throw Failure(from, to, error);
    }

    private static IOException Failure(string from, string to, int error) =>
        new($"cannot rename {from} to {to}: {Marshal.GetPInvokeErrorMessage(error)}", error);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int rename(string from, string to);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int renameat2(int fromDirectory, string from, int toDirectory, string to, uint flags);
}
