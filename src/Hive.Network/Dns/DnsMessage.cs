using System.Buffers.Binary;
using System.Net;
using System.Text;
using Hive.Objects;

namespace Hive.Network.Dns;

/// <summary>A client's query.</summary>
/// <param name="Limit">Maximum size of a datagram that the client accepts.</param>
/// <param name="QuestionEnd">Position after the question in the client's message.</param>
public sealed record DnsQuery(ushort Id, bool WantsRecursion, DnsQuestion Question, int Limit, int QuestionEnd)
{
    /// <summary>True if the query has an OPT record (EDNS). The answer must then have one too.</summary>
    public bool HasOptions { get; init; }

    /// <summary>False for other classes, such as CHAOS.</summary>
    public bool IsInternet { get; init; } = true;
}

/// <summary>
/// Reads queries and writes answers (RFC 1035, RFC 6891). Pure. Anybody can send queries, so all
/// input is checked.
/// </summary>
public static class DnsMessage
{
    public const int HeaderBytes = 12;

    /// <summary>Maximum datagram for clients without EDNS.</summary>
    private const int SmallDatagram = 512;

    /// <summary>Fits every network without fragmentation.</summary>
    private const int LargestDatagram = 1232;
    private const int LongestName = 255, LongestLabel = 63;
    private const ushort Options = 41, Internet = 1;

    /// <summary>
    /// Null if the message is not a single question. Such messages are not answered.
    /// </summary>
    public static DnsQuery? TryRead(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeaderBytes) return null;
        ushort flags = BinaryPrimitives.ReadUInt16BigEndian(message[2..]);
        // A response, or an operation other than a query.
        if ((flags & 0xf800) != 0 || BinaryPrimitives.ReadUInt16BigEndian(message[4..]) != 1) return null;
        int at = HeaderBytes;
        if (TryReadName(message, ref at) is not { } name || at + 4 > message.Length) return null;
        var type = (DnsType)BinaryPrimitives.ReadUInt16BigEndian(message[at..]);
        bool isInternet = BinaryPrimitives.ReadUInt16BigEndian(message[(at + 2)..]) == Internet;
        at += 4;
        int limit = SmallDatagram;
        // A query can contain one additional record, with the client's options: an empty name, a type, and the size in the
        // place of the class.
        bool hasOptions = BinaryPrimitives.ReadUInt16BigEndian(message[10..]) > 0 && at + 5 <= message.Length && message[at] == 0
            && BinaryPrimitives.ReadUInt16BigEndian(message[(at + 1)..]) == Options;
        if (hasOptions)
        {
            limit = Math.Clamp(BinaryPrimitives.ReadUInt16BigEndian(message[(at + 3)..]), (ushort)SmallDatagram, (ushort)LargestDatagram);
        }
        return new DnsQuery(BinaryPrimitives.ReadUInt16BigEndian(message), (flags & 0x100) != 0, new DnsQuestion(name, type), limit, at)
        {
            HasOptions = hasOptions,
            IsInternet = isInternet,
        };
    }

    /// <summary>
    /// Encodes an answer. If it is too large, sends the records that fit with the "truncated" flag. Most
    /// clients then ask again over TCP, but musl before 1.2.4 uses what it got.
    /// </summary>
    /// <param name="limit">Maximum size of the message.</param>
    public static byte[] Write(ReadOnlySpan<byte> request, DnsQuery query, DnsAnswer answer, string authority, int limit)
    {
        // An OPT record without options, in which the class is the size that this server accepts.
        ReadOnlySpan<byte> options = query.HasOptions
            ? [0, 0, (byte)Options, LargestDatagram >> 8, LargestDatagram & 255, 0, 0, 0, 0, 0, 0]
            : [];
        bool isNegative = answer is { Records.Count: 0, Code: DnsCode.Ok or DnsCode.NoSuchName };
        int room = limit - query.QuestionEnd - options.Length;
        var records = new List<byte>(SmallDatagram);
        int answers = WriteWhatFits(records, query.Question.Name, answer.Records, room);
        bool isCut = answers < answer.Records.Count;
        int authorities = isNegative ? WriteWhatFits(records, query.Question.Name, [new DnsRecord.Authority(authority)], room) : 0;
        int additional = isCut ? 0 : WriteWhole(records, query.Question.Name, answer.Additional, room);
        var bytes = new List<byte>(SmallDatagram);
        Begin(bytes, request, query, answer.Code, isCut, answers, authorities, additional + (query.HasOptions ? 1 : 0));
        return [.. bytes, .. records, .. options];
    }

    /// <summary>Returns the number of records that were added.</summary>
    private static int WriteWhatFits(List<byte> bytes, string question, IReadOnlyList<DnsRecord> records, int room)
    {
        for (int i = 0; i < records.Count; i++)
        {
            if (WriteWhole(bytes, question, [records[i]], room) == 0) return i;
        }
        return records.Count;
    }

    /// <summary>Adds all records or none, and returns their number.</summary>
    private static int WriteWhole(List<byte> bytes, string question, IReadOnlyList<DnsRecord> records, int room)
    {
        int before = bytes.Count;
        foreach (DnsRecord record in records) WriteRecord(bytes, question, record);
        if (bytes.Count <= room) return records.Count;
        bytes.RemoveRange(before, bytes.Count - before);
        return 0;
    }

    /// <summary>The addresses in another server's answer, with their time-to-live.</summary>
    public static IReadOnlyList<(IPAddress Address, uint Life)> ReadAddresses(ReadOnlySpan<byte> response)
    {
        var found = new List<(IPAddress, uint)>();
        Scan(response, (type, life, data) =>
        {
            if ((type == DnsType.A && data.Length == 4) || (type == DnsType.Aaaa && data.Length == 16))
            {
                found.Add((new IPAddress(data), life));
            }
        });
        return found;
    }

    /// <summary>The code in the header of a response.</summary>
    public static DnsCode CodeOf(ReadOnlySpan<byte> response) => (DnsCode)(response[3] & 15);

    /// <summary>The name in the question of a response. Empty if it cannot be read.</summary>
    public static string NameOf(ReadOnlySpan<byte> response)
    {
        int at = HeaderBytes;
        return TryReadName(response, ref at) ?? "";
    }

    /// <summary>Shortest time-to-live of the records in a response. Null if there are none.</summary>
    public static uint? ShortestLife(ReadOnlySpan<byte> response)
    {
        uint? shortest = null;
        Scan(response, (_, life, _) => shortest = Math.Min(shortest ?? uint.MaxValue, life));
        return shortest;
    }

    /// <summary>Encodes a query of our own.</summary>
    public static byte[] WriteQuestion(ushort id, DnsQuestion question)
    {
        var bytes = new List<byte>(64);
        foreach (ushort value in new ushort[] { id, 0x100, 1, 0, 0, 0 }) Add(bytes, value);
        WriteName(bytes, question.Name);
        Add(bytes, (ushort)question.Type);
        Add(bytes, Internet);
        return [.. bytes];
    }

    private delegate void TakeRecord(DnsType type, uint life, ReadOnlySpan<byte> data);

    /// <summary>Iterates over the answer section. Stops at malformed data.</summary>
    private static void Scan(ReadOnlySpan<byte> response, TakeRecord take)
    {
        if (response.Length < HeaderBytes) return;
        int questions = BinaryPrimitives.ReadUInt16BigEndian(response[4..]),
            answers = BinaryPrimitives.ReadUInt16BigEndian(response[6..]), at = HeaderBytes;
        for (int i = 0; i < questions; i++)
        {
            if (!TrySkipName(response, ref at)) return;
            at += 4;
        }
        for (int i = 0; i < answers; i++)
        {
            if (!TrySkipName(response, ref at) || at + 10 > response.Length) return;
            int length = BinaryPrimitives.ReadUInt16BigEndian(response[(at + 8)..]);
            if (at + 10 + length > response.Length) return;
            take((DnsType)BinaryPrimitives.ReadUInt16BigEndian(response[at..]), BinaryPrimitives.ReadUInt32BigEndian(response[(at + 4)..]),
                response.Slice(at + 10, length));
            at += 10 + length;
        }
    }

    /// <summary>
    /// Reads a name without compression pointers. A question cannot contain pointers, because
    /// nothing precedes it.
    /// </summary>
    private static string? TryReadName(ReadOnlySpan<byte> message, ref int at)
    {
        var name = new StringBuilder();
        while (at < message.Length)
        {
            int length = message[at++];
            if (length == 0) return name.ToString();
            if (length > LongestLabel || at + length > message.Length || name.Length + length + 1 > LongestName) return null;
            if (name.Length > 0) name.Append('.');
            foreach (byte letter in message.Slice(at, length))
            {
                // A dot inside a label would look like two labels.
                if (letter is (byte)'.' or < 0x21 or > 0x7e) return null;
                name.Append(char.ToLowerInvariant((char)letter));
            }
            at += length;
        }
        return null;
    }

    private static bool TrySkipName(ReadOnlySpan<byte> message, ref int at)
    {
        while (at < message.Length)
        {
            int length = message[at];
            if (length >= 0xc0)
            {
                at += 2;
                return at <= message.Length;
            }
            at += length + 1;
            if (length == 0) return at <= message.Length;
        }
        return false;
    }

    /// <summary>
    /// Writes header and question. The question is copied with the client's upper and lower case,
    /// because some clients check it.
    /// </summary>
    private static void Begin(
        List<byte> bytes, ReadOnlySpan<byte> request, DnsQuery query, DnsCode code, bool truncated, int answers,
        int authorities, int additional)
    {
        int flags = 0x8000 | 0x400 | (truncated ? 0x200 : 0) | (query.WantsRecursion ? 0x100 : 0) | 0x80 | (int)code;
        foreach (int value in new[] { query.Id, flags, 1, answers, authorities, additional }) Add(bytes, (ushort)value);
        bytes.AddRange(request[HeaderBytes..query.QuestionEnd]);
    }

    private static void WriteRecord(List<byte> bytes, string question, DnsRecord record)
    {
        if (record.Name == question) Add(bytes, 0xc000 | HeaderBytes);
        else WriteName(bytes, record.Name);
        Add(bytes, (ushort)record.Type);
        Add(bytes, Internet);
        Add(bytes, (ushort)(record.Life >> 16));
        Add(bytes, (ushort)record.Life);
        int length = bytes.Count;
        Add(bytes, 0);
        switch (record)
        {
            case DnsRecord.Address address: bytes.AddRange(address.Value.GetAddressBytes()); break;
            case DnsRecord.Pointer pointer: WriteName(bytes, pointer.Target); break;
            case DnsRecord.Server server:
                // Priority and weight are equal for all records.
                foreach (int value in new[] { 0, 100, server.Port }) Add(bytes, (ushort)value);
                WriteName(bytes, server.Target);
                break;
            case DnsRecord.Text text:
                byte[] value1 = Encoding.UTF8.GetBytes(text.Value);
                bytes.Add((byte)value1.Length);
                bytes.AddRange(value1);
                break;
            case DnsRecord.Authority:
                // The name of an own record may be too long for further labels.
                string zone = record.Name.Length <= ClusterDomains.LongestDomain ? record.Name : ClusterDomains.Usual;
                WriteName(bytes, "ns.dns." + zone);
                WriteName(bytes, "hostmaster." + zone);
                foreach (uint value in new[] { 1u, 7200u, 1800u, 86400u, DnsRecord.UsualLife })
                {
                    Add(bytes, (ushort)(value >> 16));
                    Add(bytes, (ushort)value);
                }
                break;
        }
        int size = bytes.Count - length - 2;
        (bytes[length], bytes[length + 1]) = ((byte)(size >> 8), (byte)size);
    }

    private static void WriteName(List<byte> bytes, string name)
    {
        foreach (string label in name.Split('.', StringSplitOptions.RemoveEmptyEntries))
        {
            byte[] letters = Encoding.ASCII.GetBytes(label.Length > LongestLabel ? label[..LongestLabel] : label);
            bytes.Add((byte)letters.Length);
            bytes.AddRange(letters);
        }
        bytes.Add(0);
    }

    private static void Add(List<byte> bytes, int value)
    {
        bytes.Add((byte)(value >> 8));
        bytes.Add((byte)value);
    }
}
