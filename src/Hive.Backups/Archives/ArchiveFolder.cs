using System.Globalization;
using System.Text.Json;
using Hive.Configuration;
using Hive.Platform;
using Hive.Queen.Archive;

namespace Hive.Backups.Archives;

/// <summary>
/// An archive: a folder with chains in the order of their creation. A new chain is started when the
/// log of the last one is long or has a gap. A chain's folder gets its final name only after its
/// content is durable.
/// </summary>
internal sealed class ArchiveFolder(string path)
{
    private const string Unfinished = ".new", Dropped = ".old", LockName = "lock";

    public string Path { get; } = path;

    /// <summary>The chains, oldest first.</summary>
    /// <exception cref="UsageException">A chain cannot be read.</exception>
    public IReadOnlyList<ArchiveChain> Chains => Directory.Exists(Path)
        ? [.. Directory.EnumerateDirectories(Path)
            .Where(d => int.TryParse(System.IO.Path.GetFileName(d), NumberStyles.None, CultureInfo.InvariantCulture, out _))
            .Order(StringComparer.Ordinal).Select(ArchiveChain.Open)]
        : [];

    /// <summary>Creates the folder and locks it for one archiver.</summary>
    /// <exception cref="UsageException">It cannot be created, or another archiver is using it.</exception>
    public IDisposable Lock()
    {
        try
        {
            Directory.CreateDirectory(Path, PrivateFiles.OwnerFolder);
            if (Chains.Count == 0 && Directory.EnumerateFileSystemEntries(Path).Any(e => !IsOwn(e)))
            {
                throw new UsageException($"{Path} contains other files than an archive; use a separate folder");
            }
            FileStream held = PrivateFiles.Open(System.IO.Path.Combine(Path, LockName), FileMode.OpenOrCreate, FileShare.None);
            PrivateFiles.Restrict(Path);
            return held;
        }
        catch (IOException taken) when (taken is not DirectoryNotFoundException and not PathTooLongException && Directory.Exists(Path))
        {
            throw new UsageException($"{Path} is being written by another `hive archive`");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{Path} cannot be used: {failure.Message}");
        }
    }

    /// <summary>Creates an empty temporary folder for the base of a new chain.</summary>
    public string Prepare()
    {
        string place = NextName() + Unfinished;
        FileTree.Delete(place);
        PrivateFiles.CreateFolder(place);
        return place;
    }

    /// <summary>Makes the temporary folder, with its durable base, the newest chain.</summary>
    public ArchiveChain Begin(string place, ChainStart start, ClusterId cluster)
    {
        WholeFiles.Write(System.IO.Path.Combine(place, ArchiveChain.StartName),
            JsonSerializer.SerializeToUtf8Bytes(start, ChainStartJson.Default.ChainStart));
        WholeFiles.Write(System.IO.Path.Combine(place, ArchiveChain.LogName(start.Position.Index)),
            ArchiveFormat.Encode(new ArchiveHeader(cluster, start.Position)));
        string folder = place[..^Unfinished.Length];
        WholeFiles.Place(place, folder);
        return ArchiveChain.Open(folder);
    }

    /// <summary>Deletes chains that are not needed for any revision after this time.</summary>
    /// <returns>The deleted chains.</returns>
    public IReadOnlyList<ArchiveChain> DropBefore(DateTime time)
    {
        IReadOnlyList<ArchiveChain> chains = Chains;
        var dropped = new List<ArchiveChain>();
        for (int i = 0; i + 1 < chains.Count && chains[i + 1].Start.Time <= time; i++)
        {
            string gone = chains[i].Folder + Dropped;
            WholeFiles.Rename(chains[i].Folder, gone);
            FileTree.Delete(gone);
            dropped.Add(chains[i]);
        }
        return dropped;
    }

    private string NextName()
    {
        IReadOnlyList<ArchiveChain> chains = Chains;
        int number = chains.Count == 0 ? 1 : int.Parse(chains[^1].Name, CultureInfo.InvariantCulture) + 1;
        return System.IO.Path.Combine(Path, number.ToString("d6", CultureInfo.InvariantCulture));
    }

    private static bool IsOwn(string entry) =>
        entry.EndsWith(Unfinished, StringComparison.Ordinal) || entry.EndsWith(Dropped, StringComparison.Ordinal)
            || System.IO.Path.GetFileName(entry) == LockName;
}
