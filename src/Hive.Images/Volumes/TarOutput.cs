using System.Globalization;
using Hive.Images.Layers;
using Hive.Images.Volumes.Snapshots;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes;

/// <summary>
/// Writes a tar archive in the pax format. The same entries give the same bytes. The framework's
/// writer takes extended attributes as text, which damages capabilities and access control lists.
/// </summary>
internal sealed class TarOutput(Stream archive)
{
    private const int Block = 512, NameBytes = 100;
    private const long LargestId = (1 << 21) - 1, LargestNumber = (1L << 33) - 1;
    private static readonly byte[] Zeros = new byte[2 * Block];
    private readonly byte[] _buffer = new byte[128 << 10];

    /// <param name="content">Of a file. If it ends early, zeros follow, because the header has promised the size.</param>
    public void Write(TarItem item, SafeFileHandle? content)
    {
        Begin(item);
        for (long left = item.Bytes; left > 0;)
        {
            Span<byte> part = _buffer.AsSpan(0, (int)Math.Min(left, _buffer.Length));
            ContentMirror.Read(content!, part, item.Bytes - left);
            archive.Write(part);
            left -= part.Length;
        }
        Pad(item.Bytes);
    }

    /// <summary>Writes the headers of an entry. Its content and <see cref="Pad"/> must follow.</summary>
    public void Begin(TarItem item)
    {
        if (Extensions(item) is { Length: > 0 } records)
        {
            WriteHeader('x', new TarItem(TarItemKind.File, "PaxHeader") { Bytes = records.Length });
            archive.Write(records);
            Pad(records.Length);
        }
        WriteHeader((char)('0' + (int)item.Kind), item);
    }

    public void End() => archive.Write(Zeros);

    public void Pad(long written) => archive.Write(Zeros.AsSpan(0, (int)(-written & (Block - 1))));

    /// <summary>What the header has no room for.</summary>
    private static byte[] Extensions(TarItem item)
    {
        using var records = new MemoryStream();
        void Add(string key, string value) => AddRecord(records, key, FileNames.Encode(value));
        if (FileNames.Encode(item.Name).Length > NameBytes) Add("path", item.Name);
        if (FileNames.Encode(item.Link).Length > NameBytes) Add("linkpath", item.Link);
        if (item.Bytes > LargestNumber) Add("size", item.Bytes.ToString(CultureInfo.InvariantCulture));
        if (item.User > LargestId) Add("uid", item.User.ToString(CultureInfo.InvariantCulture));
        if (item.Group > LargestId) Add("gid", item.Group.ToString(CultureInfo.InvariantCulture));
        (long seconds, long fraction) = item.Modified;
        if (seconds < 0) Add("mtime", seconds.ToString(CultureInfo.InvariantCulture));
        else if (fraction != 0 || seconds > LargestNumber)
        {
            Add("mtime", string.Create(CultureInfo.InvariantCulture, $"{seconds}.{fraction:D9}"));
        }
        foreach ((string name, byte[] value) in item.Attributes)
        {
            AddRecord(records, TarItems.AttributePrefix + PaxRecords.Escape(name), value);
        }
        return records.Length <= ImageLimits.HeaderBytes
            ? records.ToArray()
            : throw new ImageException($"the attributes of {item.Name} exceed {ImageLimits.HeaderBytes >> 20} MiB; remove some first");
    }

    /// <summary>The length of a record counts its own digits.</summary>
    private static void AddRecord(MemoryStream records, string key, byte[] value)
    {
        int rest = FileNames.Encode(key).Length + value.Length + " =\n".Length, length = rest;
        while (length != rest + Digits(length)) length = rest + Digits(length);
        records.Write(FileNames.Encode(string.Create(CultureInfo.InvariantCulture, $"{length} {key}=")));
        records.Write(value);
        records.WriteByte((byte)'\n');

        static int Digits(int number) => number.ToString(CultureInfo.InvariantCulture).Length;
    }

    private void WriteHeader(char type, TarItem item)
    {
        Span<byte> header = stackalloc byte[Block];
        header.Clear();
        PutText(header[..NameBytes], item.Name);
        PutNumber(header.Slice(100, 8), (long)item.Mode);
        PutNumber(header.Slice(108, 8), Math.Min(item.User, LargestId));
        PutNumber(header.Slice(116, 8), Math.Min(item.Group, LargestId));
        PutNumber(header.Slice(124, 12), Math.Min(item.Bytes, LargestNumber));
        PutNumber(header.Slice(136, 12), Math.Clamp(item.Modified.Seconds, 0, LargestNumber));
        header[156] = (byte)type;
        PutText(header.Slice(157, NameBytes), item.Link);
        "ustar\000"u8.CopyTo(header[257..]);
        PutNumber(header.Slice(329, 8), item.Device.Major);
        PutNumber(header.Slice(337, 8), item.Device.Minor);
        PutNumber(header.Slice(148, 8), TarItems.Checksum(header));
        archive.Write(header);
    }

    /// <summary>Cuts a long text between two characters.</summary>
    private static void PutText(Span<byte> field, string text) => FileNames.Encode(text, field);

    private static void PutNumber(Span<byte> field, long value)
    {
        for (int at = field.Length - 2; at >= 0; at--, value >>= 3) field[at] = (byte)('0' + (value & 7));
    }
}
