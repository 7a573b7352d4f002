using System.Buffers;
using System.Buffers.Binary;
using Hive.Journal;
using Hive.Journal.Records;
using Hive.Primitives;
using Hive.Raft;

namespace Hive.Queen.Storage;

/// <summary>
/// A copy of the newest membership, beside the member's mark. A member that has lost its log learns
/// from it which members it must ask. Not thread-safe.
/// </summary>
/// <remarks>
/// Little endian: "HiveMbr3"; u64 cluster; u64 index; u64 term; the membership as in the log; u32
/// CRC-32C of these fields. The digit is the format level.
/// </remarks>
internal sealed class Roster(IDisk disk, string markName, ClusterId cluster)
{
    public const string Extension = ".members";

    private const int LevelAt = 7, HeaderBytes = 32, MaxBytes = 1 << 20;

    private readonly string _path = Path.ChangeExtension(markName, Extension);
    private EntryId _written;

    private static ReadOnlySpan<byte> Name => "HiveMbr3"u8;

    /// <summary>This member's own copy. Null if the file is missing, damaged or of another cluster.</summary>
    /// <exception cref="UnknownFormatException">A later version wrote it.</exception>
    public KnownMembers? ReadOwn()
    {
        KnownMembers? own = Read(_path);
        _written = own?.At ?? default;
        return own;
    }

    /// <summary>The newest copy of any member in the same folder, which is there if an operator copied that member's keys.</summary>
    /// <exception cref="UnknownFormatException">A later version wrote one.</exception>
    public KnownMembers? ReadAny()
    {
        string folder = Path.GetDirectoryName(_path) ?? "";
        return disk.List(folder).Where(name => name.EndsWith(Extension, StringComparison.Ordinal))
            .Select(name => Read(Path.Combine(folder, name))).OfType<KnownMembers>()
            .MaxBy(known => (known.At.Term.Value, known.At.Index.Value));
    }

    /// <summary>Stores a membership durably, unless a newer one is stored. A rebuild receives the older ones again.</summary>
    public DiskStatus Advance(KnownMembers known)
    {
        if (!known.At.IsBeyond(_written)) return DiskStatus.Ok;
        DiskStatus status = disk.Replace(_path, Encode(known));
        if (status == DiskStatus.Ok) _written = known.At;
        return status;
    }

    /// <summary>
    /// Call this with the end of a complete log. A copy beyond that end is from before a restore or
    /// a new founding, so the next membership replaces it.
    /// </summary>
    public void Continue(EntryId logEnd)
    {
        if (_written.IsBeyond(logEnd)) _written = default;
    }

    private byte[] Encode(KnownMembers known)
    {
        var to = new ArrayBufferWriter<byte>();
        Span<byte> header = to.GetSpan(HeaderBytes);
        Name.CopyTo(header);
        BinaryPrimitives.WriteUInt64LittleEndian(header[8..], cluster.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(header[16..], known.At.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(header[24..], known.At.Term.Value);
        to.Advance(HeaderBytes);
        RaftCodec.WriteMembership(known.Membership, to);
        uint checksum = Checksums.Extend(uint.MaxValue, to.WrittenSpan);
        BinaryPrimitives.WriteUInt32LittleEndian(to.GetSpan(sizeof(uint)), checksum);
        to.Advance(sizeof(uint));
        return to.WrittenSpan.ToArray();
    }

    private KnownMembers? Read(string path)
    {
        using IDiskFile? file = disk.Open(path, writable: false);
        if (file is not { Length: >= HeaderBytes + sizeof(uint) and <= MaxBytes }) return null;
        byte[] bytes = new byte[file.Length];
        if (file.Read(0, bytes) < bytes.Length || !bytes.AsSpan().StartsWith(Name[..LevelAt])) return null;
        uint checksum = BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(^sizeof(uint)));
        if (checksum != Checksums.Extend(uint.MaxValue, bytes.AsSpan(..^sizeof(uint)))) return null;
        UnknownFormatException.ThrowIfAbove(bytes[LevelAt] - '0', path);
        if (U64(bytes, 8) != cluster.Value) return null;
        return RaftCodec.TryReadMembership(bytes.AsMemory(HeaderBytes..^sizeof(uint)), out Raft.Membership membership)
            ? new KnownMembers(new EntryId(new LogIndex(U64(bytes, 16)), new Term(U64(bytes, 24))), membership)
            : throw new UnknownFormatException(path);
    }

    private static ulong U64(byte[] bytes, int at) => BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(at));
}
