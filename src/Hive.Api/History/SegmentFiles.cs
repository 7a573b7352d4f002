using System.Globalization;
using Hive.Platform;
using Hive.Timeline;
using Microsoft.Win32.SafeHandles;

namespace Hive.Api.History;

/// <summary>The numbered files of records in a folder. No file stays open.</summary>
internal sealed class SegmentFiles(string folder)
{
    private const string Extension = ".records";

    public string PathOf(int segment) => Path.Combine(folder, segment.ToString("D8", CultureInfo.InvariantCulture) + Extension);

    public int[] List() =>
    [
        .. Directory.EnumerateFiles(folder, "*" + Extension)
            .Select(path => int.TryParse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture, out int number) ? number : 0)
            .Where(number => number > 0).Order(),
    ];

    /// <summary>Reads the heads up to the first damage, and returns where that is.</summary>
    /// <param name="durable">After this many bytes a write may be torn, so the bodies are checked too.</param>
    /// <exception cref="UnknownFormatException">A later version wrote the file.</exception>
    public int Scan(int segment, int durable, List<(RecordHead Head, Place Place)> found)
    {
        using var file = new FileStream(PathOf(segment), FileMode.Open, FileAccess.Read, FileShare.ReadWrite, 16 * 1024);
        long length = Math.Min(file.Length, int.MaxValue);
        byte[] start = new byte[2 * RecordCodec.LongestKey];
        int at = RecordCodec.FileHeader.Length;
        if (file.ReadAtLeast(start.AsSpan(0, at), at, false) < at || !start.AsSpan().StartsWith(RecordCodec.FileHeader[..^1])) return 0;
        if (start[at - 1] > RecordCodec.Version) throw new UnknownFormatException(PathOf(segment));
        while (at + RecordCodec.PrefixBytes <= length)
        {
            file.Position = at;
            file.ReadExactly(start, 0, RecordCodec.PrefixBytes);
            if (RecordCodec.Measure(start) is not var (headEnd, frame) || (long)at + frame > length) break;
            file.ReadExactly(start, RecordCodec.PrefixBytes, headEnd - RecordCodec.PrefixBytes);
            var place = new Place(segment, at, frame);
            if (RecordCodec.ReadHead(start) is not { } head || (at >= durable && Read(place) is null)) break;
            found.Add((head, place));
            at += frame;
        }
        return at;
    }

    /// <summary>Null if the record is damaged, or its file is gone.</summary>
    public TimelineRecord? Read(Place place)
    {
        try
        {
            using SafeFileHandle file = File.OpenHandle(PathOf(place.Segment), share: FileShare.ReadWrite);
            byte[] frame = GC.AllocateUninitializedArray<byte>(place.Length);
            return RandomAccess.Read(file, frame, place.Offset) == frame.Length ? RecordCodec.Read(frame) : null;
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    public long LengthOf(int segment) => new FileInfo(PathOf(segment)) is { Exists: true } file ? file.Length : 0;

    /// <summary>Writes at an offset, so that the rest of a failed write is overwritten.</summary>
    public void Write(int segment, int offset, ReadOnlySpan<byte> bytes)
    {
        if (offset == 0) PrivateFiles.CreateFolder(folder);
        using FileStream file = PrivateFiles.Open(PathOf(segment), FileMode.OpenOrCreate, FileShare.ReadWrite);
        RandomAccess.Write(file.SafeFileHandle, bytes, offset);
    }

    public void Sync(int segment)
    {
        using SafeFileHandle file = File.OpenHandle(PathOf(segment), access: FileAccess.Write, share: FileShare.ReadWrite);
        RandomAccess.FlushToDisk(file);
    }

    public void Delete(int segment) => File.Delete(PathOf(segment));
}
