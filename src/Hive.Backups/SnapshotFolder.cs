using System.Globalization;
using Hive.Configuration;
using Hive.Platform;
using Hive.Store;

namespace Hive.Backups;

/// <summary>A snapshot that a queen keeps. Its name is <c>NUMBER-WALLTIME-LOGSECONDS.snap</c>.</summary>
internal sealed record KeptSnapshot(string File, long Number, BackupTime Time, long Bytes);

/// <summary>The scheduled snapshots of one queen. Their numbers order them, so that a wrong clock cannot.</summary>
internal sealed class SnapshotFolder(string path)
{
    public const string Ending = ".backups";
    private const string FileEnding = ".snap", WallForm = "yyyyMMdd'T'HHmmss'Z'";

    public string Path { get; } = path;

    /// <summary>Beside the queen's folder, so that the snapshots stay when that folder is emptied.</summary>
    public static SnapshotFolder Of(ClusterFile cluster, QueenEntry queen) =>
        new(System.IO.Path.Combine(cluster.DataFolder, queen.Name + Ending));

    /// <summary>Oldest first. Files with other names are the user's, and are left alone.</summary>
    public List<KeptSnapshot> List() => Directory.Exists(Path)
        ? [.. new DirectoryInfo(Path).EnumerateFiles("*" + FileEnding).Select(Read).OfType<KeptSnapshot>().OrderBy(kept => kept.Number)]
        : [];

    /// <summary>Adds a snapshot, and deletes the oldest ones beyond the bounds. The newest goes only when it has a successor.</summary>
    /// <exception cref="BackupException">The disk has too little room, or the file is not the state.</exception>
    public async Task<KeptSnapshot> AddAsync(StoreSnapshot state, BackupTime now, int count, CancellationToken cancellation)
    {
        PrivateFiles.CreateFolder(Path);
        foreach (string left in Directory.GetFiles(Path, "*" + FileEnding + VerifiedSnapshot.Unfinished)) File.Delete(left);
        List<KeptSnapshot> kept = List();
        long number = (kept.LastOrDefault()?.Number ?? 0) + 1;
        string file = System.IO.Path.Combine(Path, string.Create(CultureInfo.InvariantCulture,
            $"{number:d6}-{now.Wall.ToString(WallForm, CultureInfo.InvariantCulture)}-{now.Log / TimeSpan.TicksPerSecond}{FileEnding}"));
        await VerifiedSnapshot.WriteAsync(state, file, DeleteOldest, cancellation);
        kept.Add(new KeptSnapshot(file, number, now, new FileInfo(file).Length));
        long room = DiskCalls.SpaceAt(Path)?.Bytes / BackupLimits.DiskShare ?? long.MaxValue;
        while (kept.Count > 1 && (kept.Count > count || kept.Sum(one => one.Bytes) > room)) DeleteOldest();
        return kept[^1];

        bool DeleteOldest()
        {
            if (kept.Count < 2) return false;
            File.Delete(kept[0].File);
            kept.RemoveAt(0);
            return true;
        }
    }

    private static KeptSnapshot? Read(FileInfo file) => file.Name[..^FileEnding.Length].Split('-') is [var first, var second, var third]
        && uint.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out uint number)
        && DateTime.TryParseExact(second, WallForm, CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, out DateTime wall)
        && uint.TryParse(third, NumberStyles.None, CultureInfo.InvariantCulture, out uint seconds)
            ? new KeptSnapshot(file.FullName, number, new BackupTime(wall, seconds * TimeSpan.TicksPerSecond), file.Length)
            : null;
}
