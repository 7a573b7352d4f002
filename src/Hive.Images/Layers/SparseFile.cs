using Microsoft.Win32.SafeHandles;

namespace Hive.Images.Layers;

/// <summary>Writes blocks of zeros as holes, so that a sparse file needs no more room than its original.</summary>
internal static class SparseFile
{
    private const int Block = 4096;

    /// <summary>Writes the content of the current entry to an empty file.</summary>
    /// <param name="reserve">Gets the size of each write before it, and throws if there is no room.</param>
    public static void Fill(SafeFileHandle file, TarItems content, Action<long> reserve)
    {
        long offset = 0, written = 0;
        while (content.NextPart() is { IsEmpty: false } part)
        {
            while (!part.IsEmpty)
            {
                int hole = RunOf(part, zeros: true), data = RunOf(part[hole..], zeros: false);
                if (data > 0)
                {
                    reserve(data);
                    RandomAccess.Write(file, part.Slice(hole, data), offset + hole);
                    written = offset + hole + data;
                }
                offset += hole + data;
                part = part[(hole + data)..];
            }
        }
        if (written < offset) RandomAccess.SetLength(file, offset);
    }

    /// <summary>The length of the first blocks that are all zeros, or of those that are not.</summary>
    private static int RunOf(ReadOnlySpan<byte> bytes, bool zeros)
    {
        int length = 0;
        while (length < bytes.Length)
        {
            ReadOnlySpan<byte> block = bytes.Slice(length, Math.Min(Block, bytes.Length - length));
            if (block.ContainsAnyExcept((byte)0) == zeros) break;
            length += block.Length;
        }
        return length;
    }
}
