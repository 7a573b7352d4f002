namespace Hive.Operations;

public enum FileOrigin
{
    /// <summary>An archive without entries.</summary>
    Nothing,
    Backup,

    /// <summary>The stream of the command that runs the workflow itself.</summary>
    Upload,
}

/// <summary>Where the files for a folder come from.</summary>
public sealed record FileSource(FileOrigin Origin, BackupCopy? Copy = null)
{
    public static FileSource Nothing => new(FileOrigin.Nothing);

    public static FileSource Upload => new(FileOrigin.Upload);

    public static FileSource Of(BackupCopy copy) => new(FileOrigin.Backup, copy);
}

/// <summary>Names the copy of one claim in a backup.</summary>
/// <param name="Backup">The id of the backup.</param>
public sealed record BackupCopy(string Backup, string Namespace, string Claim);

/// <summary>A claim as the restore of a namespace has planned it.</summary>
/// <param name="Json">The claim to create.</param>
/// <param name="HasCopy">True if the backup's copy is loaded into it.</param>
public sealed record PlannedClaim(string Json, ClaimEntry Entry, bool HasCopy);
