using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hive.Api.Storage;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;

namespace Hive.Backups;

/// <summary>Stores one backup: the volumes, and then the state with the keys.</summary>
/// <param name="live">Returns the present state.</param>
/// <param name="tell">Receives the present step.</param>
internal sealed class BackupRun(
    BackupRepository repository, ClusterFile cluster, KubernetesClient client, Func<SavedState> live, Action<string> tell)
{
    private readonly CertificateFolder _certificates = ClusterCertificates.FolderOf(cluster);

    private readonly List<string> _remarks = [];

    /// <summary>Null until the backup is stored.</summary>
    public string? Id { get; private set; }

    /// <summary>The value of <see cref="BackupPart.Cluster"/>.</summary>
    public string Owner => field ??= BackupRepository.ClusterOf(SystemFile.ReadText(_certificates.AuthorityFile));

    /// <summary>Why the backup is incomplete.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>
    /// Raises the settings for retention to those of the newest backup, if the store does not know that backup. The state
    /// was restored then, and its older settings would delete a longer history.
    /// </summary>
    /// <param name="unknown">The backups after the last one that the store knows.</param>
    /// <exception cref="BackupException">The settings cannot be changed.</exception>
    public async Task RaiseRetentionAsync(BackupCatalog catalog, BackupPart[] unknown, CancellationToken cancellation)
    {
        if (unknown.Length == 0) return;
        RetentionSettings? later = await FindRetentionAsync(unknown[^1], cancellation);

        // An earlier release has not noted its settings, and its store knows only the last good backup.
        if (later is null && !unknown.Any(backup => backup.IsComplete)) return;
        later ??= new RetentionSettings(Newest: catalog.Of(Owner).Count(backup => backup.IsComplete));
        ClusterSettings settings = StoredSettings.Read(live().Snapshot);
        JsonObject patch = later.PatchFor(settings);
        if (patch.Count == 0) return;

        string raised = string.Join(", ", patch.Select(setting => $"{setting.Key} to {setting.Value}"));
        ApiAnswer answer = await client.PatchAsync(ClusterSettings.Route, patch, KubernetesClient.MergePatch, cancellation);
        if (!answer.Ok) throw new BackupException($"the restored settings would delete backups, and cannot be raised: {answer.Message}");
        _remarks.Add($"Hive has raised {raised}, because the repository has later backups than the cluster's state knows");
    }

    /// <inheritdoc cref="GoneClaims.Next"/>
    public GoneClaims FindGoneClaims(GoneClaims known, IReadOnlyList<BackupFacts> backups, BackupTime now)
    {
        SavedState state = live();
        PresentClaim[] claims =
        [
            .. from facts in ClaimFacts.Of(state)
               let folder = facts.Volume is null ? null : LocalStorage.FolderOf(facts.Volume)
               select new PresentClaim(facts.Claim.Namespace, facts.Claim.Name, facts.Claim.Metadata.Uid, folder),
        ];
        return known.Next(backups, claims, state.All<Namespace>().Select(space => space.Name).ToHashSet(), now);
    }

    /// <param name="isOfRepair">See <see cref="BackupPart.IsOfRepair"/>.</param>
    /// <exception cref="BackupException">A step has failed without which the next ones cannot run.</exception>
    public async Task<(string Id, BackupManifest Manifest)> RunAsync(
        BackupCatalog catalog, BackupTime now, bool isOfRepair, CancellationToken cancellation)
    {
        BackupPart? last = catalog.Of(Owner).LastOrDefault();
        string[] tags = BackupPart.TagsOf(Owner, (last?.Number ?? 0) + 1, RandomNumberGenerator.GetHexString(12, lowercase: true));
        if (isOfRepair) tags = [.. tags, BackupPart.RepairTag];

        tell("taking a snapshot of the state");
        SavedState state = live();
        await VerifiedSnapshot.WriteAsync(state.Snapshot, repository.StateFile, () => false, cancellation);
        // After the state, so that the keys can decrypt all its Secrets.
        Dictionary<string, string> keys = ReadKeys();
        var volumes = new VolumeBackup(repository, client, live, tell);
        await volumes.RunAsync(state, tags, cancellation);
        Problems.AddRange(volumes.Problems);

        List<ClusterImage> pushed = ClusterImage.AllOf(state);
        bool looksBack = pushed.Count > 0 || volumes.Missing.Count > 0 || volumes.Copies.Exists(copy => copy.IsEmpty);
        BackupManifest? before = looksBack && last is not null ? await TryReadAsync(last, cancellation) : null;
        ImageCopy[] storedImages = [.. before?.Images?.Where(copy => catalog.Contains(copy.Part)) ?? []];
        var images = new ImageBackup(repository, client, storedImages, tags) { ReadsAll = isOfRepair };
        await images.RunAsync(state, pushed, tell, cancellation);
        Problems.AddRange(images.Problems);

        tell("sending the state and the keys");
        // Without them, the last copy of a volume would expire while its node is broken.
        VolumeCopy[] earlier = [.. volumes.Missing.Select(claim => before?.Find(claim.Namespace, claim.Name)).OfType<VolumeCopy>()
            .Where(copy => catalog.Contains(copy.Part))];
        VolumeCopy[] fresh = [.. volumes.Copies.Select(copy => copy.After(before?.Find(copy.Namespace, copy.Claim), last?.Id ?? ""))
            .Select(copy => copy.HadDataIn is { } id && !catalog.Contains(id) ? copy with { HadDataIn = null } : copy)];
        var manifest = new BackupManifest(BackupManifest.NewestLevel, now,
            DeepJson.Parse((cluster with { Data = ".", AuditPolicy = null }).ToJson())!.AsObject(),
            cluster.AuditPolicyFile is { } policy ? UserFile.Read(policy).Text : null, keys,
            [.. fresh, .. earlier], [.. Problems], volumes.Account.Entries)
        {
            Images = images.Copies,
            Remarks = [.. _remarks, .. images.Remarks, .. volumes.Remarks, .. DescribeOmissions(state)],
            Retention = RetentionSettings.Of(StoredSettings.Read(live().Snapshot)),
        };
        string[] used = [.. earlier.Select(copy => copy.Part), .. images.Copies.Intersect(storedImages).Select(copy => copy.Part)];
        Id = await repository.WriteStateAsync(manifest,
            [.. tags, $"images={images.Copies.Count}", .. BackupPart.StateTagsOf(manifest.Volumes.Count, Problems.Count == 0, used)],
            cancellation);
        return (Id, manifest);
    }

    private static IEnumerable<string> DescribeOmissions(SavedState state) =>
    [
        .. BackupHook.DescribeIgnored(state.All<Pod>()),
        .. BackupHook.DescribeMisplaced(
        [
            .. state.All<Deployment>().Select(one => ((HiveObject)one, one.Spec.Template)),
            .. state.All<StatefulSet>().Select(one => ((HiveObject)one, one.Spec.Template)),
            .. state.All<DaemonSet>().Select(one => ((HiveObject)one, one.Spec.Template)),
        ]),
        .. UnsavedPaths.Describe(state.All<Pod>()),
    ];

    private Dictionary<string, string> ReadKeys()
    {
        if (!_certificates.HasAuthority)
        {
            Problems.Add($"{_certificates.AuthorityKeyFile} is missing, and a new cluster needs it; copy it to one of the queens");
        }
        return BackupManifest.KeyFiles.Select(name => Path.Combine(_certificates.Path, name)).Where(File.Exists)
            .ToDictionary(file => Path.GetFileName(file), SystemFile.ReadText);
    }

    /// <summary>Returns null if the backup has not noted its settings, or is damaged. The check of the repository reports damage.</summary>
    private async Task<RetentionSettings?> FindRetentionAsync(BackupPart backup, CancellationToken cancellation)
    {
        try
        {
            return (await repository.ReadManifestAsync(backup.Id, cancellation)).Retention;
        }
        catch (BackupException unreadable) when (unreadable.IsOfData)
        {
            return null;
        }
    }

    private async Task<BackupManifest?> TryReadAsync(BackupPart last, CancellationToken cancellation)
    {
        try
        {
            return await repository.ReadManifestAsync(last.Id, cancellation);
        }
        catch (BackupException unreadable) when (unreadable.IsOfData)
        {
            // A damaged backup must not prevent the next one.
            Problems.Add($"no copies were taken over from the backup {last.Id}: {unreadable.Message}");
            return null;
        }
    }
}
