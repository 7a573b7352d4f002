using System.Globalization;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups;

/// <summary>
/// Copies the volumes of one backup, one after the other, each between the hooks of its pods. The data passes
/// through the queen, so that no drone has the password of a repository that holds the cluster's keys.
/// </summary>
/// <param name="live">Returns the present state.</param>
/// <param name="tell">Receives the present step.</param>
internal sealed class VolumeBackup(BackupRepository repository, KubernetesClient client, Func<SavedState> live, Action<string> tell)
{
    /// <summary>On a claim: <c>false</c> leaves it out.</summary>
    public const string Annotation = "hive.io/backup";

    /// <summary>The pods whose first hook has run and whose second has not, by UID, each with the failure of the first.</summary>
    private readonly Dictionary<string, (Pod Pod, string? Problem)> _prepared = [];

    public List<VolumeCopy> Copies { get; } = [];

    /// <summary>The claims that need an earlier copy, because theirs has failed or they still wait for their data.</summary>
    public List<PersistentVolumeClaim> Missing { get; } = [];

    public List<string> Problems { get; } = [];

    /// <summary>True for the claim of an ephemeral volume, whose data is not meant to outlive its pod.</summary>
    public static bool IsScratch(PersistentVolumeClaim claim) => claim.Metadata.OwnerReferences.Any(owner => owner.Kind == "Pod");

    /// <summary>The claim's volume, if it is of the class <c>local</c>.</summary>
    public static PersistentVolume? LocalVolumeOf(SavedState state, PersistentVolumeClaim claim) =>
        claim.Spec.VolumeName.Length > 0 && state.Find<PersistentVolume>("", claim.Spec.VolumeName) is { } volume
        && LocalStorage.Owns(volume) && volume.Spec.ClaimRef?.Uid == claim.Metadata.Uid ? volume : null;

    /// <param name="tags">The tags of the backup's parts.</param>
    public async Task RunAsync(SavedState state, string[] tags, CancellationToken cancellation)
    {
        List<(PersistentVolumeClaim Claim, PersistentVolume Volume)> all = Choose(state);
        try
        {
            for (int at = 0; at < all.Count; at++)
            {
                (PersistentVolumeClaim claim, PersistentVolume volume) = all[at];
                string step = $"volume {at + 1} of {all.Count}, {claim.Namespace}/{claim.Name}";
                tell(step);
                string? problem = await PrepareAsync(claim, cancellation) ?? await CopyAsync(claim, volume, tags, step, cancellation);
                // A claim that was deleted meanwhile needs no copy.
                if (problem is not null && live().Find<PersistentVolumeClaim>(claim.Namespace, claim.Name) is not null)
                {
                    Missing.Add(claim);
                    Problems.Add($"{claim.Namespace}/{claim.Name}: {problem}");
                }
                await ReleaseAsync(pod => !all.Skip(at + 1).Any(later => Uses(pod, later.Claim)), cancellation);
            }
        }
        finally
        {
            // A database must not stay locked because the backup was cancelled.
            using var limit = new CancellationTokenSource(BackupLimits.CleanUp);
            await ReleaseAsync(_ => true, limit.Token);
        }
    }

    private static bool Uses(Pod pod, PersistentVolumeClaim claim) =>
        pod.Metadata.Namespace == claim.Namespace && PodClaims.Of(pod).Contains(claim.Name);

    private List<(PersistentVolumeClaim, PersistentVolume)> Choose(SavedState state)
    {
        List<(PersistentVolumeClaim Claim, PersistentVolume Volume)> chosen = [];
        foreach (PersistentVolumeClaim claim in state.All<PersistentVolumeClaim>())
        {
            if (claim.Metadata.Annotations.Get(Annotation) == "false" || IsScratch(claim)) continue;
            if (LocalStorage.LackOfData(claim) is not null) Missing.Add(claim);
            else if (LocalVolumeOf(state, claim) is { } volume) chosen.Add((claim, volume));
        }
        // The volumes of one pod follow each other, so that the time between its hooks is short.
        Pod[] hooked = [.. chosen.Select(one => one.Claim.Namespace).Distinct().SelectMany(state.All<Pod>).Where(BackupHooks.AppliesTo)];
        return [.. chosen.OrderBy(one => Array.FindIndex(hooked, pod => Uses(pod, one.Claim)))];
    }

    /// <summary>Runs the first hook of each pod of the claim, once for all its claims. Returns the failure of one.</summary>
    private async Task<string?> PrepareAsync(PersistentVolumeClaim claim, CancellationToken cancellation)
    {
        foreach (Pod pod in live().All<Pod>(claim.Namespace).Where(pod => Uses(pod, claim) && BackupHooks.AppliesTo(pod)).ToArray())
        {
            if (_prepared.TryAdd(pod.Metadata.Uid, (pod, null)))
            {
                _prepared[pod.Metadata.Uid] = (pod, await BackupHooks.RunAsync(client, pod, BackupHooks.Before, cancellation));
            }
            if (_prepared[pod.Metadata.Uid].Problem is { } problem) return problem;
        }
        return null;
    }

    private async Task ReleaseAsync(Func<Pod, bool> isDone, CancellationToken cancellation)
    {
        foreach (Pod pod in _prepared.Values.Select(one => one.Pod).Where(isDone).ToArray())
        {
            if (await BackupHooks.RunAsync(client, pod, BackupHooks.After, cancellation) is { } problem) Problems.Add(problem);
            _prepared.Remove(pod.Metadata.Uid);
        }
    }

    /// <summary>Asks the drone about a volume without the mark, and marks it if its folder exists. False if there is no folder.</summary>
    private async Task<bool> TryMarkAsync(PersistentVolume volume, CancellationToken cancellation)
    {
        if (LocalStorage.NodeOf(volume) is null) throw new VolumeFailure($"its volume {volume.Name} names no single node");
        if (!(await NodeFolder.Of(client, volume).DescribeAsync(cancellation)).Exists) return false;
        await new VolumeObjects(client, cancellation).AnnotateAsync(volume, (LocalStorage.UsedAnnotation, "true"));
        return true;
    }

    /// <summary>Returns why the copy has failed, or null.</summary>
    private async Task<string?> CopyAsync(
        PersistentVolumeClaim claim, PersistentVolume volume, string[] tags, string step, CancellationToken cancellation)
    {
        DateTime begun = TimeProvider.System.GetUtcNow().UtcDateTime;
        try
        {
            if (!LocalStorage.HasData(volume) && !await TryMarkAsync(volume, cancellation)) return null;
            (string part, long bytes) = await repository.WriteVolumeAsync(VolumeCopy.FileOf(claim.Namespace, claim.Name), tags, SaveAsync,
                sent => tell(string.Create(CultureInfo.InvariantCulture, $"{step}: {sent >> 20} MiB")), cancellation);
            Copies.Add(new VolumeCopy(claim.Namespace, claim.Name, LocalStorage.NodeOf(volume) ?? "", part, bytes, begun,
                volume.Spec.PersistentVolumeReclaimPolicy));
            return null;
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure or HttpRequestException)
        {
            return failure.Message;
        }

        Task SaveAsync(Stream to, CancellationToken token) => new ClaimData(client, claim.Namespace, claim.Name, token).SaveAsync(to);
    }
}
