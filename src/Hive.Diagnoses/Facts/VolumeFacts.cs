namespace Hive.Diagnoses;

/// <summary>
/// What backups and drones know about local volumes. It needs no right, so a rule asks only for
/// what the caller may read.
/// </summary>
public sealed record VolumeFacts
{
    public static VolumeFacts None { get; } = new();

    /// <summary>Null without a repository.</summary>
    public BackupHealth? Backups { get; init; }

    /// <summary>By the name of the folder.</summary>
    public ILookup<string, FolderSize> Folders { get; init; } = Array.Empty<FolderSize>().ToLookup(folder => folder.Name);
}

/// <summary>The folder of a volume, as its drone has last measured it.</summary>
public sealed record FolderSize(string Node, string Name, long Bytes);
