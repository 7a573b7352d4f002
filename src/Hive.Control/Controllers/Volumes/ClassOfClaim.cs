using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Finds the class of a claim. The class <c>local</c> also serves k3s's name for it. No object of
/// that name is made, so the cluster can still install its own provisioner.
/// </summary>
internal static class ClassOfClaim
{
    /// <summary>Returns null if there is no such class.</summary>
    public static StorageClass? Find(IView view, PersistentVolumeClaim claim)
    {
        string name = StorageClasses.Of(claim) ?? "";
        if (view.Find<StorageClass>("", name) is { } named) return named.Value;
        if (name == StandbyStorage.ClassName)
        {
            return StandbyStorage.FindClass(name, stored: null, () => view.All<PersistentVolume>().Select(volume => volume.Value));
        }
        if (name != StorageClasses.LocalPath || HasForeignVolumes(view) || WouldEscapeQuota(view, claim)) return null;
        return view.Find<StorageClass>("", LocalStorage.ClassName)?.Value is { Provisioner: LocalStorage.Provisioner } local
            ? local with { Metadata = new ObjectMeta { Name = name } }
            : null;
    }

    public static bool AreLimitsChanged(in Change quota) => !Equals(quota.Is<ResourceQuota>()?.Spec, quota.Was<ResourceQuota>()?.Spec);

    private static bool HasForeignVolumes(IView view) => view.All<PersistentVolume>()
        .Any(volume => StorageClasses.Of(volume.Value) == StorageClasses.LocalPath && !LocalStorage.Owns(volume.Value));

    private static bool WouldEscapeQuota(IView view, PersistentVolumeClaim claim) =>
        StorageClasses.LimitOnlyLocal(view.All<ResourceQuota>(claim.Metadata.Namespace).Select(quota => quota.Value));
}
