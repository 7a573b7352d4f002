using System.Globalization;
using System.Text;
using Hive.Journal;
using Hive.Primitives;

namespace Hive.Queen.Storage;

/// <summary>
/// Keeps the files of a member whose history differed from that of the cluster. They may hold the only
/// copy of acknowledged writes, so only an administrator removes them. Each numbered folder has the
/// layout of a member's folder.
/// </summary>
internal static class DivergedFiles
{
    public const string Directory = "diverged";

    /// <summary>The file <c>N.txt</c> explains the folder <c>N</c>. It is named <c>N.moving</c> until all files are there.</summary>
    private const string NoteExtension = ".txt", MovingExtension = ".moving";

    /// <summary>Says which writes the files have, from the member's stop until its next start moves them.</summary>
    private const string Pending = Directory + "/next.writes";

    private static ReadOnlySpan<byte> Note =>
        "The folder with this number has the files of a queen whose history differed from that of its cluster.\n"u8;

    /// <summary>Says which writes are kept, as far as that is known. Returns null if no files are kept.</summary>
    public static string? Describe(IDisk disk)
    {
        string[] notes = [.. disk.List(Directory).Where(name => name.EndsWith(NoteExtension, StringComparison.Ordinal)).Order()];
        if (notes.Length == 0) return null;
        IEnumerable<string> Writes(string note) =>
            Encoding.UTF8.GetString(disk.ReadSmall($"{Directory}/{note}") ?? []).Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1);
        return string.Join(". ", notes.SelectMany(Writes));
    }

    /// <summary>Makes sure that the member never uses its files again. Its next start calls <see cref="Keep"/>.</summary>
    /// <param name="writes">One sentence for the note. Without space, it is left out.</param>
    public static DiskStatus Condemn(IDisk disk, EndMark mark, string writes)
    {
        if (mark.SetCondemned(true) != DiskStatus.Ok) return DiskStatus.NoSpace;
        if (disk.CreateDirectory(Directory) == DiskStatus.Ok) disk.Replace(Pending, Encoding.UTF8.GetBytes(writes + "\n"));
        return DiskStatus.Ok;
    }

    /// <summary>Moves journal and snapshots. The mark stays condemned until all have moved.</summary>
    public static DiskStatus Keep(IDisk disk, SnapshotFiles snapshots, EndMark mark)
    {
        Invariant.Check(mark.IsCondemned);
        string[] files = [.. Journal.Journal.Files(disk), .. snapshots.Files];
        string[] sources = [.. files.Select(file => Path.GetDirectoryName(file)!).Distinct()];
        string folder = FindFolder(disk, files);
        string[] targets = [.. sources.Select(source => $"{folder}/{source}")];
        foreach (string directory in (string[])[Directory, folder, .. targets])
        {
            if (disk.CreateDirectory(directory) != DiskStatus.Ok) return DiskStatus.NoSpace;
        }
        byte[] note = [.. Note, .. disk.ReadSmall(Pending) ?? []];
        if (disk.Replace(folder + MovingExtension, note) != DiskStatus.Ok) return DiskStatus.NoSpace;
        foreach (string file in files) disk.Rename(file, $"{folder}/{file}");
        foreach (string directory in targets.Concat(sources)) disk.SyncDirectory(directory);
        disk.Rename(folder + MovingExtension, folder + NoteExtension);
        disk.Delete(Pending);
        disk.SyncDirectory(Directory);
        return mark.SetCondemned(false);
    }

    /// <summary>Finds an unused folder, or that of an interrupted move. No file in it would be replaced.</summary>
    private static string FindFolder(IDisk disk, string[] files)
    {
        for (int number = 1; ; number++)
        {
            string folder = string.Create(CultureInfo.InvariantCulture, $"{Directory}/{number}");
            IReadOnlyList<string> KeptBeside(string file) => disk.List($"{folder}/{Path.GetDirectoryName(file)}");
            bool isUnused = files.All(file => KeptBeside(file).Count == 0);
            bool isInterrupted = disk.List(Directory).Contains(Path.GetFileName(folder) + MovingExtension);
            bool wouldReplace = files.Any(file => KeptBeside(file).Contains(Path.GetFileName(file)));
            if (isUnused || (isInterrupted && !wouldReplace)) return folder;
        }
    }
}
