namespace Hive.Diagnoses;

/// <summary>A Service of the type LoadBalancer gets no address, a faulty one, or not all of its ports.</summary>
internal static class LoadBalancerRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        foreach (Service service in space.Each<Service>())
        {
            if (FindLackingPort(space, service) is { } lack)
            {
                yield return new Trouble(space.Cluster.NameOf(service), "lacks a port of the nodes", new Finding("load-balancer", lack,
                    "Give the Service another port, or set a range of addresses with the setting loadBalancers."));
            }
            foreach (string address in service.Status.LoadBalancer.Ingress.Select(entry => entry.Ip))
            {
                if (IngressAddressRule.FindFault(space.Cluster, "load-balancer", address) is not { } fault) continue;
                yield return new Trouble(space.Cluster.NameOf(service), "has an external address that does not work", fault);
            }
            if (service is not { Spec.Type: "LoadBalancer", Status.LoadBalancer.Ingress.Count: 0 }) continue;
            if (service.Metadata.DeletionTimestamp is not null) continue;
            if (!space.Cluster.HasLasted(service.Metadata.CreationTimestamp, DiagnosisLimits.Grace)) continue;
            string? cause = service.Status.Conditions.FirstOrDefault(one => one.Message.Length > 0)?.Message
                ?? space.WarningOf(service)?.Message;
            // A plan does not run the controllers of other classes.
            if (cause is null && space.Cluster.IsPlan) continue;
            cause ??= service.Spec.LoadBalancerClass is { } kind
                ? $"no controller of the class {kind} has given it one"
                : "Hive does not know why";
            yield return new Trouble(space.Cluster.NameOf(service), "has no external address",
                new Finding("load-balancer", Words.Quote(cause), "Correct what the cause names, or use the type NodePort.")
                {
                    Would = "get no external address",
                });
        }
    }

    public static string? FindLackingPort(NamespaceView space, Service service)
    {
        if (service.Status.LoadBalancer.Ingress.Count == 0 || !NodeBalancing.IsOn(service)) return null;
        Condition? pending = service.Status.Conditions.FirstOrDefault(one => one.Type == NodeBalancing.Pending);
        if (pending is not null) return Words.Quote(pending.Message);
        ILookup<string, string> taken = space.Cluster.Sights.TakenPorts;
        return service.Spec.Ports.Select(NodeBalancing.KeyOf).FirstOrDefault(taken.Contains) is { } port
            ? $"on {Words.List(taken[port])}, another program has the port {port}, or the drone cannot open it"
            : null;
    }
}
