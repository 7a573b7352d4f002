using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Api.Authorization;

/// <summary>
/// Defines what a drone may access, like Kubernetes' node authorizer. A drone also does the work of
/// kube-proxy and of an ingress controller, so it reads all Nodes, EndpointSlices and Ingresses too.
/// Admission checks whose Node or pod a write concerns.
/// </summary>
public sealed class NodeRestriction(INodeWorld world)
{
    /// <summary>Stands for a resource that is related to all nodes while any Service is on a shared network.</summary>
    internal const string AnySharedService = "shared-networks";

    public const string LeaseNamespace = "kube-node-lease";

    public AccessVerdict Decide(string node, AccessRequest request) => (request.Group, request.ResourcePath, request.Verb) switch
    {
        ("", "nodes", "get" or "list" or "watch" or "create" or "update" or "patch") => new(true),
        ("", "nodes/status" or "pods/status", "update" or "patch") => new(true),
        ("", "pods", "create" or "delete") or ("", "pods/eviction", "create") => new(true),
        ("", "pods", "list" or "watch") => PodList(node, request),
        ("", "pods" or "persistentvolumeclaims" or "persistentvolumes", "get") => Related(node, request),
        ("", "persistentvolumeclaims/status", "update" or "patch") => Related(node, request),
        ("", "configmaps" or "secrets", "get" or "list" or "watch") when request.Namespace.Length > 0 => Related(node, request),
        ("", "serviceaccounts/token", "create") or ("storage.k8s.io", "volumeattachments", "get") => Related(node, request),
        ("", "endpoints", "get") or ("", "events", "create" or "update" or "patch") => new(true),
        ("", "services", _) or ("node.k8s.io", "runtimeclasses", _) or ("storage.k8s.io", "csidrivers", _) => new(request.IsRead),
        ("discovery.k8s.io", "endpointslices", _) or ("networking.k8s.io", "ingresses", _) => new(request.IsRead),
        // The age of a namespace decides whether its pods may use a private image.
        ("", "namespaces", "get") when world.IsRelated(node, request.Resource, "", request.Name) => new(true),
        // The labels of namespaces decide which names the DNS shares among them.
        ("", "namespaces", "list" or "watch") when world.IsRelated(node, AnySharedService, "", "") => new(true),
        // The labels of namespaces decide which routes a Gateway admits.
        (GatewayApi.Group, GatewayApi.Gateways or GatewayApi.Routes or GatewayApi.Grants, _) or ("", "namespaces", _) =>
            new(request.IsRead && world.IsRelated(node, GatewayApi.Classes, "", "")),
        ("coordination.k8s.io", "leases", _) when request.Namespace == LeaseNamespace => Own(node, request, "node lease"),
        ("storage.k8s.io", "csinodes", _) => Own(node, request, "CSINode"),
        ("certificates.k8s.io", "certificatesigningrequests", "get" or "list" or "watch" or "create") => new(true),
        ("authentication.k8s.io", "tokenreviews", "create") => new(true),
        ("authorization.k8s.io", "subjectaccessreviews" or "localsubjectaccessreviews", "create") => new(true),
        _ => new(false),
    };

    private AccessVerdict PodList(string node, AccessRequest request)
    {
        if (FieldQuery.RequiredValue(request.FieldSelector, "spec.nodeName") == node) return new(true);
        return request.Name.Length > 0 ? Related(node, request) : new(false, "can only list/watch pods with spec.nodeName field selector");
    }

    private AccessVerdict Related(string node, AccessRequest request)
    {
        if (request.Name.Length == 0) return new(false, "No Object name found");
        return world.IsRelated(node, request.Resource, request.Namespace, request.Name)
            ? new(true)
            : new(false, $"no relationship found between node '{node}' and this object");
    }

    /// <summary>The name of a new object is not known yet, so admission checks it.</summary>
    private static AccessVerdict Own(string node, AccessRequest request, string kind) => request.Verb switch
    {
        "create" => new(true),
        "get" or "update" or "patch" or "delete" when request.Name == node => new(true),
        _ => new(false, $"can only access {kind} with the same name as the requesting node"),
    };
}
