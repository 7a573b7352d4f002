using System.Buffers;
using System.Buffers.Binary;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// Precedes the command in each log entry and identifies the proposer. So a member recognises its
/// own proposals when they are applied. Each start of a member has its own incarnation, so numbers
/// of different starts are never confused.
/// </summary>
public readonly record struct ProposalHeader(MemberId Origin, ulong Incarnation, ulong Number)
{
    /// <summary>Size of the header.</summary>
    public const int Bytes = 25;
    private const byte Form = 1;

    /// <summary>A larger buffer is not kept for the next command.</summary>
    private const int KeptBytes = 64 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _buffer;

    /// <summary>The payload of a log entry: this header and the command, in an array of exactly its size.</summary>
    public byte[] Encode(Command command)
    {
        ArrayBufferWriter<byte> buffer = _buffer ??= new ArrayBufferWriter<byte>(1024);
        buffer.ResetWrittenCount();
        Write(buffer);
        CommandCodec.Encode(command, buffer);
        if (buffer.Capacity > KeptBytes) _buffer = null;
        return buffer.WrittenSpan.ToArray();
    }

    public void Write(IBufferWriter<byte> output)
    {
        Span<byte> header = output.GetSpan(Bytes);
        header[0] = Form;
        BinaryPrimitives.WriteUInt64LittleEndian(header[1..], Origin.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(header[9..], Incarnation);
        BinaryPrimitives.WriteUInt64LittleEndian(header[17..], Number);
        output.Advance(Bytes);
    }

    /// <summary>
    /// Splits an entry's payload. False if this version does not know the header.
    /// </summary>
    public static bool TryRead(ReadOnlyMemory<byte> payload, out ProposalHeader header, out ReadOnlyMemory<byte> command)
    {
        header = default;
        command = payload;
        ReadOnlySpan<byte> bytes = payload.Span;
        if (bytes.Length < Bytes || bytes[0] != Form) return false;
        header = new ProposalHeader(
            new MemberId(BinaryPrimitives.ReadUInt64LittleEndian(bytes[1..])), BinaryPrimitives.ReadUInt64LittleEndian(bytes[9..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[17..]));
        command = payload[Bytes..];
        return true;
    }
}
