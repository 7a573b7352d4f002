using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Checks and prepares a <see cref="ClaimReplacement"/>. It changes nothing.</summary>
internal sealed class ReplacementPlanner(KubernetesClient client, ChosenBackup backup, VolumeCopy copy, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);

    private string Prefix => $"restored-{copy.Part}-";

    /// <exception cref="UsageException">A pod uses the claim.</exception>
    public static async Task CheckUnusedAsync(VolumeObjects objects, PersistentVolumeClaim claim)
    {
        if (await objects.UsersAsync(claim) is not [var pod, ..]) return;
        throw new UsageException(ClaimReplacement.DescribeUse(pod, claim.Name));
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

    /// <param name="node">Null: the node of the present volume if that can take it, or else another one.</param>
    public async Task<ClaimReplacement> PlanAsync(ClaimFacts present, PersistentVolumeClaim next, string? node)
    {
        PersistentVolume volume = await FindLoadedAsync(next.Namespace, next.Name) ?? await PlanVolumeAsync(present, node);
        return PlanBinding(next, volume) with { FormerUid = present.Claim.Metadata.Uid };
    }

    /// <summary>For a volume whose former claim is deleted already.</summary>
    public ClaimReplacement PlanBinding(PersistentVolumeClaim next, PersistentVolume volume) =>
        new(next.Namespace, next.Name, backup.NameOf(copy), ObjectText.Write(next), ObjectText.Write(volume));

    private async Task<PersistentVolume> PlanVolumeAsync(ClaimFacts present, string? node)
    {
        PersistentVolumeClaim claim = present.Claim;
        string? former = present.Volume is null ? null : LocalStorage.NodeOf(present.Volume);
        node ??= await new ClaimData(client, claim.Namespace, claim.Name, cancellation).ChooseNodeAsync(claim, former);
        string folder = Prefix + claim.Metadata.Uid;
        PersistentVolume volume = LeftFolders.VolumeFor(folder, node);
        return volume with
        {
            Metadata = volume.Metadata with { Name = folder },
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
        };
    }
}
