using System.Globalization;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Operations;
using Hive.Store;
using Hive.Transfer;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>The backup from which a command restores.</summary>
internal sealed record ChosenBackup(BackupRepository Repository, string Id, BackupManifest Manifest, IReporter Reporter)
{
    /// <summary>The value of <see cref="LocalStorage.AwaitingData"/> on the claims that wait for this backup.</summary>
    public string Origin => RestoredClaim.OriginOf(Id);

    /// <summary>True if the user has chosen it by its id.</summary>
    public bool IsNamed { get; init; }

    /// <summary>Reads the Secrets of the backup's state.</summary>
    public StorageCodec Codec => new(Manifest.Keys.TryGetValue(EncryptionKeyFile.FileName, out string? text)
        ? EncryptionKeys.Parse(text, out _)
        : EncryptionKeys.None);

    /// <param name="id">Null: the newest backup of the cluster with this authority, or else of the only cluster in the repository.</param>
    /// <exception cref="UsageException">There is no such backup.</exception>
    public static async Task<ChosenBackup> OpenAsync(
        BackupRepository repository, string? id, string? authorityPem, IReporter reporter, CancellationToken cancellation)
    {
        BackupCatalog catalog = await repository.ListAsync(cancellation);
        BackupPart[] own = authorityPem is null ? [] : catalog.Of(BackupRepository.ClusterOf(authorityPem));
        BackupPart[] fitting = id is not null ? [.. catalog.Backups.Where(backup => backup.Ids.Contains(id))]
            : own.Length > 0 ? own : [.. catalog.Backups];
        if (fitting.Length == 0)
        {
            throw new UsageException(
                $"{repository.Address} has no backup{(id is null ? " of Hive" : $" {id}; `hive backup list` shows all")}");
        }
        if (fitting.DistinctBy(backup => backup.Cluster).Count() > 1)
        {
            throw new UsageException(
                $"{repository.Address} has backups of several clusters; choose one from `hive backup list` with --backup");
        }
        if (catalog.Damage is { } damage) reporter.Warn(RepositoryDamage.Describe(damage));
        BackupPart newest = fitting[^1];
        if (id is null && catalog.DescribeOthers(newest.Cluster) is { } others) reporter.Warn(others);
        BackupManifest manifest = await repository.ReadManifestAsync(newest.Id, cancellation);
        return new ChosenBackup(repository, newest.Id, manifest, reporter) { IsNamed = id is not null };
    }

    /// <summary>Opens the backup of the options, and says which it is.</summary>
    public static async Task<ChosenBackup> ToRestoreAsync(
        Restic restic, string? id, string? authorityPem, IReporter reporter, CancellationToken cancellation)
    {
        ChosenBackup backup = await OpenAsync(new BackupRepository(restic), id, authorityPem, reporter, cancellation);
        reporter.Say($"Restoring from the backup {backup.Id} of {BackupTime.Text(backup.Manifest.Time.Wall)}");
        foreach (string problem in backup.Manifest.Problems)
        {
            reporter.Warn($"this backup is incomplete: {problem}");
        }
        return backup;
    }

    public async Task<KeyValueStore> ReadStateAsync(CancellationToken cancellation)
    {
        using (var progress = Reporter.Progress("fetched"))
        {
            await Repository.FetchStateAsync(Id, bytes => progress.Tell(bytes, 0), cancellation);
        }
        return SnapshotFile.Read(Repository.StateFile, Reporter, cancellation).State;
    }

    /// <summary>The saved claims in the form in which they come back.</summary>
    /// <param name="space">Empty for all namespaces.</param>
    public RestoredClaim[] ClaimsOf(SavedState state, string space) =>
        [.. ClaimFacts.Of(state, space).Select(saved => RestoredClaim.Of(saved, Manifest, Id))];

    /// <summary>Asks for the node of the copy, or else for that of the claims which lay beside it.</summary>
    public PlacementRequest RequestFor(PersistentVolumeClaim claim, VolumeCopy copy) => new(ClaimName.Of(claim), copy.Bytes)
    {
        Preferred = copy.Node,
        Neighbours = [.. Manifest.Volumes.Where(other => other.Node == copy.Node && other.Namespace == copy.Namespace)
            .Select(other => new ClaimName(claim.Namespace, other.Claim))],
    };

    /// <summary>Chooses nodes, and warns of claims that none suits. Those are missing in the result.</summary>
    public async Task<Dictionary<ClaimName, string>> PlaceAsync(
        KubernetesClient client, IReadOnlyList<PlacementRequest> requests, CancellationToken cancellation)
    {
        Dictionary<ClaimName, string> nodes = [];
        if (requests.Count == 0) return nodes;
        foreach (PlacedClaims placed in (await RestoreSite.ReadAsync(client, cancellation)).Place(requests))
        {
            if (placed.Problem is { } problem) Reporter.Warn($"no node suits {string.Join(", ", placed.Claims)}: {problem}");
            foreach (ClaimName claim in placed.Node is null ? [] : placed.Claims) nodes[claim] = placed.Node!;
        }
        return nodes;
    }

    public BackupCopy NameOf(VolumeCopy copy) => new(Id, copy.Namespace, copy.Claim);

    /// <summary>Passes a copy to <paramref name="load"/>, and shows the progress.</summary>
    public async Task ReadAsync(
        VolumeCopy copy, string claim, Func<Stream, CancellationToken, Task> load, CancellationToken cancellation)
    {
        Reporter.Say(string.Create(CultureInfo.InvariantCulture,
            $"{claim}: loading {copy.Bytes / (double)(1 << 20):0.0} MiB of {BackupTime.Text(copy.Time)}"));
        if (copy.Doubt() is { } doubt) Reporter.Warn(doubt);
        using var progress = Reporter.Progress("loaded");
        await Repository.ReadVolumeAsync(copy, load, bytes => progress.Tell(bytes, copy.Bytes - bytes), cancellation);
    }

    /// <summary>Fills a claim that has no data, which lets its pods start.</summary>
    /// <param name="node">Null: a node that suits its pods.</param>
    public async Task LoadAsync(
        KubernetesClient client, VolumeCopy copy, PersistentVolumeClaim claim, string? node, CancellationToken cancellation)
    {
        async Task FillAsync(Stream archive, CancellationToken stop)
        {
            var data = new ClaimData(client, claim.Namespace, claim.Name, stop) { IsRetained = copy.IsRetained() };
            node = await data.LoadAsync(archive, node);
        }

        await ReadAsync(copy, $"{ClaimName.Of(claim)}", FillAsync, cancellation);
        Reporter.Say($"{claim.Namespace}/{claim.Name}: restored on {node}");
    }
}
