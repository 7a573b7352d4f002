using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>
/// Replaces a claim by one with the data of a copy. The copy is loaded into a new folder first, and its volume is reserved for the
/// claim's name. So the present claim goes only when its replacement is whole, and no new claim of that name starts empty.
/// </summary>
internal sealed class ClaimReplacement(KubernetesClient client, ChosenBackup backup, VolumeCopy copy, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);

    private string Prefix => $"restored-{copy.Part}-";

    /// <exception cref="UsageException">A pod uses the claim.</exception>
    public static async Task CheckUnusedAsync(VolumeObjects objects, PersistentVolumeClaim claim)
    {
        if (await objects.UsersAsync(claim) is not [var pod, ..]) return;
        throw new UsageException($"the pod {pod.Name} uses the claim {claim.Name}; scale its workload to 0 first. The claim is unchanged");
    }

    /// <summary>Finds the volume that an interrupted replacement has loaded for a claim. Returns null if there is none.</summary>
    public async Task<PersistentVolume?> FindLoadedAsync(string space, string name) => (await _objects.ListAsync<PersistentVolume>())
        .FirstOrDefault(volume => volume.Name.StartsWith(Prefix, StringComparison.Ordinal)
            && volume.Spec.ClaimRef is { Uid.Length: 0 } held && held.Namespace == space && held.Name == name);

    /// <summary>Lets the server try the new claim. A quota still has the present claim, so only an overdrawn one counts.</summary>
    /// <exception cref="BackupException">The new claim would be refused.</exception>
    public async Task CheckAdmittedAsync(PersistentVolumeClaim next)
    {
        string path = VolumeObjects.PathOf<PersistentVolumeClaim>(next.Namespace) + "?dryRun=All";
        ApiAnswer answer = await client.CreateAsync(path, HiveJson.ToNode(next), cancellation);
        if (answer.Ok || answer.Reason == "AlreadyExists") return;
        bool Names(string words) => answer.Message.Contains(words, StringComparison.Ordinal);
        bool IsOverdrawn(ResourceQuota quota) => quota.Spec.Hard.Any(
            limit => Names(MessageParts.AmountOf(limit.Key)) && quota.Status.Used.GetValueOrDefault(limit.Key) > limit.Value);
        bool isOverQuota = Names(MessageParts.ExceededQuota);
        if (isOverQuota && !(await _objects.ListAsync<ResourceQuota>(next.Namespace)).Any(IsOverdrawn)) return;
        throw new BackupException($"the claim could not be created again: {answer.Message}. Nothing was changed");
    }

    /// <summary>Loads the copy, deletes the claim, and returns the new volume.</summary>
    /// <param name="node">Null: the node of the present volume if that can take it, or else another one.</param>
    public async Task<PersistentVolume> LoadAndDeleteAsync(ClaimFacts present, string? node)
    {
        PersistentVolumeClaim claim = present.Claim;
        PersistentVolume volume = await FindLoadedAsync(claim.Namespace, claim.Name) ?? await LoadAsync(present, node);
        await _objects.DeleteAsync(claim);
        await _objects.UntilAsync(
            async () => (await _objects.FindAsync<PersistentVolumeClaim>(claim.Namespace, claim.Name))?.Metadata.Uid != claim.Metadata.Uid,
            VolumeObjects.Patience, $"the claim {claim.Name} is still being deleted; delete the pods that name it, and run this again");
        backup.Reporter.Say($"{claim.Namespace}/{claim.Name}: the former claim is deleted. "
            + $"`hive volume list` shows how long its volume {claim.Spec.VolumeName} is kept.");
        backup.Reporter.Say($"The copy is in the volume {volume.Name}. If the next step fails, repeating this command finishes it.");
        return volume;
    }

    /// <summary>Creates the new claim, and waits until it has the volume.</summary>
    public async Task BindAsync(PersistentVolumeClaim claim, PersistentVolume volume)
    {
        await _objects.CreateAsync(claim with
        {
            Metadata = claim.Metadata with { Annotations = claim.Metadata.Annotations.Without(LocalStorage.AwaitingData) },
            Spec = claim.Spec with { VolumeName = volume.Name },
        });
        (string space, string name) = (claim.Namespace, claim.Name);
        await _objects.UntilAsync(
            async () => await _objects.VolumeOfAsync(await _objects.GetAsync<PersistentVolumeClaim>(space, name)) is not null,
            VolumeObjects.Patience, $"the claim {name} is not bound yet; "
                + $"{ShellCommand.Cite($"hive describe pvc {name} -n {space}")} says why");
        backup.Reporter.Say($"{space}/{name}: restored on {LocalStorage.NodeOf(volume)}");
    }

    private async Task<PersistentVolume> LoadAsync(ClaimFacts present, string? node)
    {
        PersistentVolumeClaim claim = present.Claim;
        string? former = present.Volume is null ? null : LocalStorage.NodeOf(present.Volume);
        node ??= await new ClaimData(client, claim.Namespace, claim.Name, cancellation).ChooseNodeAsync(claim, former);
        var folder = new NodeFolder(client, node, Prefix + claim.Metadata.Uid);
        try
        {
            // A folder gets its name only when it is whole.
            FolderFacts facts = await folder.DescribeAsync(cancellation);
            if (!facts.Exists) await backup.ReadAsync(copy, claim, (from, token) => folder.FillAsync(from, "", null, token), cancellation);
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure)
        {
            throw new BackupException($"{failure.Message}. The claim {claim.Name} is unchanged; --node and --backup choose others");
        }
        await CheckUnusedAsync(_objects, claim);
        PersistentVolume volume = LeftFolders.VolumeFor(folder.Name, node);
        return await _objects.CreateAsync(volume with
        {
            Metadata = volume.Metadata with { Name = folder.Name },
            Spec = volume.Spec with
            {
                Capacity = claim.Spec.Resources.Requests,
                AccessModes = claim.Spec.AccessModes,
                StorageClassName = present.Volume?.Spec.StorageClassName ?? StorageClasses.Of(claim) ?? LocalStorage.ClassName,
                MountOptions = (present.Volume ?? volume).Spec.MountOptions,
                PersistentVolumeReclaimPolicy = present.Volume?.Spec.PersistentVolumeReclaimPolicy == PersistentVolumeReclaimPolicy.Retain
                    ? PersistentVolumeReclaimPolicy.Retain
                    : copy.ReclaimPolicy,
                ClaimRef = new() { ApiVersion = "v1", Kind = "PersistentVolumeClaim", Namespace = claim.Namespace, Name = claim.Name },
            },
        });
    }
}
