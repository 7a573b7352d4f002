namespace Hive.Diagnoses;

/// <summary>An Ingress names a Service, a port, a certificate or a class that does not exist, or asks for what Hive refuses.</summary>
internal static class IngressRule
{
    public static IEnumerable<IngressServiceBackend> Backends(Ingress ingress) =>
        AllBackends(ingress).Select(backend => backend.Service).OfType<IngressServiceBackend>();

    /// <summary>True if an Ingress of Hive's class sends to this port.</summary>
    public static bool IsRouted(NamespaceView space, Service service, ServicePort port)
    {
        HashSet<(string, string, int)> routed = space.Once("routed ports", "", () => space.All<Ingress>().Where(HiveIngress.Serves)
            .SelectMany(Backends).Select(one => (one.Name, one.Port.Name, one.Port.Number)).ToHashSet());
        bool isNamed = routed.Contains((service.Name, port.Name, 0)) || routed.Contains((service.Name, "", port.Port));
        return isNamed && IngressFlaws.IsUsable(port);
    }

    public static IngressOptions OptionsOf(NamespaceView space, Ingress ingress) =>
        space.Once("annotations", ingress.Name, () => IngressAnnotations.Read(ingress));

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

        if (!HiveIngress.Serves(ingress))
        {
            if (OfClass(space.Cluster, ingress) is { } foreign) yield return new Trouble(name, "is not served", foreign);
        }
        else if (isExcess)
        {
            yield return new Trouble(name, "is not served", new Finding("ingress-refused", IngressLimits.BeyondShare, "Remove some paths.")
            {
                Would = "not be served",
            });
        }
        else if (OptionsOf(space, ingress).RefusalText is { } refusal)
        {
            yield return new Trouble(name, "is not served", new Finding("ingress-refused", Words.Quote(refusal), "Correct the annotation.")
            {
                PublicCause = "Hive refuses one of its annotations or paths",
                Would = "not be served",
                Blame = past => past.Newest(past.Changed(name, change => Fields.Has(change, "annotations", "path")) ?? past.Created(name)),
            });
        }
        foreach (IngressBackend backend in HiveIngress.Serves(ingress) ? AllBackends(ingress) : [])
        {
            if (OfType(space, backend) is { } unusable) yield return new Trouble(name, "a route has no backend", unusable);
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
        if (ShownCertificates.AwaitsIssuer(space, ingress)) yield break;
        foreach (IngressTLS tls in ingress.Spec.Tls.Where(one => one.SecretName.Length > 0 && space.Lacks<Secret>(one.SecretName)))
        {
            if (CertificateOrderRule.Explains(space, ingress, tls)) continue;
            ObjectName secret = ClusterView.NameOf<Secret>(space.Name, tls.SecretName);
            Trouble missing = Missing("ingress-certificate", secret, "has no certificate", "secretName");
            yield return ShownCertificates.Refine(space, ingress, missing);
        }
    }

    private static IEnumerable<IngressBackend> AllBackends(Ingress ingress) => ingress.Spec.Rules.SelectMany(rule => rule.Http?.Paths ?? [])
        .Select(path => path.Backend).Append(ingress.Spec.DefaultBackend).OfType<IngressBackend>();

    /// <summary>
    /// Explains an Ingress of another class. Returns null if a controller has given it an address. Some
    /// controllers give none, so it is only a warning if the class exists.
    /// </summary>
    private static Finding? OfClass(ClusterView cluster, Ingress ingress)
    {
        if (ingress.Status.LoadBalancer.Ingress.Count > 0) return null;
        string? kind = ingress.Spec.IngressClassName ?? ingress.Metadata.Annotations.Get(HiveIngress.ClassAnnotation);
        bool isMissing = kind is not null && cluster.Lacks<IngressClass>("", kind);
        bool isCertain = kind is null || isMissing || cluster.Find<IngressClass>("", kind)?.Spec.Controller == HiveIngress.Controller;
        // A plan does not run other controllers, and they need some time.
        if (!isCertain && (cluster.IsPlan || !cluster.HasLasted(ingress.Metadata.CreationTimestamp, DiagnosisLimits.Grace))) return null;
        string why = kind is null ? "it has no class"
            : $"IngressClass {Words.Quote(kind)} {(isMissing ? "does not exist" : "has not given it an address")}";
        string remedy = $"Set its class to {HiveIngress.ClassName}, or install the controller of its class.";
        if (isMissing) remedy += $" Hive also serves an IngressClass of that name with the controller {HiveIngress.Controller}.";
        if (!ingress.Metadata.Annotations.ContainsKey(HiveIngress.ClassAnnotation))
        {
            remedy += $" To set it: {Corrections.Set(cluster.NameOf(ingress), "ingressClassName", HiveIngress.ClassName)}";
        }
        return new Finding("ingress-class", $"no controller serves it ({why}); Hive's class is {HiveIngress.ClassName}", remedy)
        {
            Severity = isCertain ? Severity.Failure : Severity.Warning,
            Would = "not be served",
            Blame = past => past.Newest(
                isMissing ? past.Deleted(ClusterView.NameOf<IngressClass>("", kind!)) : null,
                past.Changed(past.Trouble.Subject, change => Fields.Has(change, "ingressClassName", HiveIngress.ClassAnnotation)),
                past.Named(past.Trouble.Subject, kind ?? "", "class")),
        };
    }

    private static Finding? OfType(NamespaceView space, IngressBackend backend)
    {
        Service? service = backend.Service is { } named ? space.Find<Service>(named.Name) : null;
        if (IngressFlaws.OfBackend(backend, service) is not { } problem) return null;
        return new Finding("ingress-backend", problem, "Name a Service that has endpoints.")
        {
            Key = service?.Name ?? "",
            Would = "have a route without a backend",
            Blame = past => past.Newest(
                past.Changed(past.Trouble.Subject, change => Fields.Has(change, "backend", "defaultBackend", "paths")),
                service is null ? null : past.Named(space.Cluster.NameOf(service), ServiceType.ExternalName, ".type")),
        };
    }

    private static Finding? WrongPort(NamespaceView space, IngressServiceBackend backend, Service service)
    {
        bool isNamed = backend.Port.Name.Length > 0;
        (HashSet<string> names, HashSet<int> numbers, string ports) = space.Once("ports", service.Name, () => (
            service.Spec.Ports.Where(IngressFlaws.IsUsable).Select(port => port.Name).ToHashSet(),
            service.Spec.Ports.Where(IngressFlaws.IsUsable).Select(port => port.Port).ToHashSet(),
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
                past.Changed(root, change => Fields.Has(change, "protocol")),
                past.Changed(root, change => Fields.Introduces(new(change.Path, change.After, change.Before), asked, ".ports")
                    && !Fields.Has(change, "targetPort")) ?? past.Created(root)),
        };
    }

    public static string PortsOf(Service service) =>
        Words.List(service.Spec.Ports.Select(port =>
            $"{port.Port}{(IngressFlaws.IsUsable(port) ? "" : $"/{port.Protocol}")}{(port.Name.Length > 0 ? $" ({port.Name})" : "")}"));
}
