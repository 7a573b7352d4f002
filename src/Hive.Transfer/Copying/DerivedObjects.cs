using System.Text.Json.Nodes;
using Hive.Timeline;

namespace Hive.Transfer.Copying;

/// <summary>Finds the objects that describe the moment, or that each cluster makes for itself. They are never copied. Pure.</summary>
internal sealed class DerivedObjects(IReadOnlyList<SavedObject> all)
{
    private static readonly string[] Types =
    [
        "Node", "Event", "Event.events.k8s.io", "ComponentStatus", "Lease.coordination.k8s.io", "LeaseCandidate.coordination.k8s.io",
        "CertificateSigningRequest.certificates.k8s.io", "IPAddress.networking.k8s.io", "ServiceCIDR.networking.k8s.io",
        "CSINode.storage.k8s.io", "CSIStorageCapacity.storage.k8s.io", "VolumeAttachment.storage.k8s.io", "ResourceSlice.resource.k8s.io",
        "NodeMetrics.metrics.k8s.io", "PodMetrics.metrics.k8s.io", "StorageVersion.internal.apiserver.k8s.io",
    ];

    private readonly HashSet<string> _uids = [.. all.Select(item => item.Uid)];
    private readonly Dictionary<(string, string, string), SavedObject> _byKey = all.DistinctBy(one => one.Key).ToDictionary(one => one.Key);

    /// <summary>True if no object of this type is ever copied, so that it need not be read.</summary>
    public static bool IsDerived(string type) => Types.Contains(type);

    public bool Contains(SavedObject item) => IsDerived(item.Type) || item.IsLeaving
        || (_byKey.TryGetValue(("Namespace", "", item.Namespace), out SavedObject? space) && space.IsLeaving)
        || (item.IsRevision && !_uids.Contains($"{item.Controller!["uid"]}"))
        || item.Type switch
        {
            "Pod" => item.Controller is not null || ObjectContent.IsDone(item.Json),
            "PersistentVolumeClaim" => IsEphemeral(item),
            "ResourceClaim.resource.k8s.io" => item.Controller is { } owner && SavedObject.TypeOf(owner) == "Pod",
            "ConfigMap" => item.Name == "kube-root-ca.crt" || item.Label("hive.io/deleted-volume") is not null,
            // Such a token would let machines of the old cluster join.
            "Secret" => item.IsJoinToken || (item.IsTokenSecret
                && !_byKey.ContainsKey(("ServiceAccount", item.Namespace, item.Annotation("kubernetes.io/service-account.name") ?? ""))),
            "Service" => item is { Namespace: "default", Name: "kubernetes" } or { Namespace: "kube-system", Name: "hive-ingress" },
            "Endpoints" => !HasManualEndpoints(item.Namespace, item.Name),
            "EndpointSlice.discovery.k8s.io" => item.Controller is not null
                || !HasManualEndpoints(item.Namespace, item.Label("kubernetes.io/service-name") ?? ""),
            "APIService.apiregistration.k8s.io" => item.Spec["service"] is null,
            _ => false,
        };

    private bool HasManualEndpoints(string space, string name) => _byKey.TryGetValue(("Service", space, name), out SavedObject? service)
        && !Contains(service) && service.Spec["selector"] is not JsonObject { Count: > 0 };

    /// <summary>True for the claim of a pod's <c>ephemeral</c> volume. A pod may also own a claim with lasting data.</summary>
    private bool IsEphemeral(SavedObject claim)
    {
        if (claim.Controller is not { } owner || SavedObject.TypeOf(owner) != "Pod") return false;
        return _byKey.TryGetValue(("Pod", claim.Namespace, $"{owner["name"]}"), out SavedObject? pod)
            ? pod.Spec.Items("volumes").Any(volume => volume["ephemeral"] is not null && claim.Name == $"{pod.Name}-{volume["name"]}")
            : claim.Name.StartsWith($"{owner["name"]}-", StringComparison.Ordinal);
    }
}
