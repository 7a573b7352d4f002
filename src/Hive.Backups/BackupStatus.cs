using System.Text;
using System.Text.Json;

namespace Hive.Backups;

/// <summary>The record in the store that says how the backups to one repository have gone.</summary>
/// <param name="Repository">Its address.</param>
/// <param name="Credentials">The revision of the Secret at the last attempt.</param>
/// <param name="Request">The revision of the last request that an attempt has taken up.</param>
/// <param name="Tried">When the last attempt began.</param>
/// <param name="Written">When the last backup began that was stored, complete or not.</param>
/// <param name="Good">When the last backup began that was complete and checked.</param>
/// <param name="Id">The id of the backup at <paramref name="Good"/>.</param>
/// <param name="Problem">What has gone wrong in the last attempt.</param>
internal sealed record BackupStatus(
    string Repository, long Credentials = 0, long Request = 0, BackupTime? Tried = null, BackupTime? Written = null,
    BackupTime? Good = null, string? Id = null, string? Problem = null)
{
    public const string Prefix = "/hive/backup/";

    /// <summary>The problem of an attempt that has not ended by itself.</summary>
    public const string Interrupted = "it was interrupted, because its queen stopped, or the repository or its Secret was changed";

    public static readonly byte[] Key = Encoding.UTF8.GetBytes(Prefix + "status");

    /// <summary>Any write of this key asks for a backup now.</summary>
    public static readonly byte[] RequestKey = Encoding.UTF8.GetBytes(Prefix + "request");

    /// <summary>Exists, with a lease, while a queen makes a backup. The value says what it does.</summary>
    public static readonly byte[] RunningKey = Encoding.UTF8.GetBytes(Prefix + "running");

    /// <summary>Null without a record. Only a write through the etcd port can damage it, and the next backup then replaces it.</summary>
    public static BackupStatus? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return json.IsEmpty ? null : JsonSerializer.Deserialize(json, BackupJson.Default.BackupStatus);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The status for the repository of the settings. The backups in another one do not count.</summary>
    public static BackupStatus For(string repository, BackupStatus? stored) =>
        stored?.Repository == repository ? stored : new BackupStatus(repository, Request: stored?.Request ?? 0);

    /// <summary>An incomplete backup is not repeated early, because a node that is away for a day would push out all older ones.</summary>
    public bool IsDue(long credentials, long request, TimeSpan interval, BackupTime now)
    {
        if (request > Request) return true;
        if (Written?.IsWithin(interval, now) == true) return false;
        return credentials != Credentials
            || Tried?.IsWithin(interval < BackupLimits.RetryAfter ? interval : BackupLimits.RetryAfter, now) != true;
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.BackupStatus);
}
