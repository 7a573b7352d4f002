using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Hive.Raft;

namespace Hive.Queen;

/// <summary>
/// Name and addresses of a member. They are stored in membership entries.
/// </summary>
public sealed record MemberAttributes(string Name, ImmutableArray<string> PeerUrls, ImmutableArray<string> ClientUrls)
{
    private const byte Form = 1;
    private const byte Moving = 1;
    private const int TextBytes = 4096;
    private const int UrlCount = 64;

    /// <summary>The value of <see cref="Entries"/> for a member of this version.</summary>
    public const byte NewestEntries = (byte)FormatTable.Newest;

    public static MemberAttributes None { get; } = new("", [], []);

    /// <summary>
    /// The <see cref="FormatLevel"/> that the member has announced. Zero, which the first release and
    /// a member that has not run yet show, counts as the first level. It is a trailing field, which
    /// older versions ignore.
    /// </summary>
    public byte Entries { get; init; }

    /// <summary>
    /// The largest store that the member's memory allows, in bytes. Zero: unknown. It follows
    /// <see cref="Entries"/>.
    /// </summary>
    public long Quota { get; init; }

    /// <summary>
    /// <see cref="MemberPlace.IsMoving"/>. It follows <see cref="Quota"/> and an unused text, in which
    /// release e58f03fe kept a former address.
    /// </summary>
    public bool IsMoving { get; init; }

    /// <summary>The cluster's level: the lowest that its members have announced.</summary>
    public static FormatLevel LevelOf(Raft.Membership membership) =>
        membership.Members.IsEmpty ? FormatLevel.First : membership.Members.Min(member => LevelOf(Decode(member.Attributes).Entries));

    /// <summary>The level for a value of <see cref="Entries"/>. This program uses nothing above its own level.</summary>
    public static FormatLevel LevelOf(byte announced) => (FormatLevel)Math.Clamp(announced, (byte)FormatLevel.First, NewestEntries);

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write([Form]);
        WriteText(output, Name);
        WriteAll(output, PeerUrls);
        WriteAll(output, ClientUrls);
        bool hasQuota = Quota > 0 || IsMoving;
        if (Entries > 0 || hasQuota) output.Write([Entries]);
        if (hasQuota)
        {
            BinaryPrimitives.WriteInt64LittleEndian(output.GetSpan(sizeof(long)), Quota);
            output.Advance(sizeof(long));
        }
        if (IsMoving)
        {
            WriteText(output, "");
            output.Write([Moving]);
        }
        return output.WrittenMemory;
    }

    /// <summary>
    /// Reads the result of <see cref="Encode"/>. Returns <see cref="None"/> for anything else, such
    /// as a member without attributes.
    /// </summary>
    public static MemberAttributes Decode(ReadOnlyMemory<byte> encoded)
    {
        ReadOnlySpan<byte> bytes = encoded.Span;
        if (bytes.Length == 0 || bytes[0] != Form) return None;
        bytes = bytes[1..];
        return TryReadText(ref bytes, out string name) && TryReadAll(ref bytes, out var peers) && TryReadAll(ref bytes, out var clients)
            ? new MemberAttributes(name, peers, clients)
            {
                Entries = bytes is [var entries, ..] ? entries : (byte)0,
                Quota = bytes.Length > sizeof(long) ? BinaryPrimitives.ReadInt64LittleEndian(bytes[1..]) : 0,
                IsMoving = bytes.Length > sizeof(long) && ReadMoving(bytes[(1 + sizeof(long))..]),
            }
            : None;
    }

    /// <summary>All members of a membership, by id, in the form that the API servers show.</summary>
    public static ImmutableArray<QueenMember> Describe(Raft.Membership membership)
    {
        var members = ImmutableArray.CreateBuilder<QueenMember>(membership.Members.Length);
        foreach (Member member in membership.Members)
        {
            MemberAttributes attributes = Decode(member.Attributes);
            members.Add(new QueenMember(member.Id, attributes.Name, attributes.PeerUrls, attributes.ClientUrls, !member.Votes)
            {
                Entries = attributes.Entries,
                Quota = attributes.Quota,
            });
        }
        return members.MoveToImmutable();
    }

    private static void WriteAll(ArrayBufferWriter<byte> output, ImmutableArray<string> texts)
    {
        Invariant.Check(texts.Length <= UrlCount, $"{texts.Length} addresses");
        output.Write([(byte)texts.Length]);
        foreach (string text in texts) WriteText(output, text);
    }

    private static void WriteText(ArrayBufferWriter<byte> output, string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        Invariant.Check(bytes.Length <= TextBytes, $"{bytes.Length} bytes of text");
        BinaryPrimitives.WriteUInt16LittleEndian(output.GetSpan(2), (ushort)bytes.Length);
        output.Advance(2);
        output.Write(bytes);
    }

    private static bool ReadMoving(ReadOnlySpan<byte> bytes) => TryReadText(ref bytes, out _) && bytes is [Moving, ..];

    private static bool TryReadAll(ref ReadOnlySpan<byte> bytes, out ImmutableArray<string> texts)
    {
        texts = [];
        if (bytes.Length < 1 || bytes[0] > UrlCount) return false;
        int count = bytes[0];
        bytes = bytes[1..];
        var read = ImmutableArray.CreateBuilder<string>(count);
        for (int i = 0; i < count; i++)
        {
            if (!TryReadText(ref bytes, out string text)) return false;
            read.Add(text);
        }
        texts = read.MoveToImmutable();
        return true;
    }

    private static bool TryReadText(ref ReadOnlySpan<byte> bytes, out string text)
    {
        text = "";
        if (bytes.Length < 2) return false;
        int length = BinaryPrimitives.ReadUInt16LittleEndian(bytes);
        if (length > TextBytes || bytes.Length < 2 + length) return false;
        text = Encoding.UTF8.GetString(bytes.Slice(2, length));
        bytes = bytes[(2 + length)..];
        return true;
    }
}
