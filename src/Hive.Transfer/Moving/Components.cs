using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

/// <summary>Finds the objects that belong to the cluster itself and not to its users. Pure.</summary>
internal sealed class Components
{
    public static readonly Component ControlPlane = new("the control plane and its default roles", "the queens")
    {
        Names =
        [
            "extension-apiserver-authentication", "kube-apiserver-legacy-service-account-token-tracking", "cluster-info", "kubeadm:*",
            "kubeadm-*", "kubelet-config*", "k3s-*", "*.node-password.k3s", "system:k3s-controller", "cluster-dns", "konnectivity-agent",
            "system:konnectivity-server",
        ],
        Groups = ["k3s.cattle.io"],
        Addons = ["ccm", "rolebindings"],
    };

    public static readonly Component Dns = new("CoreDNS", "the DNS of each drone")
    {
        Names =
        [
            "coredns", "coredns-custom", "system:coredns", "kube-dns", "kube-dns-upstream", "kube-dns-autoscaler", "coredns-autoscaler",
            "dns-autoscaler", "node-local-dns", "nodelocaldns",
        ],
        Addons = ["coredns"],
    };

    public static readonly Component Network = new("the CNI plugin", "Hive's pod network, which enforces NetworkPolicies")
    {
        Names =
        [
            "flannel", "kube-flannel*", "canal", "canal-*", "calico-*", "tigera-*", "cilium", "cilium-*", "hubble-*", "weave-net",
            "kindnet", "kube-router", "kube-router-cfg", "antrea-*", "aws-node", "multus", "kube-multus-ds",
        ],
        Namespaces = ["kube-flannel", "calico-system", "calico-apiserver", "tigera-operator", "cilium-secrets"],
        Groups = ["projectcalico.org", "tigera.io", "cilium.io", "antrea.io", "k8s.cni.cncf.io"],
        Charts = ["cilium"],
    };

    public static readonly Component Balancer = new("ServiceLB, MetalLB or kube-vip", "addresses of loadBalancerRange in the cluster file")
    {
        Names = ["svclb", "svclb-*", "kube-vip", "kube-vip-*", "kubevip", "system:kube-vip-*", "metallb-system:*"],
        Namespaces = ["metallb-system"],
        Groups = ["metallb.io"],
        Charts = ["metallb", "kube-vip"],
    };

    public static readonly Component Traefik = new("k3s's Traefik", $"the Ingress class {HiveIngress.ClassName}") { Addons = ["traefik"] };

    public static readonly Component HelmController = new("k3s's Helm controller", "helm itself") { Groups = ["helm.cattle.io"] };

    public static readonly Component LocalPath = new("local-path-provisioner", "Hive's local volumes, under the same class name")
    {
        Names = ["local-path-provisioner*", "local-path-config"],
        Namespaces = ["local-path-storage"],
        Addons = ["local-storage"],
        Charts = ["local-path-provisioner"],
    };

    private static readonly Component[] All =
    [
        Dns,
        new("kube-proxy", "the Service rules of each drone") { Names = ["kube-proxy", "kube-proxy-config", "kubeadm:node-proxier"] },
        Network,
        new("metrics-server", "Hive's own metrics API")
        {
            Names = ["metrics-server*", "system:metrics-server*", "system:aggregated-metrics-reader", "v1beta1.metrics.k8s.io"],
            Charts = ["metrics-server"],
        },
        LocalPath, Traefik, Balancer, HelmController, ControlPlane,
    ];

    /// <summary>The accounts in kube-system of Kubernetes' own controllers.</summary>
    private readonly HashSet<string> _controllerAccounts;
    private readonly bool _hasOwnTraefik;

    /// <summary>The Helm releases that hold nothing but one component, by namespace and name.</summary>
    private readonly Dictionary<(string, string), Component?> _releases;

    public Components(IReadOnlyList<SavedObject> all)
    {
        static bool SpeaksForRelease(SavedObject item) =>
            item.IsWorkload && ReleaseOf(item) is var (space, _) && (space == item.Namespace || IsOfCluster(item));
        _controllerAccounts = [.. all.Where(IsOfCluster).Where(IsDefault).SelectMany(binding => binding.Json.Items("subjects"))
            .Where(subject => $"{subject["kind"]}" == "ServiceAccount" && $"{subject["namespace"]}" == "kube-system")
            .Select(subject => $"{subject["name"]}")];
        _hasOwnTraefik = all.Where(IsOfCluster).Any(item => item.Kind == "HelmChart" && Traefik.Has(item));
        _releases = all.Where(SpeaksForRelease).GroupBy(item => ReleaseOf(item)!.Value)
            .ToDictionary(release => release.Key, release => release.Select(ByMarks).Distinct().ToArray() is [var only] ? only : null);
    }

    /// <summary>Any user can write a component's marks. Only those of the cluster's own objects decide about other namespaces.</summary>
    public static bool IsOfCluster(SavedObject item) => item.Namespace is "" or "kube-system" or "kube-public";

    /// <summary>The release whose record this Secret is. Null for other objects.</summary>
    public static (string Namespace, string Name)? RecordedRelease(SavedObject item) =>
        item.Type is "Secret" or "ConfigMap" && item.Label("owner") == "helm" && item.Label("name") is { } name
            ? (item.Namespace, name) : null;

    /// <summary>Null for an object of the users.</summary>
    public Component? Of(SavedObject item)
    {
        // The class stays, because claims and charts name it. Data is never left behind.
        if (item.Type is "StorageClass.storage.k8s.io" or "PersistentVolumeClaim" or "PersistentVolume") return null;
        return ByMarks(item) ?? ((RecordedRelease(item) ?? ReleaseOf(item)) is { } release ? _releases.GetValueOrDefault(release) : null);
    }

    private static (string, string)? ReleaseOf(SavedObject item) =>
        item.Annotation("meta.helm.sh/release-name") is { } name ? (item.Annotation("meta.helm.sh/release-namespace") ?? "", name) : null;

    /// <summary>A user's copy of a default role has its label too.</summary>
    private static bool IsDefaultRole(SavedObject item) => item.Label("kubernetes.io/bootstrapping") == "rbac-defaults" && IsOfCluster(item)
        && (item.Name.Split(':') is ["system" or "hive", _, ..]
            || item.Name is "admin" or "edit" or "view" or "cluster-admin" or "extension-apiserver-authentication-reader");

    private static bool IsDefault(SavedObject item) => IsDefaultRole(item)
        || item.Annotation("apf.kubernetes.io/autoupdate-spec") == "true"
        || (item.Type == "PriorityClass.scheduling.k8s.io" && item.Name.StartsWith("system-", StringComparison.Ordinal))
        || (item is { Type: "IngressClass.networking.k8s.io", Name: HiveIngress.ClassName }
            && $"{item.Spec["controller"]}" == HiveIngress.Controller);

    private Component? ByMarks(SavedObject item)
    {
        if (_hasOwnTraefik && ReleaseOf(item) == ("kube-system", "traefik")) return Traefik;
        if (item.Annotation("objectset.rio.cattle.io/owner-gvk") == "helm.cattle.io/v1, Kind=HelmChart") return HelmController;
        if (IsDefault(item)) return ControlPlane;
        // Each cluster makes the Service kube-dns, so it alone is no sign of CoreDNS.
        if (item is { Type: "Service", Namespace: "kube-system", Name: "kube-dns" } && item.Spec["selector"] is null) return ControlPlane;
        bool isOfController = item is { Type: "ServiceAccount", Namespace: "kube-system" } && _controllerAccounts.Contains(item.Name);
        return Array.Find(All, component => component.Has(item)) ?? (isOfController ? ControlPlane : null);
    }
}
