using System.Diagnostics;
using Hive.Drone.Journal;
using Hive.Platform;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Shell;

/// <summary>
/// The journal file. It is append-only, is synced before any order is carried out, and is compacted
/// when it has grown. Only the drone's loop uses it. If the disk is full, the drone goes on without
/// the file, because it must stop pods to make room. The whole state is written when there is room again.
/// </summary>
public sealed class DroneJournal : IDisposable
{
    /// <summary>
    /// The journal is compacted if it is larger than this and four times as large as after the last
    /// compaction.
    /// </summary>
    public const long CompactAbove = 1 << 20;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);
    private readonly string _path;
    private readonly ILogger? _log;
    private SafeFileHandle _file;
    private long _length;

    /// <summary>Zero until this process has compacted, because the file that it found may be mostly outdated entries.</summary>
    private long _compactedLength;

    /// <summary>When the last write failed. Null if the file contains all entries.</summary>
    private long? _failedAt;

    private DroneJournal(string path, SafeFileHandle file, long length, JournalState state, ILogger? log)
    {
        _log = log;
        _path = path;
        _file = file;
        _length = length;
        State = state;
        Activity = new DiskActivity(Path.GetDirectoryName(path)!);
    }

    internal DiskActivity Activity { get; }

    /// <summary>The state that results from all entries so far.</summary>
    public JournalState State { get; }

    /// <summary>Opens or creates the journal. Removes an incomplete entry at the end.</summary>
    /// <exception cref="InvalidDataException">The file is damaged. The message says where.</exception>
    public static DroneJournal Open(string directory, string bootId, ILogger? log = null)
    {
        Directory.CreateDirectory(directory);
        string path = Path.Combine(directory, "drone.journal");
        byte[] bytes = File.Exists(path) ? SystemFile.ReadBytes(path) : [];
        var state = new JournalState();
        List<JournalEntry> entries = JournalCodec.Decode(bytes, out int good);
        foreach (JournalEntry entry in entries) state.Apply(entry);
        SafeFileHandle file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.Read);
        if (good < bytes.Length) RandomAccess.SetLength(file, good);
        var journal = new DroneJournal(path, file, good, state, log);
        if (good == 0) HostCalls.SyncDirectory(directory);
        if (state.BootId != bootId) journal.Append([new JournalEntry.Booted(bootId)]);
        return journal;
    }

    /// <summary>Returns when the entries are on disk, or when they cannot be written, which is logged.</summary>
    public void Append(IReadOnlyCollection<JournalEntry> entries)
    {
        foreach (JournalEntry entry in entries) State.Apply(entry);
        bool isBehind = _failedAt is not null;
        bool isDue = _failedAt is { } at ? Stopwatch.GetElapsedTime(at) >= RetryAfter : entries.Count > 0;
        if (!isDue) return;
        string? problem = Activity.Try(isBehind ? Compact : () => Write(entries));
        _failedAt = problem is null ? null : Stopwatch.GetTimestamp();
        if (isBehind && problem is null) _log?.Notice("the drone's journal is written again");
        if (!isBehind && problem is not null)
        {
            _log?.Notice($"the drone's journal cannot be written, and its pods go on without it: {problem}");
        }
    }

    private void Write(IReadOnlyCollection<JournalEntry> entries)
    {
        using var batch = new MemoryStream();
        foreach (JournalEntry entry in entries) batch.Write(JournalCodec.Encode(entry));
        RandomAccess.Write(_file, batch.GetBuffer().AsSpan(0, (int)batch.Length), _length);
        HostCalls.SyncData(_file, _path);
        _length += batch.Length;
        if (_length > CompactAbove && _length > 4 * _compactedLength) Compact();
    }

    private void Compact()
    {
        string next = _path + ".new";
        using (SafeFileHandle file = File.OpenHandle(next, FileMode.Create, FileAccess.Write))
        {
            long at = 0;
            foreach (JournalEntry entry in State.Compacted())
            {
                byte[] frame = JournalCodec.Encode(entry);
                RandomAccess.Write(file, frame, at);
                at += frame.Length;
            }
            HostCalls.SyncData(file, _path);
            _length = _compactedLength = at;
        }
        _file.Dispose();
        WholeFiles.Rename(next, _path);
        _file = File.OpenHandle(_path, FileMode.Open, FileAccess.ReadWrite, FileShare.Read);
    }

    public void Dispose() => _file.Dispose();
}
