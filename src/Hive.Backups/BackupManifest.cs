using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Hive.Objects.Contracts;
using Hive.Operations;
using Hive.Primitives;

namespace Hive.Backups;

/// <summary>The copy of one volume: a tar archive in a snapshot of restic.</summary>
/// <param name="Part">The id of that snapshot.</param>
/// <param name="Time">When the copy began. It is before that of the backup if a later copy has failed.</param>
/// <param name="ReclaimPolicy">That of the volume, which a user may have changed from that of its class.</param>
/// <param name="IsEmpty">True if the drone saw no file in the folder. Earlier releases did not note that.</param>
/// <param name="HadDataIn">For an empty copy, the last backup in which the claim had files. Its disk may not be mounted.</param>
internal sealed record VolumeCopy(
    string Namespace, string Claim, string Node, string Part, long Bytes, DateTime Time, string ReclaimPolicy, bool IsEmpty = false,
    string? HadDataIn = null)
{
    /// <summary>Whether the copy is that of one moment. Null if that is unknown, as for those of earlier releases.</summary>
    public CopyVerdict? Moment { get; init; }

    /// <summary>Tells the claim from a later one with its name. Null in backups of earlier releases.</summary>
    public string? ClaimUid { get; init; }

    /// <summary>The volume's folder on its node. Null in backups of earlier releases.</summary>
    public string? Folder { get; init; }

    public static string FileOf(string @namespace, string claim) => $"{@namespace}.{claim}.tar";

    public bool IsRetained() => ReclaimPolicy == Objects.PersistentVolumeReclaimPolicy.Retain;

    /// <summary>Notes whether the claim has become empty since its copy in an earlier backup.</summary>
    public VolumeCopy After(VolumeCopy? earlier, string backupId) => !IsEmpty || earlier is null
        ? this
        : this with { HadDataIn = !earlier.IsEmpty && earlier.Bytes > Bytes ? backupId : earlier.HadDataIn };

    /// <summary>The warning before a restore. Null unless the copy is known not to be that of one moment.</summary>
    public string? Doubt() => Moment?.Change is null
        ? null
        : $"the copy of {this} has changed while it was made, so let its database check itself. --backup chooses another one";

    public override string ToString() => $"{Namespace}/{Claim}";
}

/// <summary><c>backup.json</c>: all that a new cluster needs besides the state.</summary>
/// <param name="Cluster">The cluster file.</param>
/// <param name="Keys">The files of <c>pki/</c> that all queens share, by name.</param>
/// <param name="Problems">Why the backup is incomplete.</param>
/// <param name="Claims">The entries of <see cref="Account"/>.</param>
internal sealed record BackupManifest(
    int Level, BackupTime Time, JsonObject Cluster, string? AuditPolicy, IReadOnlyDictionary<string, string> Keys,
    IReadOnlyList<VolumeCopy> Volumes, IReadOnlyList<string> Problems, IReadOnlyList<ClaimEntry>? Claims = null)
{
    public const int NewestLevel = 1;
    public const string FileName = "backup.json", StateName = "state.snap";

    /// <summary>The files of <see cref="Keys"/>.</summary>
    public static readonly string[] KeyFiles =
        ["ca.crt", "ca.key", "service-accounts.crt", "service-accounts.key", "secrets.keys", "queen-names"];

    /// <summary>Null for a backup of an earlier release, which has no images.</summary>
    public IReadOnlyList<ImageCopy>? Images { get; init; }

    /// <summary>The lines of the account that are about images and hooks.</summary>
    public IReadOnlyList<string>? Remarks { get; init; }

    /// <summary>The settings at the time of the backup. Null for a backup of an earlier release.</summary>
    public RetentionSettings? Retention { get; init; }

    /// <summary>Null for a backup of an earlier release, which did not note what it left out.</summary>
    [JsonIgnore]
    public ClaimAccount? Account => Claims is null ? null : new(Claims);

    /// <exception cref="BackupException">The text is damaged, or of a later level.</exception>
    public static BackupManifest Read(string json)
    {
        try
        {
            if (DeepJson.Parse(json)?["level"] is JsonValue stated && stated.TryGetValue(out int level) && level > NewestLevel)
            {
                throw new BackupException($"this backup has the format level {level}, which needs a later release of Hive");
            }
            BackupManifest read =
                JsonSerializer.Deserialize(json, BackupJson.Default.BackupManifest) ?? throw new JsonException("it is empty");
            object?[] entries =
                [.. read.Volumes, .. read.Claims ?? [], .. read.Images ?? [], .. read.Remarks ?? [], .. read.Problems, .. read.Keys.Values];
            return Array.Exists(entries, entry => entry is null) ? throw new JsonException("an entry is null") : read;
        }
        catch (Exception damaged) when (damaged is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new BackupException($"{FileName} of this backup cannot be read: {damaged.Message}");
        }
    }

    public VolumeCopy? Find(string @namespace, string claim) =>
        Volumes.FirstOrDefault(copy => copy.Namespace == @namespace && copy.Claim == claim);

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, BackupJson.Default.BackupManifest);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, MaxDepth = DeepJson.Depth)]
[JsonSerializable(typeof(BackupManifest))]
[JsonSerializable(typeof(BackupStatus))]
internal sealed partial class BackupJson : JsonSerializerContext;
