using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Hive.Objects;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Fuzz.Parsers;

/// <summary>The records of the timeline, as a file or another queen delivers them, and the entries that are made of them.</summary>
internal static class TimelineParsers
{
    private const string Key = "/registry/a.test/services/n/s";
    private const string Before = """{"apiVersion":"a.test/v1","kind":"Service","metadata":{"name":"s"},"spec":{"a":[1],"t":"a\nb"}}""";
    private const string After = """
        {"apiVersion":"a.test/v1","kind":"Service","metadata":{"name":"s","annotations":{"a":"b"},"ownerReferences":[{"kind":"K"}]},
         "spec":{"a":[{"name":"b"}],"t":"a\nc","clusterIP":"x","replicas":2},"status":{"conditions":[{"type":"Complete"}]}}
        """;

    public static IReadOnlyList<Parser> All { get; } =
    [
        new("timeline-record", [.. Enum.GetValues<RecordType>().Select(Frame)], bytes => Describe(RecordCodec.Read(WithChecksums(bytes)))),
        new("timeline-object", Parser.Texts(After), bytes => Describe(Record(RecordType.Changed, bytes))),
    ];

    private static void Describe(TimelineRecord? record)
    {
        if (record is not null) _ = RecordEntries.Of(record, new ObjectFamily(Key[..^1]), "s", EncryptionKeys.None);
    }

    private static TimelineRecord Record(RecordType type, byte[] after)
    {
        static KeyValue Version(byte[] value, long revision) =>
            new(Encoding.UTF8.GetBytes(Key), value, new Revision(1), new Revision(revision), 1, LeaseId.None);
        return new(new RecordHead(new Position(2, 0), DateTimeOffset.UnixEpoch, type, Key))
        {
            User = "user",
            Lines = ["line"],
            Before = Version(Encoding.UTF8.GetBytes(Before), 1),
            After = Version(after, 2),
        };
    }

    private static byte[] Frame(RecordType type)
    {
        using var frame = new MemoryStream();
        RecordCodec.Write(Record(type, Encoding.UTF8.GetBytes(After)), frame);
        Invariant.Check(RecordCodec.Read(WithChecksums(frame.ToArray())) is not null);
        return frame.ToArray();
    }

    /// <summary>Otherwise nearly every change would end at the length of the body or at a checksum.</summary>
    private static byte[] WithChecksums(byte[] input)
    {
        static uint Checksum(byte[] part) => ~part.Aggregate(uint.MaxValue, BitOperations.Crc32C);
        if (RecordCodec.Measure(input) is not var (head, _) || head >= input.Length) return input;
        byte[] bytes = [.. input];
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(8), bytes.Length - head);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(12), Checksum(bytes[head..]));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Checksum(bytes[4..head]));
        return bytes;
    }
}
