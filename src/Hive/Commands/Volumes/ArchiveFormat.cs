namespace Hive.Commands.Volumes;

/// <summary>Recognizes the archives that a volume cannot be loaded from.</summary>
internal static class ArchiveFormat
{
    /// <summary>One header of tar.</summary>
    public const int HeadBytes = 512;

    private const int TarMarkAt = 257;

    /// <summary>Names the format and what to do. Null for tar, gzip and unknown content.</summary>
    public static string? Refusal(ReadOnlySpan<byte> head) => head switch
    {
        // A tar archive begins with a file's name, which may look like the mark of another format.
        { Length: > TarMarkAt } when head[TarMarkAt..].StartsWith("ustar"u8) => null,
        [0xFD, 0x37, 0x7A, 0x58, 0x5A, ..] => Compressed("xz"),
        [0x28, 0xB5, 0x2F, 0xFD, ..] => Compressed("zstd"),
        [0x42, 0x5A, 0x68, _, 0x31, 0x41, ..] => Compressed("bzip2"),
        [0x04, 0x22, 0x4D, 0x18, ..] => Compressed("lz4"),
        [0x50, 0x4B, 3 or 5, 4 or 6, ..] => Foreign("zip"),
        [0x37, 0x7A, 0xBC, 0xAF, ..] => Foreign("7z"),
        _ => null,
    };

    private static string Compressed(string program) =>
        $"it is compressed with {program}; pipe {ShellCommand.Cite($"{program} -dc FILE")} into this command, with - as the file";

    private static string Foreign(string format) => $"it is a {format} archive; unpack it, and pack the files with tar";
}
