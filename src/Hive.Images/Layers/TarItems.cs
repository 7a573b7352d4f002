using System.Globalization;
using System.Text.Unicode;
using Hive.Platform;

namespace Hive.Images.Layers;

/// <summary>
/// Reads a tar archive in the ustar, pax or GNU format. The framework's reader decodes extended
/// attributes as text, which damages the capabilities of programs.
/// </summary>
internal sealed class TarItems(Stream archive)
{
    private const int Block = 512, PermissionBits = 0xFFF;
    internal const string AttributePrefix = "SCHILY.xattr.";
    private readonly byte[] _header = new byte[Block], _buffer = new byte[64 << 10];
    private long _contentLeft;
    private int _entries;

    /// <summary>The archive of a volume may have any size. It must have its end mark, because no digest tells that it is whole.</summary>
    public bool IsOfVolume { get; init; }

    /// <summary>The bytes read so far. After <see cref="Next"/>, the offset of the entry's content.</summary>
    public long Position { get; private set; }

    /// <summary>The next entry, or null at the end.</summary>
    /// <exception cref="ImageException">The archive is malformed or exceeds a limit.</exception>
    public TarItem? Next()
    {
        var extended = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        while (ReadHeader())
        {
            char type = (char)_header[156];
            if (type is not ('x' or 'g' or 'L' or 'K')) return Describe(type, extended);
            byte[] content = ReadExtension();
            if (type == 'x') extended = PaxRecords.Parse(content);
            if (type is 'L' or 'K') extended[type == 'L' ? "path" : "linkpath"] = UntilZero(content).ToArray();
        }
        return null;
    }

    /// <summary>Writes the content of the current entry.</summary>
    public void CopyTo(Stream target)
    {
        while (NextPart() is { IsEmpty: false } part) target.Write(part);
    }

    /// <summary>Reads on in the content of the current entry. The result is valid until the next call, and empty at the end.</summary>
    public ReadOnlySpan<byte> NextPart()
    {
        Span<byte> part = _buffer.AsSpan(0, (int)Math.Min(_contentLeft, _buffer.Length));
        if (Read(part) < part.Length) throw Malformed("it ends inside a file");
        _contentLeft -= part.Length;
        return part;
    }

    /// <summary>Some tools omit the last padding and the blocks of zeros, so an archive may end at either.</summary>
    private bool ReadHeader()
    {
        CopyTo(Stream.Null);
        Read(_buffer.AsSpan(0, (int)(-Position & (Block - 1))));
        int read = Read(_header);
        if (IsOfVolume && read < Block) throw Malformed("it is cut off");
        if (!_header.AsSpan(0, read).ContainsAnyExcept((byte)0)) return false;
        if (read < Block) throw Malformed("it ends inside a header");
        if (Number(148, 8) != Checksum(_header)) throw Malformed("a header has a wrong checksum");
        return IsOfVolume || ++_entries <= ImageLimits.LayerEntries
            ? true
            : throw new ImageException($"the archive has more than {ImageLimits.LayerEntries} entries");
    }

    /// <summary>The sum of a header's bytes, with spaces in place of the checksum itself.</summary>
    internal static int Checksum(ReadOnlySpan<byte> header)
    {
        int sum = 0;
        for (int i = 0; i < Block; i++) sum += i is >= 148 and < 156 ? ' ' : header[i];
        return sum;
    }

    private byte[] ReadExtension()
    {
        _contentLeft = Number(124, 12);
        if (_contentLeft is < 0 or > ImageLimits.HeaderBytes) throw Malformed("an extended header is too large");
        using var content = new MemoryStream();
        CopyTo(content);
        return content.ToArray();
    }

    private TarItem Describe(char type, Dictionary<string, byte[]> extended)
    {
        string? Extension(string key) => extended.TryGetValue(key, out byte[]? value) && value.Length > 0 ? Text(value) : null;
        long Amount(string key, int at, int length) => Extension(key) is { } text ? Whole(text) : Number(at, length);

        string name = Extension("path") ?? NameInHeader();
        if (type == 'S' || extended.Keys.Any(key => key.StartsWith("GNU.sparse.", StringComparison.Ordinal)))
        {
            throw new ImageException($"{name} is stored as a sparse file; make the archive without tar's --sparse");
        }
        TarItemKind kind = KindOf(type, name);
        _contentLeft = kind == TarItemKind.File ? Amount("size", 124, 12) : 0;
        if (_contentLeft < 0 || (_contentLeft > ImageLimits.LayerBytes && !IsOfVolume))
        {
            throw Malformed($"the size of {name} is out of range");
        }
        bool isDevice = kind is TarItemKind.CharacterDevice or TarItemKind.BlockDevice;
        return new TarItem(kind, name)
        {
            Link = Extension("linkpath") ?? Field(157, 100),
            Bytes = _contentLeft,
            Mode = (UnixFileMode)(Number(100, 8) & PermissionBits),
            User = Id(Amount("uid", 108, 8)),
            Group = Id(Amount("gid", 116, 8)),
            Modified = Extension("mtime") is { } time ? TimeOf(time) : new FileTime(Number(136, 12), 0),
            Device = isDevice ? (Id(Number(329, 8)), Id(Number(337, 8))) : default,
            Attributes = [.. extended.Where(record => record.Key.StartsWith(AttributePrefix, StringComparison.Ordinal))
                .Select(record => (PaxRecords.Unescape(record.Key[AttributePrefix.Length..]), record.Value)),
                .. IsOfVolume ? AccessLists.Of(name, extended) : []],
        };
    }

    private static TarItemKind KindOf(char type, string name) => type switch
    {
        '\0' when name.EndsWith('/') => TarItemKind.Folder,
        '\0' or '0' or '7' => TarItemKind.File,
        '1' => TarItemKind.HardLink,
        '2' => TarItemKind.SymbolicLink,
        '3' => TarItemKind.CharacterDevice,
        '4' => TarItemKind.BlockDevice,
        '5' => TarItemKind.Folder,
        '6' => TarItemKind.Pipe,
        _ => throw Malformed($"{name} has the unknown type {(int)type}"),
    };

    /// <summary>Only ustar has a prefix. GNU stores other data in its place.</summary>
    private string NameInHeader() =>
        _header.AsSpan(257).StartsWith("ustar\0"u8) && Field(345, 155) is { Length: > 0 } prefix
            ? $"{prefix}/{Field(0, 100)}"
            : Field(0, 100);

    private string Field(int at, int length) => Text(UntilZero(_header.AsSpan(at, length)));

    /// <summary>Octal digits, or a binary number in two's complement if the first bit is set.</summary>
    private long Number(int at, int length)
    {
        ReadOnlySpan<byte> field = _header.AsSpan(at, length);
        Int128 value = 0;
        if (field[0] >= 0x80)
        {
            value = (sbyte)(field[0] << 1) >> 1;
            foreach (byte part in field[1..]) value = (value << 8) | part;
            return value >= long.MinValue && value <= long.MaxValue ? (long)value : throw Malformed("a number is too large");
        }
        foreach (byte digit in UntilZero(field.Trim(" \0"u8)))
        {
            value = digit is >= (byte)'0' and <= (byte)'7' ? (value * 8) + (digit - '0') : throw Malformed("a number is not octal");
        }
        return (long)value;
    }

    private static FileTime TimeOf(string text)
    {
        string[] parts = text.Split('.', 2);
        long seconds = Whole(parts[0]), fraction = parts.Length == 1 ? 0 : Whole(parts[1].PadRight(9, '0')[..9]);
        return new FileTime(seconds, text[0] == '-' ? 0 : Math.Max(0, fraction));
    }

    private static long Whole(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
            ? value
            : throw Malformed("an extended header has a malformed number");

    /// <summary>The largest id is excluded, because chown takes it for "no change".</summary>
    private static uint Id(long number) => number is >= 0 and < uint.MaxValue ? (uint)number : throw Malformed("an id is out of range");

    internal static string NameOf(ReadOnlySpan<byte> bytes) =>
        bytes.Contains((byte)0) ? throw Malformed("a name has a zero byte") : FileNames.Decode(bytes);

    private string Text(ReadOnlySpan<byte> bytes) => IsOfVolume || Utf8.IsValid(bytes)
        ? NameOf(bytes)
        : throw new ImageException("a name in the archive is not UTF-8 text; rename that file");

    private static ReadOnlySpan<byte> UntilZero(ReadOnlySpan<byte> bytes) =>
        bytes.IndexOf((byte)0) is var end and >= 0 ? bytes[..end] : bytes;

    private int Read(Span<byte> target)
    {
        int read = target.IsEmpty ? 0 : archive.ReadAtLeast(target, target.Length, throwOnEndOfStream: false);
        Position += read;
        return read;
    }

    internal static ImageException Malformed(string why) => new($"this is no valid tar archive: {why}");
}
