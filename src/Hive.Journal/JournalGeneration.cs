using System.Buffers.Binary;
using Hive.Journal.Records;
using Hive.Primitives;

namespace Hive.Journal;

/// <summary>
/// A number that changes whenever a member starts without its past. If it has lost its
/// <see cref="EndMark"/> too, batch numbers begin again, and an earlier journal can have higher ones.
/// </summary>
/// <remarks>6 bytes, little endian: u16 generation; u32 CRC-32C of it.</remarks>
internal static class JournalGeneration
{
    /// <summary>The generation of a journal without the file, such as one of an earlier release.</summary>
    public const ushort None = 0;

    public const string Path = Segment.Directory + "/generation";

    /// <summary><see cref="None"/> if the file is missing or damaged.</summary>
    public static ushort Read(IDisk disk) =>
        disk.ReadSmall(Path) is { } content && BinaryPrimitives.TryReadUInt16LittleEndian(content, out ushort generation)
        && content.SequenceEqual(Encode(generation)) ? generation : None;

    public static DiskStatus Write(IDisk disk, ushort generation) => disk.Replace(Path, Encode(generation));

    private static byte[] Encode(ushort generation)
    {
        byte[] bytes = new byte[sizeof(ushort) + sizeof(uint)];
        BinaryPrimitives.WriteUInt16LittleEndian(bytes, generation);
        uint checksum = Checksums.Extend(uint.MaxValue, bytes.AsSpan(..sizeof(ushort)));
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(sizeof(ushort)), checksum);
        return bytes;
    }
}
