using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Fills all claims that wait for a backup. One that fails does not hold up the others.</summary>
internal sealed class VolumeRestore(KubernetesClient client, ChosenBackup backup, CancellationToken cancellation)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <summary>The claims whose load has ended, each with its failure.</summary>
    private readonly Dictionary<(string, string), string?> _tried = [];

    /// <summary>The cluster's claims at the last look. Null until a queen has answered.</summary>
    private Dictionary<(string, string), PersistentVolumeClaim>? _present;

    /// <summary>Fills the claims, and then tells and returns the account.</summary>
    /// <param name="claims">See <see cref="ChosenBackup.ClaimsOf"/>.</param>
    /// <param name="space">Empty for all namespaces.</param>
    /// <param name="nodeOf">The node for a copy. Null: one that suits its pods.</param>
    /// <param name="patience">How long to wait for the next queen or node.</param>
    /// <exception cref="BackupException">A claim still waits for a copy that the backup has.</exception>
    public async Task<ClaimAccount> FillAsync(
        IReadOnlyList<RestoredClaim> claims, string space, Func<VolumeCopy, string?> nodeOf, TimeSpan patience)
    {
        // A new cluster need not run yet if there is nothing to load.
        bool asks = space.Length > 0 || claims.Any(claim => claim.Copy is not null);
        string? awaited = asks ? await FillInTimeAsync(space, nodeOf, patience) : null;
        IEnumerable<ClaimEntry> unclaimed = backup.Manifest.Claims?.Where(entry => space.Length == 0 && entry.Namespace.Length == 0) ?? [];
        var account = new ClaimAccount(claims.Select(EntryOf).Concat(unclaimed));
        account.Tell(backup.Reporter);
        foreach (ClaimEntry entry in claims.Where(LacksCopy).Select(claim => claim.Entry))
        {
            backup.Reporter.Warn($"the backup has no data of {entry.Subject}, so its pods wait. "
                + $"{ShellCommand.Cite($"hive volume load {entry.Claim} -n {entry.Namespace} --empty")} "
                + "starts them with what its volume has");
        }
        if (awaited is not null) throw new BackupException($"the time is up for {awaited}. Run this command again to go on");
        int failures = _tried.Values.Count(failure => failure is not null);
        if (failures > 0) throw new BackupException($"claims still without data: {failures}. Run this command again to go on");
        return account;
    }

    private bool LacksCopy(RestoredClaim planned) => planned.Entry.IsProblem && EntryOf(planned) == planned.Entry;

    /// <summary>Compares the plan with what has happened.</summary>
    private ClaimEntry EntryOf(RestoredClaim planned)
    {
        PersistentVolumeClaim claim = planned.Claim;
        if (_tried.TryGetValue((claim.Namespace, claim.Name), out string? failure))
        {
            if (failure is not null) return ClaimEntry.Failed(claim, failure);
            return planned.Copy is null ? RestoredClaim.Loaded(claim, backup.Manifest.Find(claim.Namespace, claim.Name)!) : planned.Entry;
        }
        if (LocalStorage.LackOfData(claim) is null) return planned.Entry;
        PersistentVolumeClaim? present = _present is null ? claim : _present.GetValueOrDefault((claim.Namespace, claim.Name));
        if (present is null) return ClaimEntry.Failed(claim, "the claim does not exist");
        if (present.Metadata.Annotations.Get(LocalStorage.AwaitingData) is not { } origin)
        {
            return ClaimEntry.LeftOut(claim, "it was there before this command, and keeps any data that it has");
        }
        return planned.Copy is null ? planned.Entry : ClaimEntry.Failed(claim, $"it still waits for its data ({origin})");
    }

    /// <summary>Returns what the remaining claims wait for when the time is up. Null if none remains.</summary>
    private async Task<string?> FillInTimeAsync(string space, Func<VolumeCopy, string?> nodeOf, TimeSpan patience)
    {
        string? told = null;
        for (long busy = TimeProvider.System.GetTimestamp(); ;)
        {
            int tried = _tried.Count;
            if (await FillReadyAsync(space, nodeOf) is not { } awaited) return null;
            if (awaited != told) backup.Reporter.Say($"Waiting for {told = awaited}");
            if (_tried.Count > tried) busy = TimeProvider.System.GetTimestamp();
            if (TimeProvider.System.GetElapsedTime(busy) > patience) return awaited;
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
    }

    /// <summary>Returns what the remaining claims wait for. Null if none remains.</summary>
    private async Task<string?> FillReadyAsync(string space, Func<VolumeCopy, string?> nodeOf)
    {
        PersistentVolumeClaim[] claims;
        string[] ready;
        try
        {
            claims = await _objects.ListAsync<PersistentVolumeClaim>(space);
            ready = [.. (await _objects.ListAsync<Node>()).Where(VolumeObjects.IsReady).Select(node => node.Name)];
        }
        catch (VolumeFailure)
        {
            return "the queens to answer";
        }
        _present = claims.ToDictionary(claim => (claim.Namespace, claim.Name));
        SortedSet<string> absent = new(StringComparer.Ordinal);
        foreach (PersistentVolumeClaim claim in claims)
        {
            if (claim.Metadata.Annotations.Get(LocalStorage.AwaitingData) != backup.Origin) continue;
            if (backup.Manifest.Find(claim.Namespace, claim.Name) is not { } copy) continue;
            // An earlier attempt has chosen the node of a claim that has a volume.
            string? node = claim.Spec.VolumeName.Length > 0 ? null : nodeOf(copy);
            if (node is not null && !ready.Contains(node)) absent.Add(node);
            else if (_tried.TryAdd((claim.Namespace, claim.Name), null)) await LoadAsync(copy, claim, node);
        }
        return absent.Count == 0 ? null : $"these nodes, which get volumes: {string.Join(", ", absent)}. "
            + "Let machines join under these names (`hive token create`), or choose others with --node OLD=NEW";
    }

    private async Task LoadAsync(VolumeCopy copy, PersistentVolumeClaim claim, string? node)
    {
        try
        {
            await backup.LoadAsync(client, copy, claim, node, cancellation);
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure)
        {
            _tried[(claim.Namespace, claim.Name)] = failure.Message;
            backup.Reporter.Complain($"{claim.Namespace}/{claim.Name}: {failure.Message}");
        }
    }
}
