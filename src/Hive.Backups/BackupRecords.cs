using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Hive.Client.Etcd;
using Hive.Diagnoses;

namespace Hive.Backups;

/// <summary>Exists from a failed check of a repository until a check of all its data has passed.</summary>
internal sealed record RepositoryDamage(string Repository, string Problem)
{
    public const string Advice = "repair it (docs/backups.md, \"A damaged repository\"), and run `hive backup now`, which checks all data";

    public static readonly byte[] Key = Encoding.UTF8.GetBytes(BackupStatus.Prefix + "damage");

    public static string Describe(string problem) =>
        $"a check of the repository has failed, so any backup may be damaged, and none is deleted: {problem}";

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RecordJson.Default.RepositoryDamage);
}

/// <summary>How <c>hive backup verify</c> has gone.</summary>
/// <param name="Passed">The id of the last backup that has passed.</param>
/// <param name="Time">When that backup began.</param>
/// <param name="Failed">The id of the backup that has failed since.</param>
internal sealed record Verification(
    string Repository, string? Passed = null, BackupTime? Time = null, string? Failed = null, string? Problem = null)
{
    public static readonly byte[] Key = Encoding.UTF8.GetBytes(BackupStatus.Prefix + "verification");

    /// <param name="interval">Zero for never.</param>
    public bool IsDue(TimeSpan interval, BackupTime now) =>
        interval > TimeSpan.Zero && (Failed is not null || Time?.IsWithin(interval, now) != true);

    public Verification After(string id, BackupTime time, IReadOnlyList<string> problems) => problems.Count == 0
        ? new(Repository, id, time)
        : this with { Failed = id, Problem = $"the backup {id} has failed its verification: {BackupStatus.Summary(problems)}" };

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RecordJson.Default.Verification);
}

/// <summary>
/// What the store says about the backups to one repository. Damage and verification have keys of their own, because
/// commands write them too, and because a queen of an earlier release drops the fields of the status that it does not know.
/// </summary>
/// <param name="Step">What the running backup does. Null if none runs.</param>
internal sealed record BackupRecords(BackupStatus Status, string? Step, RepositoryDamage? Damage, Verification Verification)
{
    /// <summary>The problem of the last attempt that has ended.</summary>
    public string? Problem => Step is not null && Status.Problem == BackupStatus.Interrupted ? Status.Earlier : Status.Problem;

    /// <summary>Null until a queen of this release has opened the repository.</summary>
    public KnownRepository? Known { get; private init; }

    /// <summary>The id of the last backup that is known to be stored. Null if there is none.</summary>
    public string? LastBackup => Copies?.Backup ?? Status.Id;

    /// <summary>It is read on demand, because it can be large.</summary>
    public GoneClaims Gone => field ??=
        Parse(GoneJson, RecordJson.Default.GoneClaims) is { } gone && gone.Repository == Status.Repository
            ? gone
            : new GoneClaims(Status.Repository, []);

    private byte[]? GoneJson { get; init; }

    private byte[]? CopiesJson { get; init; }

    /// <summary>It is read on demand, because it can be large.</summary>
    private LastCopies? Copies =>
        field ??= Parse(CopiesJson, RecordJson.Default.LastCopies) is { } copies && copies.Written == Status.Written ? copies : null;

    /// <summary>Adds the records to the ages.</summary>
    public BackupHealth Complete(BackupHealth ages) => ages with
    {
        Repository = LastBackup is not { } last ? null : new RepositoryFacts(Path.IsPathRooted(Status.Repository), last, Known?.Queen)
        {
            SharesDisk = Known?.SharesDisk == true,
            Loss = Known?.Loss,
        },
        Copies = Copies?.Times,
        Running = Step,
        Problem = Problem,
        Damage = Damage is null ? null : (RepositoryDamage.Describe(Damage.Problem), RepositoryDamage.Advice),
        FailedVerification = Verification.Problem,
        ClaimsLeftOut = Status.LeftOut,
        Warnings = [.. Status.Warnings()],
        GoneClaims = [.. Gone.Warnings()],
    };

    /// <param name="repository">Null: that of the last attempt.</param>
    /// <param name="valueOf">Returns the value of a key, or null.</param>
    public static BackupRecords Read(string? repository, Func<byte[], byte[]?> valueOf)
    {
        BackupStatus? status = Parse(valueOf(BackupStatus.Key), BackupJson.Default.BackupStatus);
        RepositoryDamage? damage = Parse(valueOf(RepositoryDamage.Key), RecordJson.Default.RepositoryDamage);
        Verification? verification = Parse(valueOf(Verification.Key), RecordJson.Default.Verification);
        KnownRepository? known = Parse(valueOf(KnownRepository.Key), RecordJson.Default.KnownRepository);
        repository ??= status?.Repository ?? "";
        return new BackupRecords(
            BackupStatus.For(repository, status),
            valueOf(BackupStatus.RunningKey) is { } step ? TerminalText.Escape(Encoding.UTF8.GetString(step)) : null,
            damage?.Repository == repository ? damage : null,
            verification?.Repository == repository ? verification : new Verification(repository))
        {
            Known = known?.Repository == repository ? known : null,
            CopiesJson = valueOf(LastCopies.Key),
            GoneJson = valueOf(GoneClaims.Key),
        };
    }

    /// <summary>Null if the store does not answer.</summary>
    public static async Task<BackupRecords?> ReadAsync(EtcdClient client, string? repository, CancellationToken cancellation)
    {
        EtcdAnswer answer = await client.GetAsync(Encoding.UTF8.GetBytes(BackupStatus.Prefix), prefix: true, 0, 0, cancellation);
        if (answer.Error is not null) return null;
        return Read(repository, key => answer.Pairs.FirstOrDefault(pair => pair.Key.AsSpan().SequenceEqual(key))?.Value);
    }

    /// <summary>Null without a record. Only a write through the etcd port can damage it, and the next backup then replaces it.</summary>
    private static T? Parse<T>(byte[]? json, JsonTypeInfo<T> type) where T : class
    {
        try
        {
            return json is null ? null : JsonSerializer.Deserialize(json, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(RepositoryDamage))]
[JsonSerializable(typeof(KnownRepository))]
[JsonSerializable(typeof(LastCopies))]
[JsonSerializable(typeof(GoneClaims))]
[JsonSerializable(typeof(Verification))]
[JsonSerializable(typeof(TrialReport))]
internal sealed partial class RecordJson : JsonSerializerContext;
