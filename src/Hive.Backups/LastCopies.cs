using System.Text;
using System.Text.Json;

namespace Hive.Backups;

/// <summary>The store's record of what the last backup has, so that a diagnosis can give the age of a copy without restic.</summary>
/// <param name="Written">Equals <see cref="BackupStatus.Written"/>, unless a queen of an earlier release has stored a backup since.</param>
/// <param name="Times">By NAMESPACE/CLAIM. Null if there are too many for one record.</param>
internal sealed record LastCopies(string Backup, BackupTime Written, IReadOnlyDictionary<string, DateTime>? Times)
{
    private const int MostClaims = 2000;

    public static readonly byte[] Key = Encoding.UTF8.GetBytes(BackupStatus.Prefix + "copies");

    public static LastCopies Of(string id, BackupTime written, BackupManifest manifest) => new(
        id, written, manifest.Volumes.Count > MostClaims ? null : manifest.Volumes.ToDictionary(copy => $"{copy}", copy => copy.Time));

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RecordJson.Default.LastCopies);
}
