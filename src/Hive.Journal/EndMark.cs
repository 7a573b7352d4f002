using System.Buffers.Binary;
using Hive.Journal.Records;
using Hive.Primitives;

namespace Hive.Journal;

/// <summary>
/// A small file outside the journal. It states that the member has run, the number of its last
/// durable batch, and whether it has lost data. A journal that ends before that batch is damaged or
/// an old copy, and so is one of another generation. Thread-safe.
/// </summary>
/// <remarks>
/// 40 bytes, little endian: "HiveMrk3"; u64 cluster; u64 member; u64 batch; u8 <see cref="MemberMemory"/>;
/// u8 1 if the member's state must be discarded; u16 <see cref="JournalGeneration"/>; u32 CRC-32C of
/// these fields. The digit is the format level. 20 further bytes, which earlier releases ignore, hold
/// <see cref="Applied"/>: u64 index; u64 term; u32 CRC-32C of these two.
/// </remarks>
public sealed class EndMark : IDisposable
{
    private const int Bytes = 40, LevelAt = 7, GenerationAt = 34, ChecksumAt = 36;
    private const int PositionBytes = 16, AppliedBytes = PositionBytes + sizeof(uint);

    private readonly Lock _gate = new();
    private readonly IDisk _disk;
    private readonly string _path;
    private readonly JournalIdentity _identity;
    private IDiskFile? _file;
    private int _unsyncedBatches;
    private ushort _generation;
    private LogPosition _applied;
    private LogPosition _writtenApplied;

    private EndMark(IDisk disk, string path, JournalIdentity identity) => (_disk, _path, _identity) = (disk, path, identity);

    /// <summary>True if there is a file, even a damaged one. False for the mark of another member or cluster.</summary>
    public bool Exists { get; private set; }

    /// <summary>Null if the file is missing or damaged.</summary>
    public MemberMemory? Memory { get; private set; }

    /// <summary>True if the member's state must never be used again.</summary>
    public bool IsCondemned { get; private set; }

    /// <summary>The journal had this batch durably. It may have had later ones.</summary>
    public ulong Batch { get; private set; }

    /// <summary>An entry that the member has applied, or zero. A new value is stored with the next batch or sync.</summary>
    public LogPosition Applied
    {
        get
        {
            lock (_gate) return _applied;
        }
        set
        {
            lock (_gate) _applied = value;
        }
    }

    private static ReadOnlySpan<byte> Name => "HiveMrk3"u8;

    /// <summary>Reads the mark, and changes nothing.</summary>
    /// <exception cref="UnknownFormatException">A later version wrote it.</exception>
    public static EndMark Open(IDisk disk, string path, JournalIdentity identity)
    {
        var mark = new EndMark(disk, path, identity);
        using (IDiskFile? file = disk.Open(path, writable: false))
        {
            if (file is not null) mark.Read(file);
        }
        if (mark.Memory is not null) mark._file = disk.Open(path, writable: true);
        return mark;
    }

    /// <summary>Stores what the member remembers, durably. Creates the file if necessary.</summary>
    public DiskStatus Set(MemberMemory memory)
    {
        lock (_gate) return Store(memory, IsCondemned);
    }

    /// <summary>States durably that the member's files must be discarded at its next start, or that this is done.</summary>
    public DiskStatus SetCondemned(bool isCondemned)
    {
        lock (_gate) return Store(MemberMemory.Lost, isCondemned);
    }

    /// <summary>
    /// Gives the journal a new generation, durably. The mark must not claim that the member has its
    /// past, because a crash in between leaves two different generations.
    /// </summary>
    /// <param name="random">A random number. A counter would begin again when the mark is lost.</param>
    public DiskStatus BeginGeneration(IDisk journalDisk, ulong random)
    {
        lock (_gate)
        {
            Invariant.Check(Memory is MemberMemory.Lost or MemberMemory.Blank);
            ushort next = (ushort)(1 + (random % ushort.MaxValue));
            if (next == _generation) next = (ushort)(1 + (next % ushort.MaxValue));
            if (JournalGeneration.Write(journalDisk, next) != DiskStatus.Ok) return DiskStatus.NoSpace;
            _generation = next;
            return Store(Memory!.Value, IsCondemned);
        }
    }

    /// <summary>False if the member relies on a journal of another generation. A missing mark takes this one.</summary>
    internal bool Accepts(ushort generation)
    {
        lock (_gate)
        {
            if (Memory is null) _generation = generation;
            return _generation == generation || Memory is MemberMemory.Lost or MemberMemory.Blank;
        }
    }

    /// <summary>
    /// Notes a durable batch. The note survives the end of the process at once, and a power cut after
    /// the next sync. If there is no space, the older number stays, which is still true.
    /// </summary>
    internal void Advance(ulong batch, int batchesPerSync)
    {
        lock (_gate)
        {
            Batch = batch;
            if (_file is null || Write(_file, Memory!.Value, IsCondemned) != DiskStatus.Ok) return;
            if (++_unsyncedBatches >= batchesPerSync) Sync();
        }
    }

    internal void Sync()
    {
        lock (_gate)
        {
            // Without space the older position stays, which is still true.
            if (_file is not null && _applied != _writtenApplied) _ = Write(_file, Memory!.Value, IsCondemned);
            if (_unsyncedBatches > 0) _file?.SyncData();
            _unsyncedBatches = 0;
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _file?.Dispose();
            _file = null;
        }
    }

    private void Read(IDiskFile file)
    {
        Exists = true;
        Span<byte> bytes = stackalloc byte[Bytes];
        if (file.Read(0, bytes) < Bytes || !bytes.StartsWith(Name[..LevelAt])) return;
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes[ChecksumAt..]) != Checksums.Extend(uint.MaxValue, bytes[..ChecksumAt])) return;
        UnknownFormatException.ThrowIfAbove(bytes[LevelAt] - '0', _path);
        var owner = new JournalIdentity(new ClusterId(U64(bytes, 8)), new MemberId(U64(bytes, 16)));
        Exists = owner == _identity;
        if (!Exists || ReadApplied(file) is not { } applied) return;
        (Batch, Memory, IsCondemned) = (U64(bytes, 24), (MemberMemory)bytes[32], bytes[33] != 0);
        _generation = BinaryPrimitives.ReadUInt16LittleEndian(bytes[GenerationAt..]);
        _applied = _writtenApplied = applied;
    }

    /// <summary>Returns zero for the mark of an earlier release, and null for a damaged one.</summary>
    private static LogPosition? ReadApplied(IDiskFile file)
    {
        Span<byte> bytes = stackalloc byte[AppliedBytes];
        if (file.Read(Bytes, bytes) < AppliedBytes || !bytes.ContainsAnyExcept((byte)0)) return default(LogPosition);
        uint checksum = BinaryPrimitives.ReadUInt32LittleEndian(bytes[PositionBytes..]);
        if (checksum != Checksums.Extend(uint.MaxValue, bytes[..PositionBytes])) return null;
        return new LogPosition(new LogIndex(U64(bytes, 0)), new Term(U64(bytes, 8)));
    }

    private void EncodeApplied(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, _applied.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], _applied.Term.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[PositionBytes..], Checksums.Extend(uint.MaxValue, bytes[..PositionBytes]));
        _writtenApplied = _applied;
    }

    private DiskStatus Store(MemberMemory memory, bool isCondemned)
    {
        if (_file is null)
        {
            if (_disk.Replace(_path, Encode(new byte[Bytes + AppliedBytes], memory, isCondemned)) != DiskStatus.Ok) return DiskStatus.NoSpace;
            _file = _disk.Open(_path, writable: true);
        }
        else
        {
            if (Write(_file, memory, isCondemned) != DiskStatus.Ok) return DiskStatus.NoSpace;
            _file.SyncData();
        }
        (Exists, Memory, IsCondemned, _unsyncedBatches) = (true, memory, isCondemned, 0);
        return DiskStatus.Ok;
    }

    private DiskStatus Write(IDiskFile file, MemberMemory memory, bool isCondemned) =>
        file.Write(0, Encode(stackalloc byte[Bytes + AppliedBytes], memory, isCondemned));

    private Span<byte> Encode(Span<byte> bytes, MemberMemory memory, bool isCondemned)
    {
        Name.CopyTo(bytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[8..], _identity.Cluster.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], _identity.Member.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[24..], Batch);
        (bytes[32], bytes[33]) = ((byte)memory, isCondemned ? (byte)1 : (byte)0);
        BinaryPrimitives.WriteUInt16LittleEndian(bytes[GenerationAt..], _generation);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[ChecksumAt..], Checksums.Extend(uint.MaxValue, bytes[..ChecksumAt]));
        EncodeApplied(bytes[Bytes..]);
        return bytes;
    }

    private static ulong U64(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt64LittleEndian(bytes[at..]);
}
