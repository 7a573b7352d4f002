namespace Hive.Diagnoses;

/// <summary>Follows troubles upwards: from pods to their owners, to Services, and to Ingresses.</summary>
internal static class Dependents
{
    public static void Add(NamespaceView space, IReadOnlyList<Trouble> troubles)
    {
        ObjectIndex<string, Ingress>? ingresses = null;
        foreach (Trouble trouble in troubles)
        {
            trouble.Affected.AddRange(Owners(space, trouble));
            StringMap[] labels = trouble.Pods.Count == 0 && trouble.Workload is { } workload
                ? [workload.Template.Metadata.Labels]
                : [.. trouble.Pods.Select(pod => pod.Metadata.Labels).Distinct()];
            trouble.Affected.AddRange(labels.SelectMany(space.ServicesOf).Select(space.Cluster.NameOf).Distinct());
            string[] services = [.. trouble.Affected.Prepend(trouble.Subject)
                .Where(name => name is { Group: "", Resource: "services" }).Select(name => name.Name)];
            if (services.Length == 0) continue;
            ingresses ??= new(space.All<Ingress>(), one => IngressRule.Backends(one).Select(backend => backend.Name), space.Budget);
            Ingress[] leading = [.. services.SelectMany(service => ingresses[service]).DistinctBy(one => one.Name)];
            trouble.Affected.AddRange(leading.Select(space.Cluster.NameOf).Distinct());
            if (trouble.Finding.Rule == NodeRule.NotReady) trouble.Hosts.AddRange(HostsOf(space, leading, [.. services]));
            space.Budget.Spend(trouble.Affected.Count * (long)Cost.Examination);
        }
    }

    /// <summary>The hosts with a path to one of these Services. An Ingress may have further hosts for other Services.</summary>
    private static IEnumerable<string> HostsOf(NamespaceView space, Ingress[] ingresses, HashSet<string> services) =>
        from ingress in ingresses
        from rule in space.Budget.Each(ingress.Spec.Rules)
        from path in space.Budget.Each(rule.Http?.Paths ?? [])
        where rule.Host.Length > 0 && path.Backend.Service is { } service && services.Contains(service.Name)
        select rule.Host;

    /// <summary>The controllers of the pods and of the workload, as far as their references name them.</summary>
    public static IEnumerable<ObjectName> Owners(NamespaceView space, Trouble trouble) =>
        trouble.Pods.Concat(trouble.Workload is { } workload ? [workload.Object] : Array.Empty<HiveObject>())
            .Select(OwnerFacts.ControllerOf).OfType<OwnerReference>().DistinctBy(owner => owner.Uid)
            .Select(owner => space.Cluster.Kinds.TryFindStored(owner.ApiVersion, owner.Kind, out KindDefinition? kind) && kind.Namespaced
                ? ClusterView.NameOf(kind, space.Name, owner.Name)
                : null)
            .OfType<ObjectName>();
}
