namespace Hive.Diagnoses;

/// <summary>Follows troubles upwards: from pods to their owners, to Services, and to Ingresses.</summary>
internal static class Dependents
{
    public static void Add(NamespaceView space, IReadOnlyList<Trouble> troubles)
    {
        ObjectIndex<string, ObjectName>? ingresses = null;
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
            ingresses ??= IngressesByService(space);
            trouble.Affected.AddRange(services.SelectMany(service => ingresses[service]).Distinct());
            space.Budget.Spend(trouble.Affected.Count * (long)Cost.Examination);
        }
    }

    private static ObjectIndex<string, ObjectName> IngressesByService(NamespaceView space)
    {
        Dictionary<ObjectName, Ingress> all = space.All<Ingress>().ToDictionary(space.Cluster.NameOf);
        return new(all.Keys, name => IngressRule.Backends(all[name]).Select(backend => backend.Name), space.Budget);
    }

    /// <summary>The controllers of the pods and of the workload, as far as their references name them.</summary>
    public static IEnumerable<ObjectName> Owners(NamespaceView space, Trouble trouble) =>
        trouble.Pods.Concat(trouble.Workload is { } workload ? [workload.Object] : Array.Empty<HiveObject>())
            .Select(OwnerFacts.ControllerOf).OfType<OwnerReference>().DistinctBy(owner => owner.Uid)
            .Select(owner => space.Cluster.Kinds.TryFindStored(owner.ApiVersion, owner.Kind, out KindDefinition? kind) && kind.Namespaced
                ? ClusterView.NameOf(kind, space.Name, owner.Name)
                : null)
            .OfType<ObjectName>();
}
