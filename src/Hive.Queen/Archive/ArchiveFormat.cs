using System.Buffers;
using System.Buffers.Binary;
using Hive.Journal;
using Hive.Journal.Records;

namespace Hive.Queen.Archive;

/// <summary>The cluster of an archive file, and the log position after which the file begins.</summary>
public readonly record struct ArchiveHeader(ClusterId Cluster, LogPosition After);

/// <summary>
/// Format of the files in a log archive, little endian. The header has 36 bytes: "HIVELOG" and a digit, the format level; u64
/// cluster; u64 index and u64 term of the entry before the first one; u32 CRC-32C of these fields.
/// Records follow: u32 CRC-32C of the rest; u32 length of the command; u64 index; u64 term; i64 log
/// time; i64 wall time; the command. Indexes are consecutive, so a missing, repeated or moved
/// record is always detected.
/// </summary>
public static class ArchiveFormat
{
    public const int HeaderBytes = 36;

    /// <summary>Size of a record without its command.</summary>
    public const int RecordBytes = 40;

    /// <summary>
    /// Upper limit for commands in an archive. Larger than every command that a queen accepts
    /// (<see cref="QueenLimits.CommandBytes"/>) or accepted in earlier versions.
    /// </summary>
    public const int MaxCommandBytes = 16 << 20;

    private static ReadOnlySpan<byte> Name => "HIVELOG"u8;

    public static byte[] Encode(in ArchiveHeader header)
    {
        byte[] bytes = new byte[HeaderBytes];
        Name.CopyTo(bytes);
        // Entries are appended as they come, so the file may get any kind that this program knows.
        bytes[Name.Length] = '0' + (byte)FormatTable.Newest;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), header.Cluster.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), header.After.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), header.After.Term.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(32), Checksum(bytes.AsSpan(0, 32), default));
        return bytes;
    }

    /// <exception cref="UnknownFormatException">A later version wrote the file.</exception>
    public static bool TryReadHeader(ReadOnlySpan<byte> bytes, out ArchiveHeader header)
    {
        header = default;
        if (bytes.Length < HeaderBytes || !bytes.StartsWith(Name)) return false;
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes[32..]) != Checksum(bytes[..32], default)) return false;
        UnknownFormatException.ThrowIfAbove(bytes[Name.Length] - '0', "the archive");
        var after = new LogPosition(new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..])),
            new Term(BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..])));
        header = new ArchiveHeader(new ClusterId(BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..])), after);
        return true;
    }

    public static void Write(in AppliedEntry entry, IBufferWriter<byte> output)
    {
        Span<byte> head = output.GetSpan(RecordBytes)[..RecordBytes];
        BinaryPrimitives.WriteInt32LittleEndian(head[4..], entry.Command.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(head[8..], entry.Index.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(head[16..], entry.Term.Value);
        BinaryPrimitives.WriteInt64LittleEndian(head[24..], entry.Stamp.Log.Ticks);
        BinaryPrimitives.WriteInt64LittleEndian(head[32..], entry.Stamp.Wall.Ticks);
        BinaryPrimitives.WriteUInt32LittleEndian(head, Checksum(head[4..], entry.Command.Span));
        output.Advance(RecordBytes);
        output.Write(entry.Command.Span);
    }

    /// <summary>
    /// Length of the record that starts with these bytes. Null if they are not the start of a
    /// record.
    /// </summary>
    public static int? LengthOf(ReadOnlySpan<byte> head)
    {
        int command = BinaryPrimitives.ReadInt32LittleEndian(head[4..]);
        return command is >= 0 and <= MaxCommandBytes ? RecordBytes + command : null;
    }

    /// <summary>
    /// Reads a complete record. False if it is invalid. The command is a slice of
    /// <paramref name="record"/>.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> record, out AppliedEntry entry)
    {
        ReadOnlySpan<byte> head = record.Span[..RecordBytes];
        ReadOnlyMemory<byte> command = record[RecordBytes..];
        var stamp = new Stamp(new LogTime(BinaryPrimitives.ReadInt64LittleEndian(head[24..])),
            new WallTime(BinaryPrimitives.ReadInt64LittleEndian(head[32..])));
        entry = new AppliedEntry(
            new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(head[8..])),
            new Term(BinaryPrimitives.ReadUInt64LittleEndian(head[16..])), stamp, command);
        return BinaryPrimitives.ReadUInt32LittleEndian(head) == Checksum(head[4..], command.Span);
    }

    private static uint Checksum(ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest) =>
        Checksums.Extend(Checksums.Extend(uint.MaxValue, head), rest);
}
