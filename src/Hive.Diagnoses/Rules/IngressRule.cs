namespace Hive.Diagnoses;

/// <summary>An Ingress names a Service, a port, a certificate or a class that does not exist, or asks for what Hive refuses.</summary>
internal static class IngressRule
{
    public static IEnumerable<IngressServiceBackend> Backends(Ingress ingress) =>
        ingress.Spec.Rules.SelectMany(rule => rule.Http?.Paths ?? []).Select(path => path.Backend).Append(ingress.Spec.DefaultBackend)
            .Select(backend => backend?.Service).OfType<IngressServiceBackend>();

    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        HashSet<string> excess = IngressLimits.Excess(space.All<Ingress>());
        return space.Each<Ingress>()
            .Where(ingress => space.Cluster.HasLasted(ingress.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace))
            .SelectMany(ingress => Examine(space, ingress, excess.Contains(ingress.Name)).DistinctBy(trouble => trouble.Id));
    }

    private static IEnumerable<Trouble> Examine(NamespaceView space, Ingress ingress, bool isExcess)
    {
        ObjectName name = space.Cluster.NameOf(ingress);
        Trouble Missing(string rule, ObjectName root, string summary, string field) => new(name, summary,
            new Finding(rule, $"{root.Kind} {root.Name} does not exist", $"Create the {root.Kind}, or correct its name.")
            {
                Key = root.Name,
                Root = root,
                Would = $"wait for {root.Kind} {root.Name}",
                Blame = past => past.Newest(past.Deleted(root), past.Named(name, root.Name, field)),
            });

        string? kind = ingress.Spec.IngressClassName;
        // Some controllers serve a class that has no object. They give the Ingress an address.
        if (kind is not null && space.Cluster.Lacks<IngressClass>("", kind) && ingress.Status.LoadBalancer.Ingress.Count == 0)
        {
            yield return Missing("ingress-class", ClusterView.NameOf<IngressClass>("", kind), "is not served", "ingressClassName");
        }
        else if (isExcess)
        {
            yield return new Trouble(name, "is not served", new Finding("ingress-refused", IngressLimits.BeyondShare, "Remove some paths.")
            {
                Would = "not be served",
            });
        }
        else if (HiveIngress.Serves(ingress) && IngressAnnotations.Read(ingress).RefusalText is { } refusal)
        {
            yield return new Trouble(name, "is not served", new Finding("ingress-refused", Words.Quote(refusal), "Correct the annotation.")
            {
                Would = "not be served",
            });
        }
        foreach (IngressServiceBackend backend in Backends(ingress))
        {
            if (space.Lacks<Service>(backend.Name))
            {
                yield return Missing("ingress-backend", ClusterView.NameOf<Service>(space.Name, backend.Name), "a route has no backend",
                    ".service");
            }
            else if (space.Find<Service>(backend.Name) is { Spec.Type: not "ExternalName" } service
                && WrongPort(space, backend, service) is { } wrong)
            {
                yield return new Trouble(name, "a route has no backend", wrong);
            }
        }
        // An issuer of certificates needs some time.
        if (ingress.Metadata.Annotations.Keys.Any(key => key.StartsWith("cert-manager.io/", StringComparison.Ordinal))
            && space.Cluster.Age(ingress.Metadata.CreationTimestamp) < DiagnosisLimits.LongGrace)
        {
            yield break;
        }
        foreach (IngressTLS tls in ingress.Spec.Tls.Where(one => one.SecretName.Length > 0 && space.Lacks<Secret>(one.SecretName)))
        {
            yield return Missing("ingress-certificate", ClusterView.NameOf<Secret>(space.Name, tls.SecretName), "has no certificate",
                "secretName");
        }
    }

    private static Finding? WrongPort(NamespaceView space, IngressServiceBackend backend, Service service)
    {
        bool isNamed = backend.Port.Name.Length > 0;
        (HashSet<string> names, HashSet<int> numbers, string ports) = space.Once("ports", service.Name, () => (
            service.Spec.Ports.Select(port => port.Name).ToHashSet(), service.Spec.Ports.Select(port => port.Port).ToHashSet(),
            PortsOf(service)));
        if (isNamed ? names.Contains(backend.Port.Name) : numbers.Contains(backend.Port.Number)) return null;
        string asked = isNamed ? backend.Port.Name : $"{backend.Port.Number}";
        ObjectName root = space.Cluster.NameOf(service);
        return new Finding("ingress-port", $"Service {service.Name} has no port {asked}; it has {ports}",
            "Name a port of the Service.")
        {
            Key = $"{service.Name}:{asked}",
            Root = root,
            Would = $"send to port {asked}, which Service {service.Name} does not have",
            Blame = past => past.Newest(
                past.Named(past.Trouble.Subject, asked, ".port"), past.Named(past.Trouble.Subject, service.Name, ".service"),
                past.Changed(root, change => Fields.Introduces(new(change.Path, change.After, change.Before), asked, ".ports")
                    && !Fields.Has(change, "targetPort")) ?? past.Created(root)),
        };
    }

    public static string PortsOf(Service service) =>
        Words.List(service.Spec.Ports.Select(port => port.Name.Length > 0 ? $"{port.Port} ({port.Name})" : $"{port.Port}"));
}
