using System.Globalization;
using Hive.Journal;

namespace Hive.Queen.Storage;

/// <summary>
/// Keeps the files of a member whose history differed from that of the cluster. They may hold the only
/// copy of acknowledged writes, so only an administrator removes them. Each numbered folder has the
/// layout of a member's folder.
/// </summary>
internal static class DivergedFiles
{
    public const string Directory = "diverged";

    /// <summary>The file <c>N.txt</c> explains the folder <c>N</c>. It is written first.</summary>
    private const string NoteExtension = ".txt";

    private static ReadOnlySpan<byte> Note =>
        "The folder with this number has the files of a queen whose history differed from that of its cluster.\n"u8;

    public static bool Exist(IDisk disk) => disk.List(Directory).Any(name => name.EndsWith(NoteExtension, StringComparison.Ordinal));

    /// <summary>Moves journal and snapshots. The mark stays condemned until all have moved.</summary>
    public static DiskStatus Keep(IDisk disk, SnapshotFiles snapshots, EndMark mark)
    {
        Invariant.Check(mark.IsCondemned);
        string[] files = [.. Journal.Journal.Files(disk), .. snapshots.Files];
        string[] sources = [.. files.Select(file => Path.GetDirectoryName(file)!).Distinct()];
        string folder = FindUnusedFolder(disk, sources);
        string[] targets = [.. sources.Select(source => $"{folder}/{source}")];
        foreach (string directory in (string[])[Directory, folder, .. targets])
        {
            if (disk.CreateDirectory(directory) != DiskStatus.Ok) return DiskStatus.NoSpace;
        }
        if (disk.Replace(folder + NoteExtension, Note) != DiskStatus.Ok) return DiskStatus.NoSpace;
        foreach (string file in files) disk.Rename(file, $"{folder}/{file}");
        foreach (string directory in targets.Concat(sources)) disk.SyncDirectory(directory);
        return mark.SetCondemned(false);
    }

    /// <summary>Finds the first folder in which no file would be replaced.</summary>
    private static string FindUnusedFolder(IDisk disk, string[] sources)
    {
        for (int number = 1; ; number++)
        {
            string folder = string.Create(CultureInfo.InvariantCulture, $"{Directory}/{number}");
            if (sources.All(source => disk.List($"{folder}/{source}").Count == 0)) return folder;
        }
    }
}
