using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Shell;

/// <summary>Finishes a copy in which <c>cp</c> has cut files short at a damaged block, so that the sound files can be used.</summary>
internal static class DamagedFiles
{
    /// <summary>With this end of its name, no program takes a file with gaps for the whole one.</summary>
    public const string Suffix = ".unreadable";

    /// <summary>EIO, as the <see cref="Exception.HResult"/> of a failed read.</summary>
    public const int InputOutputError = 5;

    private const int BlockBytes = 4096;

    /// <summary>Returns false unless damaged blocks explain all that the copy lacks.</summary>
    public static async Task<bool> TryCompleteAsync(string from, string to, CancellationToken cancellation)
    {
        List<(string Source, string Copy)> incomplete = [];
        await LongWork.RunAsync(() => incomplete.AddRange(FindIncomplete(from, to)));
        foreach ((string source, string copy) in incomplete)
        {
            bool isBegun = DiskCalls.FactsOf(copy) is { IsFolder: false };
            bool isNameFree = DiskCalls.FactsOf(copy + Suffix) is null;
            if (!isBegun || !isNameFree) return false;

            bool hasGaps = false;
            await LongWork.RunAsync(() => hasGaps = CopyRest(source, copy, cancellation));
            if (!hasGaps) return false;
            await BtrfsPrograms.RunAsync("cp", ["--archive", "--attributes-only", source, copy], cancellation);
            WholeFiles.Rename(copy, copy + Suffix);
        }
        return incomplete.Count > 0 && await DigestSizesAsync(from, cancellation) == await DigestSizesAsync(to, cancellation);
    }

    /// <summary>Covers all files, also those whose names are not UTF-8 and cannot be opened from here.</summary>
    private static Task<string> DigestSizesAsync(string folder, CancellationToken cancellation) => BtrfsPrograms.RunAsync(
        "sh", ["-c", "find \"$0\" -type f -printf '%s\\n' | sort | cksum", folder], BtrfsPrograms.LongDeadline, cancellation);

    private static IEnumerable<(string Source, string Copy)> FindIncomplete(string from, string to)
    {
        foreach (string source in Directory.EnumerateFileSystemEntries(from))
        {
            string copy = Path.Combine(to, Path.GetFileName(source));
            (FileFacts? wanted, FileFacts? present) = (DiskCalls.FactsOf(source), DiskCalls.FactsOf(copy));
            if (wanted is null) continue;
            if (wanted is { IsFolder: true } && present is not null)
            {
                foreach ((string Source, string Copy) inner in FindIncomplete(source, copy)) yield return inner;
            }
            else if (present is null || LengthOf(source) != LengthOf(copy))
            {
                yield return (source, copy);
            }
        }
    }

    private static long LengthOf(string path) => new FileInfo(path) is { LinkTarget: null } file ? file.Length : 0;

    /// <summary>Leaves zeros in place of each damaged block. Returns true if there was one.</summary>
    private static bool CopyRest(string source, string copy, CancellationToken cancellation)
    {
        using SafeFileHandle input = File.OpenHandle(source);
        using SafeFileHandle output = File.OpenHandle(copy, FileMode.Open, FileAccess.Write);
        long length = RandomAccess.GetLength(input);
        long start = RandomAccess.GetLength(output) / BlockBytes * BlockBytes;
        byte[] block = new byte[BlockBytes];
        bool hasGaps = false;
        for (long offset = start; offset < length; offset += BlockBytes)
        {
            cancellation.ThrowIfCancellationRequested();
            int? count = TryRead(input, block, offset);
            hasGaps |= count is null;

            // A hole stays one, because the room was checked only for the used blocks.
            ReadOnlySpan<byte> content = block.AsSpan(0, count ?? 0);
            if (content.ContainsAnyExcept((byte)0)) RandomAccess.Write(output, content, offset);
        }
        RandomAccess.SetLength(output, length);
        return hasGaps;
    }

    private static int? TryRead(SafeFileHandle file, byte[] block, long offset)
    {
        try
        {
            return RandomAccess.Read(file, block, offset);
        }
        catch (IOException failure) when (failure.HResult == InputOutputError)
        {
            return null;
        }
    }
}
