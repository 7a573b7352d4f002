using Hive.Journal;
using Hive.Primitives;
using Hive.Raft;
using Hive.Simulation.World;

namespace Hive.Simulation.Machines;

/// <summary>
/// The disk of one member. Synced data is kept, unless a fault damages or misplaces it. In a crash,
/// each unsynced write leaves any subset of its 512-byte sectors on the device. Of the unsynced
/// creations, renames and deletions, only the first ones survive. A disk can be full for some time.
/// </summary>
internal sealed class SimDisk(SimRandom random) : IDisk
{
    /// <summary>The member's mark, which lies outside its folder.</summary>
    public const string MarkFile = "pki/mark";

    /// <summary>The member's copy of the membership, beside its mark.</summary>
    public const string RosterFile = MarkFile + Queen.Storage.Roster.Extension;

    private SortedDictionary<string, SimFile> _names = new(StringComparer.Ordinal);
    private SortedDictionary<string, SimFile> _durableNames = new(StringComparer.Ordinal);
    private readonly List<(string Directory, string Name, SimFile? File)> _unsynced = [];

    /// <summary>Free space in bytes; almost unlimited unless a fault filled the disk.</summary>
    public long Room { get; set; } = long.MaxValue / 2;

    /// <summary>A write fails, which ends a real queen.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>The range of the time that each sync of the journal takes in addition. Null on a fast disk.</summary>
    public (TimeSpan Shortest, TimeSpan Longest)? SyncTime { get; set; }

    public TimeSpan DrawSyncTime() => SyncTime is { } time ? random.Between(time.Shortest, time.Longest) : TimeSpan.Zero;

    public long Syncs { get; set; }

    public Mutant Mutant { get; init; }

    public DiskStatus CreateDirectory(string path) => DiskStatus.Ok;

    public IReadOnlyList<string> List(string directory)
    {
        var names = new List<string>();
        string prefix = directory + "/";
        foreach (string name in _names.Keys)
            if (name.StartsWith(prefix, StringComparison.Ordinal)) names.Add(name[prefix.Length..]);
        return names;
    }

    public IDiskFile? Open(string path, bool writable) => _names.TryGetValue(path, out var file) ? new Handle(this, file) : null;

    public DiskStatus Create(string path, long preallocateBytes, out IDiskFile? file)
    {
        file = null;
        if (preallocateBytes > Room) return DiskStatus.NoSpace;
        Room -= preallocateBytes;
        var made = new SimFile((int)preallocateBytes);
        Name(path, made);
        file = new Handle(this, made);
        return DiskStatus.Ok;
    }

    public void Rename(string from, string to)
    {
        var file = _names[from];
        // A rename is atomic, so the file has its new name if it has lost the old one.
        Name(to, file);
        Name(from, null);
    }

    public void Delete(string path)
    {
        if (!_names.TryGetValue(path, out var file)) return;
        Room += file.Length;
        Name(path, null);
    }

    public void SyncDirectory(string path)
    {
        Syncs++;
        if (Mutant == Mutant.DirectorySyncForgotten) return;
        for (int i = 0; i < _unsynced.Count; i++)
            if (_unsynced[i].Directory == path) Set(_durableNames, _unsynced[i].Name, _unsynced[i].File);
        _unsynced.RemoveAll(u => u.Directory == path);
    }

    public long FreeBytes() => Room;

    /// <summary>The power fails. Only the data on the device remains.</summary>
    public void Crash()
    {
        int reached = random.Below(_unsynced.Count + 1);
        for (int i = 0; i < reached; i++) Set(_durableNames, _unsynced[i].Name, _unsynced[i].File);
        _unsynced.Clear();
        var survivors = new SortedDictionary<string, SimFile>(StringComparer.Ordinal);
        foreach (var (name, file) in _durableNames)
        {
            file.Crash(random);
            survivors.Add(name, file);
        }
        _names = survivors;
        _durableNames = new SortedDictionary<string, SimFile>(survivors, StringComparer.Ordinal);
    }

    /// <summary>
    /// Flips bits in durable data of the used files in a directory. Returns true if there was data
    /// to damage.
    /// </summary>
    public bool Rot(string directory)
    {
        List<SimFile> candidates = DataFiles(directory);
        return candidates.Count > 0 && random.Pick(candidates).Rot(random);
    }

    /// <summary>
    /// Simulates that an earlier write went to a wrong position. The right position has its old
    /// content, and the wrong one has foreign data.
    /// </summary>
    public bool Misdirect(string directory)
    {
        List<SimFile> candidates = DataFiles(directory);
        return candidates.Count > 0 && random.Pick(candidates).MoveTo(random.Pick(candidates), random);
    }

    /// <summary>The generation is written once, so these faults cannot hit it. <see cref="AmnesiaNemesis"/> damages it.</summary>
    private List<SimFile> DataFiles(string directory) => [.. _durableNames
        .Where(pair => pair.Key.StartsWith(directory + "/", StringComparison.Ordinal) && pair.Key != JournalGeneration.Path)
        .Select(pair => pair.Value)];

    /// <summary>The names of all files. The methods from here to <see cref="Restore"/> are for a machine that is off.</summary>
    public IReadOnlyList<string> Files => [.. _names.Keys];

    /// <summary>The names of the files in the member's folder.</summary>
    public IReadOnlyList<string> Folder => [.. _names.Keys.Where(name => !name.StartsWith("pki/", StringComparison.Ordinal))];

    public SimFile this[string name] => _names[name];

    public void Put(string name, SimFile file) => _names[name] = _durableNames[name] = file.Copy();

    public void Lose(string name)
    {
        Set(_names, name, null);
        Set(_durableNames, name, null);
    }

    /// <summary>A copy of the member's folder as a program sees it now, without the mark.</summary>
    public IReadOnlyList<(string Name, SimFile File)> CopyFolder() => [.. Folder.Select(name => (name, _names[name].Copy()))];

    /// <summary>Replaces the member's folder.</summary>
    public void Restore(IReadOnlyList<(string Name, SimFile File)> copy)
    {
        foreach (string name in Folder) Lose(name);
        foreach (var (name, file) in copy) Put(name, file);
    }

    /// <summary>The process ends, but the machine stays on. So the kernel writes what was not synced.</summary>
    public void WriteBack()
    {
        foreach (var (_, name, file) in _unsynced) Set(_durableNames, name, file);
        _unsynced.Clear();
        foreach (SimFile file in _durableNames.Values) file.Sync();
    }

    /// <summary>All readable entries in the journal, with their positions.</summary>
    public List<(EntryId Id, SimFile File, int At, int Size)> JournalEntries()
    {
        var found = new List<(EntryId, SimFile, int, int)>();
        foreach (var (name, file) in _durableNames)
        {
            if (!name.StartsWith(Segment.Directory + "/", StringComparison.Ordinal)
                || !Segment.TryParse(name[(Segment.Directory.Length + 1)..], out ulong number))
            {
                continue;
            }
            foreach (var (id, at, size) in file.Entries(number)) found.Add((id, file, at, size));
        }
        return found;
    }

    private void Name(string path, SimFile? file)
    {
        Set(_names, path, file);
        _unsynced.Add((path[..Math.Max(0, path.LastIndexOf('/'))], path, file));
    }

    private static void Set(SortedDictionary<string, SimFile> names, string name, SimFile? file)
    {
        if (file is null) names.Remove(name);
        else names[name] = file;
    }

    private sealed class Handle(SimDisk disk, SimFile file) : IDiskFile
    {
        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public DiskStatus Write(long offset, ReadOnlySpan<byte> bytes)
        {
            long growth = Math.Max(0, offset + bytes.Length - file.Length);
            if (disk.IsReadOnly) throw new SimulatedCrash("a read-only disk");
            if (growth > disk.Room) return DiskStatus.NoSpace;
            disk.Room -= growth;
            file.Write((int)offset, bytes);
            return DiskStatus.Ok;
        }

        public void SyncData()
        {
            disk.Syncs++;
            if (disk.Mutant != Mutant.SyncForgotten) file.Sync();
        }

        public void Dispose()
        {
        }
    }
}
