using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Pods;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Tells which pods of this node hold a persistent volume. A pod holds it from its preparation until
/// its containers have ended for ever. The links in the pods' directories are the record of that.
/// </summary>
internal sealed class ClaimHolders(IClaimFolders folders, Func<PodUid, string, string> volumePath, CsiVolumes csi, PodViews views)
{
    private readonly Gates _gates = new();

    /// <summary>Lets a pod prepare a claim that is for one pod, unless another pod holds it. A kubelet does the same.</summary>
    public async Task<OrderOutcome> PrepareAloneAsync(DesiredPod pod, string claim, Func<Task<OrderOutcome>> prepare)
    {
        OrderOutcome outcome = OrderOutcome.Done;
        await _gates.RunAsync($"{pod.Namespace}/{claim}", async () => outcome = OtherThan(pod, claim) is { } other
            ? throw new VolumeException($"volume uses the ReadWriteOncePod access mode and is already in use by another pod, {other}")
            : await prepare());
        return outcome;
    }

    /// <summary>The name of a pod that holds the folder. Null if there is none, or if the pods only wait for it.</summary>
    public string? OfFolder(string folder) => Holding(folder).Select(held => held.Pod.FullName).FirstOrDefault();

    /// <summary>The namespace and name of the claim by which a pod holds the folder. Null if no pod holds it.</summary>
    public string? ClaimOf(string folder) =>
        Holding(folder).Select(held => $"{held.Pod.Namespace}/{PodClaims.NameOf(held.Pod.Name, held.Volume)}").FirstOrDefault();

    /// <summary>The claims by which a pod has the folder, also while that is missing.</summary>
    public IEnumerable<string> ClaimsOf(DesiredPod pod, string folder)
    {
        foreach (Volume volume in pod.Pod.Spec.Volumes)
        {
            string path = volumePath(pod.Uid, volume.Name);
            if (PodClaims.NameOf(pod.Name, volume) is not { } claim || folders.ReadLink(path) is not { } target) continue;
            if (target == folder || (target == VolumePrograms.PlaceFor(path) && Mounts.Shows(target, folder))) yield return claim;
        }
    }

    /// <summary>The ids of the running containers of all pods that can write to the folder.</summary>
    public IEnumerable<string> WritersOf(string folder)
    {
        HashSet<PodUid> writers = [.. Holding(folder).Where(held => CanWrite(held.Pod.Pod.Spec, held.Volume)).Select(held => held.Pod.Uid)];
        return views.Current.Where(view => writers.Contains(view.Uid))
            .SelectMany(view => view.Observed?.Containers ?? [])
            .Where(container => container.Phase == ContainerPhase.Running)
            .Select(container => container.RuntimeId);
    }

    private static bool CanWrite(PodSpec pod, Volume volume)
    {
        if (volume.PersistentVolumeClaim is { ReadOnly: true }) return false;
        IEnumerable<VolumeMount> mounts = pod.Containers.Concat(pod.InitContainers).SelectMany(container => container.VolumeMounts);
        return mounts.Any(mount => mount.Name == volume.Name && !mount.ReadOnly);
    }

    private IEnumerable<(DesiredPod Pod, Volume Volume, string Target)> Holding(string folder) => (folders.HasFolder(folder) ? Held() : [])
        .Where(held => held.Target == folder
            || (held.Target == VolumePrograms.PlaceFor(volumePath(held.Pod.Uid, held.Volume.Name)) && Mounts.Shows(held.Target, folder)));

    private string? OtherThan(DesiredPod pod, string claim) => Held()
        .Where(held => held.Pod.Uid != pod.Uid && held.Pod.Namespace == pod.Namespace
            && PodClaims.NameOf(held.Pod.Name, held.Volume) == claim)
        .Select(held => held.Pod.Name).FirstOrDefault();

    private IEnumerable<(DesiredPod Pod, Volume Volume, string Target)> Held()
    {
        foreach (PodView view in views.Current)
        {
            if (view.Desired is not { } pod || view.Memory.HasLeftVolumes) continue;
            foreach (Volume volume in pod.Pod.Spec.Volumes.Where(volume => PodClaims.NameOf(pod.Name, volume) is not null))
            {
                if (folders.ReadLink(volumePath(pod.Uid, volume.Name)) is { } target) yield return (pod, volume, target);
                else if (csi.Knows(pod.Uid, volume.Name)) yield return (pod, volume, "");
            }
        }
    }
}
