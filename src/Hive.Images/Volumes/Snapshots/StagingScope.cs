namespace Hive.Images.Volumes.Snapshots;

/// <summary>Says which files of a folder a snapshot stages, as far as there is room.</summary>
/// <param name="QuietBytes">Files that are not recent are staged up to this size in all, the newest first.</param>
public sealed record StagingScope(int MostEntries, long QuietBytes)
{
    /// <summary>Files that have changed within this time are always staged. It covers three of PostgreSQL's checkpoints.</summary>
    internal static readonly TimeSpan Recent = TimeSpan.FromMinutes(15);

    /// <summary>For a folder in which no pod writes.</summary>
    public static StagingScope Nothing { get; } = new(0, 0);

    /// <summary>A small volume is staged whole.</summary>
    public static StagingScope Likely { get; } = new(10_000, 256 << 20);

    /// <summary>For a second try, after a file has changed that was not staged.</summary>
    public static StagingScope Everything { get; } = new(40_000, long.MaxValue);
}
