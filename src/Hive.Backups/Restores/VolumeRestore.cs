using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Fills all claims that wait for a backup. One that fails does not hold up the others.</summary>
internal sealed class VolumeRestore(KubernetesClient client, ChosenBackup backup, CancellationToken cancellation)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <summary>The claims whose load has ended, each with its entry.</summary>
    private readonly Dictionary<(string, string), ClaimEntry> _tried = [];

    /// <summary>The other backups for which claims wait, by their ids. Null for one that is gone.</summary>
    private readonly Dictionary<string, BackupManifest?> _awaited = [];

    /// <summary>The cluster's claims at the last look. Null until a queen has answered.</summary>
    private Dictionary<(string, string), PersistentVolumeClaim>? _present;

    /// <summary>The namespace of the copies, if the claims are in another one.</summary>
    public string? SavedSpace { get; init; }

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
        bool asks = space.Length > 0 || claims.Any(claim => CopyOf(claim.Claim) is not null);
        string? awaited = asks ? await FillInTimeAsync(claims, space, nodeOf, patience) : null;
        IEnumerable<ClaimEntry> unclaimed = backup.Manifest.Claims?.Where(entry => space.Length == 0 && entry.Namespace.Length == 0) ?? [];
        if (space.Length > 0) await NoteStrandedAsync();
        var account = new ClaimAccount(claims.Select(EntryOf).UnionBy(_tried.Values, entry => entry.Subject).Concat(unclaimed));
        account.Tell(backup.Reporter);
        foreach (ClaimEntry entry in claims.Where(claim => IsHeld(claim) && CopyOf(claim.Claim) is null).Select(claim => claim.Entry))
        {
            backup.Reporter.Warn($"the backup has no data of {entry.Subject}, so its pods wait. "
                + $"{ShellCommand.Cite($"hive volume load {entry.Claim} -n {entry.Namespace} --empty")} "
                + "starts them with what its volume has");
        }
        if (awaited is not null) throw new BackupException($"the time is up for {awaited}. Run this command again to go on");
        int failures = _tried.Values.Count(entry => entry.IsProblem);
        if (failures > 0) throw new BackupException($"claims still without data: {failures}. Remove the cause, and run this command again");
        int undecided = claims.Count(claim => EntryOf(claim).IsProblem && CopyOf(claim.Claim) is not null && Exists(claim.Claim));
        if (undecided > 0)
        {
            throw new BackupException($"claims that wait for your choice of a copy: {undecided}. Load each by `hive backup restore claim`, "
                + "or start it without data by `hive volume load CLAIM --empty`");
        }
        return account;
    }

    private bool Exists(PersistentVolumeClaim claim) => _present?.ContainsKey((claim.Namespace, claim.Name)) == true;

    private VolumeCopy? CopyOf(PersistentVolumeClaim claim) => backup.Manifest.Find(SavedSpace ?? claim.Namespace, claim.Name);

    /// <summary>
    /// A claim that an earlier command has created gets the copy of that command's backup, unless the
    /// user names another.
    /// </summary>
    private async Task<VolumeCopy?> FindAwaitedCopyAsync(PersistentVolumeClaim claim, IReadOnlyList<RestoredClaim> planned)
    {
        if (RestoredClaim.BackupOf(claim) is not { } id)
        {
            bool hadNoCopy = claim.Metadata.Annotations.Get(LocalStorage.AwaitingData) == RestoredClaim.NoCopy;
            return hadNoCopy ? planned.FirstOrDefault(one => ClaimName.Of(one.Claim) == ClaimName.Of(claim))?.Copy : null;
        }
        if (id == backup.Id || (backup.IsNamed && CopyOf(claim) is not null)) return CopyOf(claim);
        if (!_awaited.TryGetValue(id, out BackupManifest? manifest))
        {
            _awaited[id] = manifest = await backup.Repository.FindManifestAsync(id, sameClusterAs: backup.Id, cancellation);
        }
        return manifest?.Find(SavedSpace ?? claim.Namespace, claim.Name) ?? CopyOf(claim);
    }

    /// <summary>Finds the existing claims that have a copy, and whose node or folder is gone.</summary>
    private async Task NoteStrandedAsync()
    {
        foreach (((string, string) name, PersistentVolumeClaim claim) in _present ?? [])
        {
            if (_tried.ContainsKey(name) || CopyOf(claim) is null || claim.Status.Phase != PersistentVolumeClaimPhase.Bound) continue;
            if (await _objects.FindAsync<PersistentVolume>("", claim.Spec.VolumeName) is not { } volume) continue;
            if (!LocalStorage.Owns(volume) || LocalStorage.NodeOf(volume) is not { } node || !await IsLostAsync(volume, node)) continue;
            _tried[name] = ClaimEntry.Failed(
                claim, $"{node} is away, or lacks its folder. If that is for good, {VolumeRecovery.CommandFor(node)} loads its copy");
        }
    }

    private async Task<bool> IsLostAsync(PersistentVolume volume, string name)
    {
        if (await _objects.FindAsync<Node>("", name) is not { } node || NodeReadiness.IsSilent(node)) return true;
        try
        {
            return !LocalStorage.IsNew(volume) && !(await NodeFolder.Of(client, volume).DescribeAsync(cancellation)).Exists;
        }
        catch (VolumeFailure)
        {
            // A ready node is only slow, or its drone restarts.
            return !NodeReadiness.IsReady(node);
        }
    }

    private bool IsHeld(RestoredClaim planned) => planned.Entry.IsProblem && EntryOf(planned) == planned.Entry;

    /// <summary>Compares the plan with what has happened.</summary>
    private ClaimEntry EntryOf(RestoredClaim planned)
    {
        PersistentVolumeClaim claim = planned.Claim;
        if (_tried.TryGetValue((claim.Namespace, claim.Name), out ClaimEntry? tried))
        {
            bool isAsPlanned = planned.Copy is { } copy && tried == RestoredClaim.Loaded(claim, copy);
            return isAsPlanned ? planned.Entry : tried;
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
    private async Task<string?> FillInTimeAsync(
        IReadOnlyList<RestoredClaim> planned, string space, Func<VolumeCopy, string?> nodeOf, TimeSpan patience)
    {
        string? told = null;
        for (long busy = TimeProvider.System.GetTimestamp(); ;)
        {
            int tried = _tried.Count;
            if (await FillReadyAsync(planned, space, nodeOf) is not { } awaited) return null;
            if (awaited != told) backup.Reporter.Say($"Waiting for {told = awaited}");
            if (_tried.Count > tried) busy = TimeProvider.System.GetTimestamp();
            if (TimeProvider.System.GetElapsedTime(busy) > patience) return awaited;
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
    }

    /// <summary>Returns what the remaining claims wait for. Null if none remains.</summary>
    private async Task<string?> FillReadyAsync(IReadOnlyList<RestoredClaim> planned, string space, Func<VolumeCopy, string?> nodeOf)
    {
        PersistentVolumeClaim[] claims;
        string[] ready;
        try
        {
            claims = await _objects.ListAsync<PersistentVolumeClaim>(space);
            ready = [.. (await _objects.ListAsync<Node>()).Where(NodeReadiness.IsReady).Select(node => node.Name)];
        }
        catch (VolumeFailure)
        {
            return "the queens to answer";
        }
        _present = claims.ToDictionary(claim => (claim.Namespace, claim.Name));
        SortedSet<string> absent = new(StringComparer.Ordinal);
        List<(PersistentVolumeClaim Claim, VolumeCopy Copy)> waiting = [];
        foreach (PersistentVolumeClaim claim in claims.Where(claim => !_tried.ContainsKey((claim.Namespace, claim.Name))))
        {
            if (await FindAwaitedCopyAsync(claim, planned) is { } copy) waiting.Add((claim, copy));
        }
        // An earlier attempt has chosen the node of a claim that has a volume.
        var unplaced = waiting.Where(one => one.Claim.Spec.VolumeName.Length == 0 && nodeOf(one.Copy) is null);
        Dictionary<ClaimName, string> placed =
            await backup.PlaceAsync(client, [.. unplaced.Select(one => backup.RequestFor(one.Claim, one.Copy))], cancellation);
        foreach ((PersistentVolumeClaim claim, VolumeCopy copy) in waiting)
        {
            string? node = claim.Spec.VolumeName.Length > 0 ? null : nodeOf(copy);
            if (node is not null && !ready.Contains(node)) absent.Add(node);
            else await LoadAsync(copy, claim, node ?? placed.GetValueOrDefault(ClaimName.Of(claim)));
        }
        return absent.Count == 0 ? null : $"these nodes, which get volumes: {string.Join(", ", absent)}. "
            + "Let machines join under these names (`hive token create`), or choose others with --node OLD=NEW";
    }

    private async Task LoadAsync(VolumeCopy copy, PersistentVolumeClaim claim, string? node)
    {
        try
        {
            await backup.LoadAsync(client, copy, claim, node, cancellation);
            ClaimEntry entry = RestoredClaim.Loaded(claim, copy);
            _tried[(claim.Namespace, claim.Name)] = copy == CopyOf(claim)
                ? entry
                : entry with { Reason = $"of {BackupTime.Text(copy.Time)}" };
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure)
        {
            _tried[(claim.Namespace, claim.Name)] = ClaimEntry.Failed(claim, failure.Message);
            backup.Reporter.Complain($"{claim.Namespace}/{claim.Name}: {failure.Message}");
        }
    }
}
