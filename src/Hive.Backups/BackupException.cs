namespace Hive.Backups;

/// <summary>A step of a backup or a restore has failed. The message is for the user.</summary>
internal sealed class BackupException(string message) : Exception(message);
