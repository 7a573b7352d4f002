using System.Formats.Tar;
using Hive.Platform;

namespace Hive.Commands.Streams;

/// <summary>The local end of <c>hive cp</c>. What a container sends cannot change anything outside the target.</summary>
internal static class CopyArchive
{
    private const UnixFileMode Permissions = (UnixFileMode)0b111_111_111;

    /// <param name="isFolder">If false, the archive's first file becomes the target.</param>
    public static async Task UnpackAsync(Stream archive, string target, bool isFolder, CancellationToken cancellation)
    {
        string root = Path.TrimEndingDirectorySeparator(Path.GetFullPath(target));
        var written = new HashSet<string>();
        await using var tar = new TarReader(archive, leaveOpen: true);
        while (await tar.GetNextEntryAsync(copyData: false, cancellation) is { } entry)
        {
            string path = isFolder ? Inside(root, entry.Name) : root;
            if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile)
            {
                await WriteAsync(entry.DataStream ?? Stream.Null, entry.Length, entry.Mode, path, cancellation);
                written.Add(path);
            }
            else if (entry.EntryType == TarEntryType.HardLink && written.Contains(Inside(root, entry.LinkName)))
            {
                await using FileStream first = SystemFile.Open(Inside(root, entry.LinkName));
                await WriteAsync(first, first.Length, entry.Mode, path, cancellation);
            }
            else if (entry.EntryType == TarEntryType.Directory)
            {
                Directory.CreateDirectory(path, (entry.Mode & Permissions) | PrivateFiles.OwnerFolder);
            }
            else await Console.Error.WriteLineAsync($"Warning: {entry.Name} is a link or a device, and is not copied");
            if (!isFolder) return;
        }
    }

    private static string Inside(string root, string name)
    {
        string path = root;
        foreach (string part in name.Split('/').Where(part => part is not ("" or ".")))
        {
            path = Path.Combine(path, part);
            if (part == ".." || new FileInfo(path).LinkTarget is not null) throw new InvalidDataException($"{name} leads out of {root}");
        }
        return path;
    }

    /// <summary>An existing file is replaced only by a whole one, which gets no wider rights.</summary>
    private static async Task WriteAsync(Stream content, long length, UnixFileMode mode, string path, CancellationToken cancellation)
    {
        if (HostCalls.TypeOf(path) is not (UnixFileType.None or UnixFileType.Regular)) throw new IOException($"{path} is not a plain file");
        if (File.Exists(path)) mode = File.GetUnixFileMode(path);
        string unfinished = Path.Combine(Path.GetDirectoryName(path)!, $".hive-cp-{Environment.ProcessId}");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, UnixCreateMode = mode & Permissions };
        try
        {
            await using (var file = new FileStream(unfinished, options))
            {
                await content.CopyToAsync(file, cancellation);
                if (file.Length != length) throw new EndOfStreamException($"the connection has ended in the middle of {path}");
            }
            WholeFiles.Rename(unfinished, path, Durability.Cache("the container keeps the original"));
        }
        finally
        {
            File.Delete(unfinished);
        }
    }
}
