using Hive.Configuration;
using Hive.Journal;
using Hive.Platform;
using Hive.Queen.Archive;

namespace Hive.Backups.Archives;

/// <summary>
/// Appends to the newest chain of an archive. When <see cref="Append"/> returns, the data is
/// durable.
/// </summary>
internal sealed class ChainWriter : IDisposable
{
    /// <summary>A log file is closed when it has this size, so that files are easy to copy.</summary>
    private const long FileBytes = 64 << 20;

    /// <summary>Number of bytes that are checked at once.</summary>
    private const int ScanBytes = 64 << 10;

    private readonly ArchiveChain _chain;
    private readonly ClusterId _cluster;
    private FileStream _file;

    private ChainWriter(ArchiveChain chain, ClusterId cluster, FileStream file, LogPosition last)
    {
        (_chain, _cluster, _file, Last) = (chain, cluster, file, last);
        foreach (string log in chain.Logs) LogBytes += new FileInfo(log).Length;
    }

    /// <summary>The last entry in the chain.</summary>
    public LogPosition Last { get; private set; }

    /// <summary>Size of the log after the base.</summary>
    public long LogBytes { get; private set; }

    /// <summary>
    /// Opens the last file of the chain. Removes an incomplete record at its end; the cluster
    /// usually still has the entry, otherwise the next copy reports a gap. Returns null, without
    /// changes, if the file is damaged elsewhere.
    /// </summary>
    /// <exception cref="UsageException">The chain belongs to another cluster.</exception>
    public static ChainWriter? Open(ArchiveChain chain, ClusterId cluster, out string problem)
    {
        problem = $"{chain.Folder} has no log";
        if (chain.Logs is not [.., var name]) return null;
        var file = new FileStream(name, FileMode.Open, FileAccess.ReadWrite);
        ChainWriter? opened = null;
        try
        {
            problem = $"{name} is damaged at its beginning";
            if (ArchiveReader.ReadHeader(file) is not { } header) return null;
            if (header.Cluster != cluster)
            {
                throw new UsageException(
                    $"{chain.Folder} belongs to cluster {header.Cluster}, but the running cluster is {cluster}: use a separate archive for each cluster (a restored cluster is a new one)");
            }
            var reader = new ArchiveReader(file, header.After);
            while (reader.Next() is not null) { }
            long end = ArchiveFormat.HeaderBytes + reader.Position;
            problem = $"{name} {reader.Problem} at byte {end}";
            if (reader.Problem is not null && !reader.IsCutOff && !IsZero(file, end)) return null;
            file.SetLength(end);
            file.Seek(0, SeekOrigin.End);
            return opened = new ChainWriter(chain, cluster, file, reader.Last);
        }
        catch (UnknownFormatException later)
        {
            throw new UsageException($"{name}: {later.Message}");
        }
        finally
        {
            if (opened is null) file.Dispose();
        }
    }

    /// <summary>Checks and appends records from a queen.</summary>
    /// <exception cref="UsageException">They do not continue the chain. Nothing was written.</exception>
    public void Append(byte[] records)
    {
        var reader = new ArchiveReader(new MemoryStream(records, writable: false), Last);
        while (reader.Next() is not null) { }
        if (reader.Problem is { } problem) throw new UsageException($"the data that the queen sent after entry {Last.Index} {problem}");
        if (_file.Length > FileBytes) GoOn();
        _file.Write(records);
        _file.Flush(flushToDisk: true);
        Last = reader.Last;
        LogBytes += records.Length;
    }

    public void Dispose() => _file.Dispose();

    /// <summary>
    /// True if the rest of the file is zeros. This happens if space was allocated but not written
    /// before a power failure.
    /// </summary>
    private static bool IsZero(FileStream file, long from)
    {
        file.Seek(from, SeekOrigin.Begin);
        byte[] block = new byte[ScanBytes];
        for (int read; (read = file.Read(block)) > 0;)
        {
            if (block.AsSpan(0, read).ContainsAnyExcept((byte)0)) return false;
        }
        return true;
    }

    private void GoOn()
    {
        // The file must never be empty under its final name, because an empty file would look damaged.
        string name = Path.Combine(_chain.Folder, ArchiveChain.LogName(Last.Index)), unfinished = name + ".new";
        FileStream next = PrivateFiles.Open(unfinished, FileMode.Create);
        next.Write(ArchiveFormat.Encode(new ArchiveHeader(_cluster, Last)));
        next.Flush(flushToDisk: true);
        WholeFiles.Rename(unfinished, name);
        _file.Dispose();
        _file = next;
        LogBytes += ArchiveFormat.HeaderBytes;
    }
}
