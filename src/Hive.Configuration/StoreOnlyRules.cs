namespace Hive.Configuration;

/// <summary>The keys of a cluster file that depend on <see cref="ClusterFile.StoreOnly"/>.</summary>
internal static class StoreOnlyRules
{
    /// <summary>Null if the file has all keys that its kind of cluster needs, and none that would have no effect.</summary>
    public static string? Problem(ClusterFile cluster)
    {
        if (!cluster.StoreOnly)
        {
            return cluster.Queens.FirstOrDefault(queen => queen.Api is null) is { } lacking
                ? $"queen \"{lacking.Name}\" needs the key \"api\" (--api for `hive member`), "
                    + "unless the cluster is only a store (storeOnly)"
                : null;
        }
        var usual = new ClusterFile { Name = cluster.Name };
        (string Key, bool IsSet)[] ofKubernetes =
        [
            ("api", cluster.Queens.Any(queen => queen.Api is not null)),
            ("drones", cluster.Drones.Count > 0),
            ("apiAddress", cluster.ApiAddress is not null),
            ("podRange", cluster.PodRange != usual.PodRange),
            ("serviceRange", cluster.ServiceRange != usual.ServiceRange),
            ("loadBalancerRange", cluster.LoadBalancerRange is not null),
            ("ingressHttpPort", cluster.IngressHttpPort is not null),
            ("ingressHttpsPort", cluster.IngressHttpsPort is not null),
            ("auditPolicy", cluster.AuditPolicy is not null),
        ];
        return ofKubernetes.Where(one => one.IsSet)
            .Select(one => $"\"{one.Key}\" has no meaning in a cluster that is only a store (storeOnly); remove it").FirstOrDefault();
    }
}
