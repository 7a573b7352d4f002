using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Volumes.Snapshots;

/// <summary>Makes a file equal to another. It writes only the blocks that differ, so holes stay holes.</summary>
/// <param name="reserve">Gets the size of each write before it, and throws if there is no room.</param>
internal sealed class ContentMirror(Action<long> reserve)
{
    private const int BlockBytes = 4096;
    private const int PartBytes = 256 << 10;

    private readonly byte[] _wanted = new byte[PartBytes];
    private readonly byte[] _present = new byte[PartBytes];

    /// <summary>Like <see cref="Update"/>, but by a reflink where the file system has them.</summary>
    public void Replace(SafeFileHandle source, SafeFileHandle target, long bytes, CancellationToken cancellation)
    {
        RandomAccess.SetLength(target, bytes);
        if (ContentCalls.TryClone(source, target)) RandomAccess.SetLength(target, bytes);
        else Update(source, target, bytes, cancellation);
    }

    /// <summary>Returns true if a block differed. If the source has less than <paramref name="bytes"/>, zeros follow.</summary>
    public bool Update(SafeFileHandle source, SafeFileHandle target, long bytes, CancellationToken cancellation)
    {
        RandomAccess.SetLength(target, bytes);
        bool hasDiffered = false;
        for (long offset = 0; offset < bytes;)
        {
            cancellation.ThrowIfCancellationRequested();
            int length = (int)Math.Min(PartBytes, bytes - offset);
            Read(source, _wanted.AsSpan(0, length), offset);
            Read(target, _present.AsSpan(0, length), offset);
            hasDiffered |= WriteDifferences(target, length, offset);
            offset += length;

            bool mayBeInHole = !_wanted.AsSpan(0, length).ContainsAnyExcept((byte)0);
            if (mayBeInHole) offset = Math.Min(ContentCalls.SkipHole(source, offset), ContentCalls.SkipHole(target, offset));
        }
        return hasDiffered;
    }

    /// <summary>Fills the whole part, with zeros after the end of the file.</summary>
    public static void Read(SafeFileHandle file, Span<byte> part, long offset)
    {
        while (!part.IsEmpty)
        {
            int count = RandomAccess.Read(file, part, offset);
            if (count == 0) break;
            part = part[count..];
            offset += count;
        }
        part.Clear();
    }

    private bool WriteDifferences(SafeFileHandle target, int length, long offset)
    {
        int start = SkipBlocks(0, length, areEqual: true);
        bool differs = start < length;
        while (start < length)
        {
            int end = SkipBlocks(start, length, areEqual: false);
            reserve(end - start);
            RandomAccess.Write(target, _wanted.AsSpan(start..end), offset + start);
            start = SkipBlocks(end, length, areEqual: true);
        }
        return differs;
    }

    private int SkipBlocks(int at, int length, bool areEqual)
    {
        while (at < length)
        {
            int end = Math.Min(at + BlockBytes, length);
            if (_wanted.AsSpan(at..end).SequenceEqual(_present.AsSpan(at..end)) != areEqual) break;
            at = end;
        }
        return at;
    }
}
