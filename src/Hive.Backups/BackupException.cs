namespace Hive.Backups;

/// <summary>A step of a backup or a restore has failed. The message is for the user.</summary>
internal sealed class BackupException(string message) : Exception(message)
{
    /// <summary>True if restic has opened the repository, and has then failed. That casts doubt on the data.</summary>
    public bool IsOfData { get; init; }
}
