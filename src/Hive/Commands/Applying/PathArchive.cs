using System.Formats.Tar;
using Hive.Images.Volumes;
using Hive.Transfer.Reading;

namespace Hive.Commands.Applying;

/// <summary>Packs a path that a Compose file mounts: the content of a folder, or a file under its own name.</summary>
internal static class PathArchive
{
    /// <summary>After a failure the archive has no end, so a node keeps nothing of it.</summary>
    public static void Pack(string source, Stream archive, CancellationToken cancellation)
    {
        try
        {
            string resolved = LocalProjectFiles.Resolve(source);
            if (Directory.Exists(resolved)) VolumeArchive.Pack(resolved, archive, cancellation);
            else PackFile(resolved, Path.GetFileName(source), archive);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RefusalException($"cannot copy {source}: {failure.Message}");
        }
    }

    private static void PackFile(string path, string name, Stream archive)
    {
        var tar = new TarWriter(archive, leaveOpen: true);
        tar.WriteEntry(path, name);
        // This writes the end of the archive, so it must not run after a failure.
        tar.Dispose();
    }
}
