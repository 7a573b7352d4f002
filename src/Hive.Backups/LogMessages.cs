using Microsoft.Extensions.Logging;

namespace Hive.Backups;

/// <summary>All log messages of backups.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Wrote and verified the snapshot {File}")]
    public static partial void SnapshotKept(this ILogger log, string file);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The scheduled snapshot has failed: {Problem}")]
    public static partial void SnapshotFailed(this ILogger log, Exception? bug, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "Wrote the backup {Id} to {Repository}")]
    public static partial void BackupWritten(this ILogger log, string id, string repository);

    [LoggerMessage(Level = LogLevel.Information, Message = "Deleted old backups from {Repository}: {Backups}")]
    public static partial void BackupsDeleted(this ILogger log, string repository, string backups);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The backup to {Repository} has failed: {Problem}")]
    public static partial void BackupFailed(this ILogger log, Exception? bug, string repository, string problem);
}
