using System.Buffers.Binary;

namespace Hive.Upgrades;

/// <summary>A program file for one kind of processor.</summary>
/// <param name="Digest">SHA-256 in lower case.</param>
public sealed record Executable(string Architecture, string Digest, long Bytes)
{
    public const int HeaderBytes = 64;
    public const string Amd64 = "amd64", Arm64 = "arm64";
    private const long LargestBytes = 1L << 30, ReserveBytes = 128L << 20;

    internal bool IsValid => Digest.Length == 64 && Digest.All(char.IsAsciiHexDigitLower) && Bytes is > 0 and <= LargestBytes;

    /// <summary>Reads the ELF header of a file. Returns why it cannot be Hive's program, or null.</summary>
    public static string? Examine(ReadOnlySpan<byte> header, long length, out string architecture)
    {
        architecture = "";
        if (header.StartsWith("!<arch>"u8)) return "is a package; install it with `apt install` on one machine after the other";
        if (header.Length < HeaderBytes || !header.StartsWith("\u007fELF\u0002\u0001"u8)) return "is no executable for 64-bit Linux";
        architecture = BinaryPrimitives.ReadUInt16LittleEndian(header[18..]) switch { 62 => Amd64, 183 => Arm64, _ => "" };
        if (architecture.Length == 0) return "is neither for amd64 nor for arm64";
        // Linkers put the table of sections at the end.
        long tableAt = BinaryPrimitives.ReadInt64LittleEndian(header[40..]);
        long sectionBytes = BinaryPrimitives.ReadUInt16LittleEndian(header[58..]);
        long sections = BinaryPrimitives.ReadUInt16LittleEndian(header[60..]);
        if (tableAt > length - (sections * sectionBytes)) return "is cut short; fetch it again";
        return length > LargestBytes ? "is larger than 1 GiB" : null;
    }

    /// <summary>Says why a disk cannot take programs of this size. Returns null if enough would remain for its other users.</summary>
    public static string? Shortage(string folder, long bytes, long? available) => available < bytes + ReserveBytes
        ? $"{folder} needs {(bytes + ReserveBytes) >> 20} MiB and has {available >> 20}; free some space there"
        : null;
}
