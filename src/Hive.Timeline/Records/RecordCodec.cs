using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Hive.Store;

namespace Hive.Timeline;

/// <summary>
/// The format of records in files and between queens. A frame has four 32-bit numbers (checksum of
/// the other three and the head, length of the head, length of the body, checksum of the body), the
/// head and the body. So a queen that starts reads only the heads.
/// </summary>
public static class RecordCodec
{
    /// <summary>A new type or field of a record needs a new version.</summary>
    public const byte Version = 1;

    public const int PrefixBytes = 16;

    /// <summary>Keys of objects are much shorter.</summary>
    public const int LongestKey = 2048;

    /// <summary>Above two versions of the largest object.</summary>
    public const int LongestBody = 64 << 20;

    private const int FixedHeadBytes = 25;

    /// <summary>The first bytes of a file. The last one is the <see cref="Version"/>.</summary>
    public static ReadOnlySpan<byte> FileHeader => "HIVETIMELINE\0\0\0\u0001"u8;

    /// <summary>Appends a frame, and returns its length.</summary>
    public static int Write(TimelineRecord record, MemoryStream output)
    {
        int start = (int)output.Length;
        output.Position = start + PrefixBytes;
        using var writer = new BinaryWriter(output, Encoding.Default, leaveOpen: true);
        writer.Write((byte)record.Head.Type);
        writer.Write(record.Head.Position.Revision);
        writer.Write(record.Head.Position.Sequence);
        writer.Write(record.Head.Time.UtcTicks);
        writer.Write(Encoding.UTF8.GetBytes(record.Head.Key));
        int body = (int)output.Length - start;
        WriteBody(record, writer);
        Span<byte> frame = output.GetBuffer().AsSpan(start, (int)output.Length - start);
        BinaryPrimitives.WriteInt32LittleEndian(frame[4..], body - PrefixBytes);
        BinaryPrimitives.WriteInt32LittleEndian(frame[8..], frame.Length - body);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[12..], Checksum(frame[body..]));
        BinaryPrimitives.WriteUInt32LittleEndian(frame, Checksum(frame[4..body]));
        return frame.Length;
    }

    /// <summary>
    /// Where the head and the frame end, according to its first <see cref="PrefixBytes"/>. Null if they
    /// cannot be a frame's.
    /// </summary>
    public static (int Head, int Frame)? Measure(ReadOnlySpan<byte> prefix)
    {
        if (prefix.Length < PrefixBytes) return null;
        int head = BinaryPrimitives.ReadInt32LittleEndian(prefix[4..]), body = BinaryPrimitives.ReadInt32LittleEndian(prefix[8..]);
        bool fits = head is >= FixedHeadBytes and <= FixedHeadBytes + LongestKey && body is > 0 and <= LongestBody;
        return fits ? (PrefixBytes + head, PrefixBytes + head + body) : null;
    }

    /// <summary>Null if the head is damaged or incomplete. The body need not be there.</summary>
    public static RecordHead? ReadHead(ReadOnlySpan<byte> frame)
    {
        if (Measure(frame) is not var (end, _) || frame.Length < end) return null;
        if (Checksum(frame[4..end]) != BinaryPrimitives.ReadUInt32LittleEndian(frame)) return null;
        ReadOnlySpan<byte> head = frame[PrefixBytes..end];
        long ticks = BinaryPrimitives.ReadInt64LittleEndian(head[17..]);
        if (!Enum.IsDefined((RecordType)head[0]) || ticks < 0 || ticks > DateTime.MaxValue.Ticks) return null;
        var position = new Position(BinaryPrimitives.ReadInt64LittleEndian(head[1..]), BinaryPrimitives.ReadInt64LittleEndian(head[9..]));
        return new RecordHead(position, new DateTimeOffset(ticks, TimeSpan.Zero), (RecordType)head[0],
            Encoding.UTF8.GetString(head[FixedHeadBytes..]));
    }

    /// <summary>Reads the frame at the start of the bytes. Null if it is damaged or incomplete.</summary>
    public static TimelineRecord? Read(ArraySegment<byte> bytes)
    {
        if (ReadHead(bytes) is not { } head || Measure(bytes) is not var (start, end) || bytes.Count < end) return null;
        ArraySegment<byte> body = bytes[start..end];
        if (Checksum(body) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(12))) return null;
        try
        {
            return ReadBody(head, body);
        }
        catch (Exception malformed) when (malformed is IOException or FormatException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>The new version is stored without the bytes that it shares with the old one at both ends.</summary>
    private static void WriteBody(TimelineRecord record, BinaryWriter writer)
    {
        string program = record.ChangeId.Length == 0 ? record.Program : $"{record.Program}{Author.IdSeparator}{record.ChangeId}";
        foreach (string text in (ReadOnlySpan<string>)[record.User, program, record.Summary]) writer.Write(text);
        writer.Write7BitEncodedInt(record.Lines.Count);
        foreach (string line in record.Lines) writer.Write(line);
        WriteVersion(record.Before, default, writer);
        WriteVersion(record.After, record.Before?.Value ?? default, writer);
    }

    private static void WriteVersion(KeyValue? version, ReadOnlyMemory<byte> earlier, BinaryWriter writer)
    {
        writer.Write(version is not null);
        if (version is null) return;
        ReadOnlySpan<byte> value = version.Value.Span;
        int start = value.CommonPrefixLength(earlier.Span), end = CommonEnd(value[start..], earlier.Span[start..]);
        writer.Write7BitEncodedInt64(version.CreateRevision.Value);
        writer.Write7BitEncodedInt64(version.ModRevision.Value);
        writer.Write7BitEncodedInt(start);
        writer.Write7BitEncodedInt(end);
        writer.Write7BitEncodedInt(value.Length - start - end);
        writer.BaseStream.Write(value[start..^end]);
    }

    private static TimelineRecord ReadBody(RecordHead head, ArraySegment<byte> body)
    {
        using var reader = new BinaryReader(new MemoryStream(body.Array!, body.Offset, body.Count));
        var record = new TimelineRecord(head) { User = reader.ReadString(), Program = reader.ReadString(), Summary = reader.ReadString() };
        if (record.Program.Split(Author.IdSeparator) is [var program, var id]) record = record with { Program = program, ChangeId = id };
        var lines = new List<string>();
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--) lines.Add(reader.ReadString());
        KeyValue? before = ReadVersion(head.Key, default, body, reader);
        return record with { Lines = lines, Before = before, After = ReadVersion(head.Key, before?.Value ?? default, body, reader) };
    }

    private static KeyValue? ReadVersion(string key, ReadOnlyMemory<byte> earlier, ReadOnlyMemory<byte> body, BinaryReader reader)
    {
        if (!reader.ReadBoolean()) return null;
        Revision created = new(reader.Read7BitEncodedInt64()), modified = new(reader.Read7BitEncodedInt64());
        int start = reader.Read7BitEncodedInt(), end = reader.Read7BitEncodedInt(), length = reader.Read7BitEncodedInt();
        ReadOnlyMemory<byte> value = body.Slice((int)reader.BaseStream.Position, length);
        reader.BaseStream.Position += length;
        if (start != 0 || end != 0) value = (byte[])[.. earlier.Span[..start], .. value.Span, .. earlier.Span[^end..]];
        return new KeyValue(Encoding.UTF8.GetBytes(key), value, created, modified, 1, LeaseId.None);
    }

    private static int CommonEnd(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        const int Step = 64;
        int most = Math.Min(left.Length, right.Length), same = 0;
        while (same + Step <= most && left[^(same + Step)..^same].SequenceEqual(right[^(same + Step)..^same])) same += Step;
        while (same < most && left[^(same + 1)] == right[^(same + 1)]) same++;
        return same;
    }

    /// <summary>CRC-32C.</summary>
    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        uint sum = uint.MaxValue;
        for (; bytes.Length >= 8; bytes = bytes[8..]) sum = BitOperations.Crc32C(sum, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (byte rest in bytes) sum = BitOperations.Crc32C(sum, rest);
        return ~sum;
    }
}
