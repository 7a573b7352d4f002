using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>Wakes the waiting pods for which <see cref="VolumePlacement"/> may have another result.</summary>
internal static class VolumeWatches
{
    public static IReadOnlyList<Watch> All { get; } =
    [
        new(Resources.Pods, WakeThoseWithSameClaim),
        new(Resources.Pods, WakeIfVolumesLeave),
        new(Resources.VolumeAttachments, static (in change, view, wake) =>
        {
            if (change.After is null && VolumeLimits.AreReported(view)) WakeUsers(view, null, wake);
        }),
        new(Resources.PersistentVolumeClaims, static (in change, view, wake) => WakeUsers(view, change.Key.Namespace, wake)),
        new(Resources.PersistentVolumes, static (in change, view, wake) =>
        {
            // A volume that stays with its claim concerns no other pod.
            var (was, now) = (change.Was<PersistentVolume>()?.Spec.ClaimRef, change.Is<PersistentVolume>()?.Spec.ClaimRef);
            WakeUsers(view, now is not null && (change.Before is null || was?.Uid == now.Uid) ? now.Namespace : null, wake);
        }),
        new(Resources.Of<ResourceQuota>(), static (in change, view, wake) =>
        {
            if (ClassOfClaim.AreLimitsChanged(change)) WakeUsers(view, change.Key.Namespace, wake);
        }),
        .. new[] { Resources.StorageClasses, Resources.CsiDrivers, Resources.CsiNodes, Resources.CsiStorageCapacities }
            .Select(resource => new Watch(resource, static (in _, view, wake) => WakeUsers(view, null, wake))),
    ];

    private static void WakeUsers(IView view, string? space, IWakeList wake) => SchedulerController.WakeWaiting(
        view.All<Pod>(space).Where(pod => pod.Value.Spec.NodeName.Length == 0 && PodClaims.Of(pod.Value).Any()), wake);

    /// <summary>A pod counts towards the limits of its node, and of the one that is reserved for it.</summary>
    private static void WakeIfVolumesLeave(in Change change, IView view, IWakeList wake)
    {
        if (change.Was<Pod>() is not { } was || PodStatuses.HasEnded(was) || !PodClaims.Of(was).Any()) return;
        bool leaves = change.Is<Pod>() is not { } pod || PodStatuses.HasEnded(pod)
            || (was.Status.NominatedNodeName is { Length: > 0 } node && node != pod.Status.NominatedNodeName && node != pod.Spec.NodeName);
        if (leaves && VolumeLimits.AreReported(view)) WakeUsers(view, null, wake);
    }

    /// <summary>A pod keeps others from a claim that is for one pod, or that has no volume yet.</summary>
    private static void WakeThoseWithSameClaim(in Change change, IView view, IWakeList wake)
    {
        if ((change.Is<Pod>() ?? change.Was<Pod>()) is not { } pod) return;
        foreach (string name in PodClaims.Of(pod))
        {
            if (view.Find<PersistentVolumeClaim>(change.Key.Namespace, name) is { } claim
                && (PodClaims.IsForOnePod(claim.Value) || claim.Value.Spec.VolumeName.Length == 0))
            {
                SchedulerController.WakeWaiting(UsedClaims.Users(view, claim.Key), wake);
            }
        }
    }
}
