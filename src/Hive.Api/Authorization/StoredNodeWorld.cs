using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Authorization;

/// <summary>Reads the data for node restriction from this queen's store.</summary>
public sealed class StoredNodeWorld(ObjectStorage storage, ServedResources served) : INodeWorld
{
    public bool IsRelated(string node, string resource, string @namespace, string name)
    {
        StoreSnapshot at = storage.Local;
        return resource switch
        {
            GatewayApi.Classes => new StoredRoutes(storage, served.Current, at).State.GatewayClasses.Count > 0,
            NodeRestriction.AnySharedService => storage.Scan<Service>(at, "").Any(service => SharedNetworks.Of(service).Length > 0),
            "pods" => storage.Find<Pod>(at, @namespace, name)?.Value.Spec.NodeName == node,
            "namespaces" => PodsOf(at, node, name).Any(),
            "volumeattachments" => storage.Find<VolumeAttachment>(at, "", name)?.Value.Spec.NodeName == node,
            "persistentvolumes" => storage.Find<PersistentVolume>(at, "", name) is { } volume && IsClaimed(at, node, volume.Value),
            PodReferences.Secrets when AcmeSecrets.IsReserved(@namespace, name) => name is AcmeSecrets.Hosts or AcmeSecrets.Challenges,
            // Every node serves all Ingresses.
            PodReferences.Secrets => new StoredRoutes(storage, served.Current, at).Need(@namespace, name)
                || IsReferredTo(at, node, resource, @namespace, name)
                || storage.Scan<PersistentVolume>(at, "").Any(one => Needs(one.Spec, @namespace, name) && IsClaimed(at, node, one)),
            _ => IsReferredTo(at, node, resource, @namespace, name),
        };
    }

    private bool IsClaimed(StoreSnapshot at, string node, PersistentVolume volume) =>
        volume.Spec.ClaimRef is { } claim && IsReferredTo(at, node, PodReferences.Claims, claim.Namespace, claim.Name);

    private bool IsReferredTo(StoreSnapshot at, string node, string resource, string @namespace, string name) =>
        PodsOf(at, node, @namespace).Any(pod => PodReferences.Of(pod).Contains((resource, name)));

    /// <summary>Leaves out mirror pods, because a node creates them itself.</summary>
    private IEnumerable<Pod> PodsOf(StoreSnapshot at, string node, string @namespace) => @namespace.Length == 0
        ? []
        : storage.Scan<Pod>(at, @namespace).Where(pod => pod.Spec.NodeName == node && !MirrorPod.Is(pod));

    /// <summary>True if a node needs the Secret to mount the volume. The Secrets of a driver's controller do not count.</summary>
    private static bool Needs(PersistentVolumeSpec volume, string @namespace, string name)
    {
        SecretReference?[] secrets =
        [
            volume.Csi?.NodePublishSecretRef, volume.Csi?.NodeStageSecretRef, volume.Csi?.NodeExpandSecretRef, volume.Cephfs?.SecretRef,
            volume.Cinder?.SecretRef, volume.FlexVolume?.SecretRef, volume.Iscsi?.SecretRef, volume.Rbd?.SecretRef,
            volume.ScaleIO?.SecretRef,
            volume.AzureFile is { } share ? new() { Name = share.SecretName, Namespace = share.SecretNamespace ?? "" } : null,
            volume.Storageos?.SecretRef is { } other ? new() { Name = other.Name, Namespace = other.Namespace } : null,
        ];
        return secrets.Any(secret => secret?.Name == name
            && (secret.Namespace.Length > 0 ? secret.Namespace : volume.ClaimRef?.Namespace) == @namespace);
    }
}
