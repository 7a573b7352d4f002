using Hive.Jepsen.Members;

namespace Hive.Jepsen.Nemeses;

/// <summary>Harms the files of a stopped queen, and returns a description.</summary>
public delegate string Damage(QueenFiles files, Random random);

/// <summary>The ways in which a queen's files are lost or damaged. No file and no position is spared.</summary>
public static class Damages
{
    private const int Block = 4096, MaxOverwrittenBytes = 64;
    private const string Nothing = "no file to damage";

    /// <summary>Every damage to a single file.</summary>
    public static IReadOnlyList<Damage> OfOneFile { get; } = [Overwrite, LastBlock, Truncate, Delete];

    /// <summary>Overwrites a few bytes in the used part of any file.</summary>
    public static string Overwrite(QueenFiles files, Random random)
    {
        if (AnyFile(files, random) is not { } file) return Nothing;
        long at = random.NextInt64(UsedBytes(file));
        int count = random.Next(1, MaxOverwrittenBytes);
        WriteNoise(file, at, count, random);
        return $"{count} bytes overwritten at {at} in {Path.GetFileName(file)}";
    }

    /// <summary>Fills the last used block of the journal with random bytes, which looks like a torn write.</summary>
    public static string LastBlock(QueenFiles files, Random random)
    {
        if (files.All().LastOrDefault(file => file.EndsWith(".seg", StringComparison.Ordinal) && UsedBytes(file) > 0) is not { } segment)
        {
            return Nothing;
        }
        long at = (UsedBytes(segment) - 1) / Block * Block;
        WriteNoise(segment, at, Block, random);
        return $"last block overwritten at {at} in {Path.GetFileName(segment)}";
    }

    /// <summary>Cuts any file within its used part.</summary>
    public static string Truncate(QueenFiles files, Random random)
    {
        if (AnyFile(files, random) is not { } file) return Nothing;
        long length = random.NextInt64(UsedBytes(file));
        using var cut = new FileStream(file, FileMode.Open, FileAccess.Write);
        cut.SetLength(length);
        return $"{Path.GetFileName(file)} cut to {length} bytes";
    }

    /// <summary>Deletes any file.</summary>
    public static string Delete(QueenFiles files, Random random)
    {
        if (AnyFile(files, random) is not { } file) return Nothing;
        File.Delete(file);
        return $"{Path.GetFileName(file)} deleted";
    }

    /// <summary>Empties the folder. The founding mark stays.</summary>
    public static string EmptyFolder(QueenFiles files, Random _)
    {
        files.Empty();
        return "folder emptied";
    }

    /// <summary>Empties the folder and deletes the founding mark.</summary>
    public static string NewDisk(QueenFiles files, Random _)
    {
        files.Empty();
        File.Delete(files.FoundingMark);
        return "folder emptied and founding mark deleted";
    }

    /// <summary>Copies the folder now. The returned damage replaces the folder by that copy.</summary>
    public static Damage OldCopyOf(QueenFiles now)
    {
        QueenFiles copy = now with { Folder = now.Folder + ".copy" };

        // An earlier copy stays if its damage was never done.
        copy.Empty();
        now.CopyTo(copy.Folder);
        return (files, _) =>
        {
            files.Empty();
            copy.CopyTo(files.Folder);
            if (Directory.Exists(copy.Folder)) Directory.Delete(copy.Folder, recursive: true);
            return "folder replaced by an old copy";
        };
    }

    /// <summary>Like <see cref="OldCopyOf"/>, but the mark and the roster go back too, as with a snapshot of the whole machine.</summary>
    public static Damage SnapshotOf(QueenFiles now)
    {
        Damage restoreFolder = OldCopyOf(now);
        (string File, byte[]? Content)[] outside =
            [.. ((string[])[now.FoundingMark, now.Roster]).Select(file => (file, File.Exists(file) ? File.ReadAllBytes(file) : null))];
        return (files, random) =>
        {
            restoreFolder(files, random);
            foreach ((string file, byte[]? content) in outside)
            {
                if (content is null) File.Delete(file);
                else File.WriteAllBytes(file, content);
            }
            return "folder, mark and roster replaced by an old snapshot";
        };
    }

    /// <summary>The timeline's files are left out. They hold no state, and would only make damage to the journal rarer.</summary>
    private static string? AnyFile(QueenFiles files, Random random)
    {
        string[] used = [.. files.All().Where(file => Path.GetFileName(Path.GetDirectoryName(file)) != "timeline" && UsedBytes(file) > 0)];
        return used.Length > 0 ? used[random.Next(used.Length)] : null;
    }

    /// <summary>The length without the zeros that are allocated in advance.</summary>
    private static long UsedBytes(string file) => File.ReadAllBytes(file).AsSpan().LastIndexOfAnyExcept((byte)0) + 1;

    private static void WriteNoise(string file, long at, int count, Random random)
    {
        byte[] noise = new byte[count];
        random.NextBytes(noise);
        using var damaged = new FileStream(file, FileMode.Open, FileAccess.Write) { Position = at };
        damaged.Write(noise);
    }
}
