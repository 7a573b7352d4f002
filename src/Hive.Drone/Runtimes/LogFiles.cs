using System.Runtime.CompilerServices;
using System.Text;
using Hive.Images.Layers;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Reads the log files of the shim and of containerd, with lines of the form <c>time stream F|P text</c>. Starts with
/// the older file. When following, continues after a rotation.
/// </summary>
internal static class LogFiles
{
    private const int LongestLine = 64 << 10, EndBytes = 256 << 10;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly Durability Rotation = Durability.Cache("the lines of a log are not synced either");

    /// <summary>Where a file goes when it is full. One such file is kept.</summary>
    public static string Older(string path) => path + ".1";

    /// <summary>
    /// Moves a full file away, so that its writer begins a new one. If the writer refuses, it still writes to the old file. That gets its
    /// name back, and the next call tries again. Otherwise the file would not be found again, and would grow without limit.
    /// </summary>
    /// <param name="reopen">Asks the writer to open the path again. True if it did.</param>
    public static async Task RotateAsync(string path, long most, Func<Task<bool>> reopen)
    {
        var log = new FileInfo(path);
        if (!log.Exists || log.Length <= most) return;
        string older = Older(path), oldest = older + "~";
        if (File.Exists(older)) WholeFiles.Rename(older, oldest, Rotation);
        WholeFiles.Rename(path, older, Rotation);
        bool isReopened = false;
        try
        {
            isReopened = await reopen();
        }
        finally
        {
            if (!isReopened)
            {
                WholeFiles.Rename(older, path, Rotation);
                if (File.Exists(oldest)) WholeFiles.Rename(oldest, older, Rotation);
            }
        }
        File.Delete(oldest);
    }

    /// <summary>Removes a container's files, and the folder if it was the last container there.</summary>
    public static void Remove(string path)
    {
        string folder = Path.GetDirectoryName(path)!;
        if (!Directory.Exists(folder)) return;
        foreach (string file in Directory.GetFiles(folder, Path.GetFileName(path) + "*")) File.Delete(file);
        if (!Directory.EnumerateFileSystemEntries(folder).Any()) Directory.Delete(folder);
    }

    /// <param name="tailLines">Only the last ones of what is there now; null: all.</param>
    /// <param name="hasEnded">Whether the container has written its last line.</param>
    public static async IAsyncEnumerable<LogLine> ReadAsync(string path, bool follow, int? tailLines, Func<bool> hasEnded,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        if (!follow && tailLines is { } count && await TryReadEndAsync(path, count, cancellation) is { } end)
        {
            foreach (LogLine line in end) yield return line;
            yield break;
        }
        long skip = tailLines is { } wanted ? await CountAsync(path, cancellation) - wanted : 0;
        await foreach (LogLine line in ReadAsync(path, follow, hasEnded, cancellation))
        {
            if (skip-- <= 0) yield return line;
        }
    }

    /// <summary>Reads the last lines from the end of a large file. Returns null if that end has too few.</summary>
    private static async Task<LogLine[]?> TryReadEndAsync(string path, int count, CancellationToken cancellation)
    {
        await using FileStream? file = TryOpen(path);
        if (file is null || file.Length <= EndBytes) return null;
        file.Seek(-EndBytes, SeekOrigin.End);
        List<LogLine> lines = await LinesAsync(file, () => true, cancellation).ToListAsync(cancellation);
        // The first line may be the rest of another one.
        return lines.Count > count ? [.. lines.TakeLast(count)] : null;
    }

    private static async IAsyncEnumerable<LogLine> ReadAsync(string path, bool follow, Func<bool> hasEnded,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        // The newer file is opened first, so that a rotation in between loses no line.
        await using FileStream? first = TryOpen(path);
        await using (FileStream? rotated = TryOpen(Older(path)))
        {
            if (rotated is not null && (first is null || IsAt(first, path)))
            {
                await foreach (LogLine line in LinesAsync(rotated, () => true, cancellation)) yield return line;
            }
        }
        FileStream? next = first;
        for (bool again = true; again; next = null)
        {
            await using FileStream? file = next ?? (follow ? await AwaitAsync(path, hasEnded, cancellation) : null);
            if (file is null) yield break;
            await foreach (LogLine line in LinesAsync(file, IsOver, cancellation)) yield return line;

            bool IsOver()
            {
                // Check this before the last read, so that all lines before the end are included.
                bool ended = !follow || hasEnded();
                // A writer has finished with a file only when it has begun the next one.
                again = follow && !IsAt(file, path) && File.Exists(path);
                return again || ended;
            }
        }
    }

    /// <summary>The kernel names an open file without links, and the data folder may be one.</summary>
    private static bool IsAt(FileStream file, string path) =>
        File.ResolveLinkTarget($"/proc/self/fd/{file.SafeFileHandle.DangerousGetHandle()}", false)?.FullName
            == RootedPath.Resolve("", path);

    /// <summary>The file is missing for a moment during a rotation. Null if the container ends without it.</summary>
    private static async Task<FileStream?> AwaitAsync(string path, Func<bool> hasEnded, CancellationToken cancellation)
    {
        while (true)
        {
            bool ended = hasEnded();
            if (TryOpen(path) is var file && (file is not null || ended)) return file;
            await Task.Delay(Pause, cancellation);
        }
    }

    private static FileStream? TryOpen(string path)
    {
        try
        {
            return File.Exists(path) ? File.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete) : null;
        }
        catch (IOException failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    /// <summary>The current number of lines.</summary>
    private static async Task<long> CountAsync(string path, CancellationToken cancellation)
    {
        long count = 0;
        await foreach (LogLine _ in ReadAsync(path, false, () => true, cancellation)) count++;
        return count;
    }

    private static async IAsyncEnumerable<LogLine> LinesAsync(FileStream file, Func<bool> isOver,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        byte[] buffer = new byte[LongestLine];
        int have = 0;
        while (true)
        {
            bool over = isOver();
            int read = await file.ReadAsync(buffer.AsMemory(have), cancellation);
            have += read;
            int from = 0;
            int end;
            while ((end = buffer.AsSpan(from, have - from).IndexOf((byte)'\n')) >= 0)
            {
                if (TryParse(buffer.AsMemory(from, end), out LogLine line)) yield return line with { Text = line.Text.ToArray() };
                from += end + 1;
            }
            buffer.AsSpan(from, have - from).CopyTo(buffer);
            have -= from;
            if (have == buffer.Length) have = 0;
            if (read > 0) continue;
            if (over) yield break;
            await Task.Delay(Pause, cancellation);
        }
    }

    private static bool TryParse(ReadOnlyMemory<byte> bytes, out LogLine line)
    {
        line = default;
        ReadOnlySpan<byte> text = bytes.Span;
        int first = text.IndexOf((byte)' ');
        if (first < 0 || !LogTimes.TryParse(Encoding.ASCII.GetString(text[..first]), out DateTimeOffset at)) return false;
        int second = first + 1 + text[(first + 1)..].IndexOf((byte)' ');
        if (second <= first || text.Length < second + 3) return false;
        string stream = text[(first + 1)..second].SequenceEqual("stderr"u8) ? "stderr" : "stdout";
        line = new LogLine(at, stream, bytes[(second + 3)..], text[second + 1] == (byte)'F');
        return true;
    }
}
