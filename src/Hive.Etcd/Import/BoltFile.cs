using System.Buffers;
using System.Collections;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Hive.Etcd.Import;

/// <summary>
/// Reads a database of bbolt, etcd's storage engine, as a little-endian machine wrote it. Only the
/// pages on the way to the current one are in memory.
/// </summary>
/// <remarks>
/// A page begins with u64 number, u16 kind, u16 count of elements, u32 count of further pages. Pages 0
/// and 1 describe the last two transactions. Each bucket is a B+tree, and the root bucket names the others.
/// </remarks>
internal sealed class BoltFile
{
    /// <summary>Bytes that <see cref="IsBolt"/> needs.</summary>
    public const int SignatureBytes = HeaderBytes + sizeof(uint);

    private const uint Magic = 0xED0CDAED, Version = 2, BucketFlag = 1;
    private const int HeaderBytes = 16, ElementBytes = 16, BucketBytes = 16, MetaBytes = 64, Branch = 1, Leaf = 2;
    private const int SmallestPage = 512, LargestPage = 1 << 20, MaxDepth = 64, MaxNodeBytes = 256 << 20;

    private readonly Stream _file;
    private readonly int _pageBytes;
    private readonly BitArray _seen;
    private readonly Action<long> _read;
    private readonly Dictionary<string, byte[]> _buckets = new(StringComparer.Ordinal);

    /// <param name="length">Length of the database, without a checksum behind it.</param>
    /// <param name="read">Receives the size of each page that was read.</param>
    /// <exception cref="DamagedFileException">The file is no valid database.</exception>
    public BoltFile(Stream file, long length, Action<long> read)
    {
        (_file, _read) = (file, read);
        Meta first = ReadMeta(0, length), second = ReadMeta(first.PageBytes, length);
        Meta newest = second.Transaction > first.Transaction ? second : first;
        _pageBytes = first.PageBytes;
        if (newest.Pages > (ulong)Math.Min(length / _pageBytes, int.MaxValue))
        {
            throw new DamagedFileException($"is incomplete: it has {length / _pageBytes} of its {newest.Pages} pages");
        }
        _seen = new BitArray((int)newest.Pages);
        WalkPage(newest.Root, 0, (name, bucket) => _buckets[System.Text.Encoding.UTF8.GetString(name)] = bucket.ToArray(), BucketFlag);
    }

    /// <summary>Receives a pair. The spans are valid only during the call.</summary>
    public delegate void Visitor(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    public static bool IsBolt(ReadOnlySpan<byte> start) =>
        start.Length >= SignatureBytes && ReadUInt32LittleEndian(start[HeaderBytes..]) == Magic;

    /// <summary>Visits the pairs of a bucket in the order of their keys. Call it at most once for each bucket.</summary>
    /// <exception cref="DamagedFileException">The bucket is missing, or a page is damaged.</exception>
    public void Walk(string name, Visitor visit, bool onlyLastPage = false)
    {
        if (!_buckets.TryGetValue(name, out byte[]? bucket) || bucket.Length < BucketBytes)
        {
            throw new DamagedFileException($"is damaged, or no database of etcd 3: it has no bucket \"{name}\"");
        }
        var last = new ArrayBufferWriter<byte>();
        void InOrder(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            if (key.SequenceCompareTo(last.WrittenSpan) <= 0)
            {
                throw new DamagedFileException($"is damaged: the keys of its bucket \"{name}\" are out of order");
            }
            last.ResetWrittenCount();
            last.Write(key);
            visit(key, value);
        }
        ulong root = ReadUInt64LittleEndian(bucket);
        // A small bucket has no page of its own: its only leaf follows its header.
        if (root == 0) WalkLeaf(bucket.AsSpan(BucketBytes), 0, InOrder, flags: 0);
        else WalkPage(root, 0, InOrder, flags: 0, onlyLastPage);
    }

    /// <summary>
    /// bbolt uses the other page if one of the two is damaged. That may lose the last transaction without
    /// a word, so both must be valid here.
    /// </summary>
    private Meta ReadMeta(long at, long length)
    {
        if (length < at + HeaderBytes + MetaBytes) throw new DamagedFileException($"is incomplete: it ends at byte {length}");
        Span<byte> meta = stackalloc byte[MetaBytes];
        _file.Position = at + HeaderBytes;
        _file.ReadExactly(meta);
        uint version = ReadUInt32LittleEndian(meta[4..]), pageBytes = ReadUInt32LittleEndian(meta[8..]);
        if (ReadUInt32LittleEndian(meta) != Magic || Fnv(meta[..^8]) != ReadUInt64LittleEndian(meta[^8..])
            || pageBytes is < SmallestPage or > LargestPage)
        {
            throw new DamagedFileException($"is damaged in its header at byte {at}");
        }
        if (version != Version) throw new DamagedFileException($"has version {version} of bbolt's format, and only {Version} is known");
        return new Meta((int)pageBytes, ReadUInt64LittleEndian(meta[16..]), ReadUInt64LittleEndian(meta[40..]),
            ReadUInt64LittleEndian(meta[48..]));
    }

    private void WalkPage(ulong number, int depth, Visitor visit, uint flags, bool onlyLast = false)
    {
        if (depth > MaxDepth) throw Damaged(number);
        int size = Claim(number);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            Span<byte> page = buffer.AsSpan(0, size);
            _file.Position = (long)number * _pageBytes;
            _file.ReadExactly(page);
            _read(size);
            if (ReadUInt16LittleEndian(page[8..]) != Branch)
            {
                WalkLeaf(page, number, visit, flags);
                return;
            }
            int count = CountOf(page, number);
            if (count == 0) throw Damaged(number);
            for (int i = onlyLast ? count - 1 : 0; i < count; i++)
            {
                WalkPage(ReadUInt64LittleEndian(page[(HeaderBytes + i * ElementBytes + 8)..]), depth + 1, visit, flags, onlyLast);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Returns the size of a page with its further pages. No page may be reached twice, so every walk ends.</summary>
    private int Claim(ulong number)
    {
        if (number < 2 || number >= (ulong)_seen.Length) throw Damaged(number);
        Span<byte> header = stackalloc byte[HeaderBytes];
        _file.Position = (long)number * _pageBytes;
        _file.ReadExactly(header);
        long pages = 1L + ReadUInt32LittleEndian(header[12..]);
        if (ReadUInt64LittleEndian(header) != number || (long)number + pages > _seen.Length || pages * _pageBytes > MaxNodeBytes)
        {
            throw Damaged(number);
        }
        for (int page = (int)number; page < (long)number + pages; page++)
        {
            if (_seen[page]) throw Damaged(number);
            _seen[page] = true;
        }
        return (int)pages * _pageBytes;
    }

    /// <summary>An element has four u32: flags, distance to its key, and two lengths. The pairs follow without gaps.</summary>
    private static void WalkLeaf(ReadOnlySpan<byte> page, ulong number, Visitor visit, uint flags)
    {
        int count = CountOf(page, number);
        if (ReadUInt16LittleEndian(page[8..]) != Leaf) throw Damaged(number);
        long next = HeaderBytes + count * ElementBytes;
        for (int i = 0; i < count; i++)
        {
            int at = HeaderBytes + i * ElementBytes;
            long key = at + (long)ReadUInt32LittleEndian(page[(at + 4)..]), value = key + ReadUInt32LittleEndian(page[(at + 8)..]);
            long end = value + ReadUInt32LittleEndian(page[(at + 12)..]);
            if (ReadUInt32LittleEndian(page[at..]) != flags || key != next || end > page.Length) throw Damaged(number);
            visit(page[(int)key..(int)value], page[(int)value..(int)end]);
            next = end;
        }
    }

    private static int CountOf(ReadOnlySpan<byte> page, ulong number)
    {
        if (page.Length < HeaderBytes) throw Damaged(number);
        int count = ReadUInt16LittleEndian(page[10..]);
        return HeaderBytes + count * ElementBytes <= page.Length ? count : throw Damaged(number);
    }

    /// <summary>FNV-1a with 64 bits.</summary>
    private static ulong Fnv(ReadOnlySpan<byte> bytes)
    {
        ulong hash = 0xCBF29CE484222325;
        foreach (byte next in bytes) hash = (hash ^ next) * 0x100000001B3;
        return hash;
    }

    private static DamagedFileException Damaged(ulong page) =>
        new(page == 0 ? "is damaged in its list of buckets" : $"is damaged at page {page}");

    private readonly record struct Meta(int PageBytes, ulong Root, ulong Pages, ulong Transaction);
}
