namespace Hive.Diagnoses;

/// <summary>
/// A Gateway or an HTTPRoute names a parent that does not exist, or Hive refuses a part of it. The rules
/// for Ingresses find the other troubles, because they also see each <see cref="DerivedIngress"/>.
/// </summary>
internal static class GatewayRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        ClusterView cluster = space.Cluster;
        string[] plurals = [GatewayApi.Gateways, GatewayApi.Routes];
        IEnumerable<CustomObject> all = plurals.Select(cluster.FindGatewayKind).OfType<KindDefinition>()
            .SelectMany(kind => cluster.Scan(kind, space.Name)).OfType<CustomObject>();
        foreach (CustomObject value in cluster.Each(all))
        {
            if (!cluster.HasLasted(value.Metadata.CreationTimestamp, DiagnosisLimits.ShortGrace)) continue;
            IEnumerable<Trouble> troubles = MissingParents(cluster, value).Concat(Refusals(space, value)).Concat(Exposures(cluster, value));
            foreach (Trouble trouble in troubles.DistinctBy(one => one.Finding.Key)) yield return trouble;
        }
    }

    /// <summary>True for a Gateway of Hive, whose conditions need no further trouble.</summary>
    public static bool Covers(ClusterView cluster, HiveObject value) => value is CustomObject { Kind: "Gateway" } gateway
        && cluster.IngressState.GatewayClasses.Contains(SpecReader.Of(gateway).Text("gatewayClassName") ?? "");

    private static IEnumerable<Trouble> MissingParents(ClusterView cluster, CustomObject value)
    {
        var spec = SpecReader.Of(value);
        bool isGateway = value.Kind == "Gateway";
        if (cluster.FindGatewayKind(isGateway ? GatewayApi.Classes : GatewayApi.Gateways) is not { } kind) yield break;
        IEnumerable<(string, string)> parents = isGateway
            ? [("", spec.Text("gatewayClassName") ?? "")]
            : spec.Items("parentRefs").Select(one => RouteParent.GatewayOf(one, value.Namespace)).OfType<(string, string)>();
        string remedy = isGateway
            ? $"Create it with the controllerName {GatewayApi.Controller}, or install its controller."
            : "Create the Gateway, or correct its name and namespace in parentRefs.";
        foreach ((string space, string name) in parents)
        {
            if (!cluster.Lacks(kind, space, name)) continue;
            ObjectName parent = ClusterView.NameOf(kind, space, name);
            var finding = new Finding("gateway-parent", $"{kind.Kind} {Words.Quote(name)} does not exist", remedy)
            {
                Key = name,
                Would = $"wait for {kind.Kind} {Words.Quote(name)}",
                Blame = past => past.Newest(past.Deleted(parent), OwnChange(past)),
            };
            yield return new Trouble(cluster.NameOf(value), "is not served", finding);
        }
    }

    private static IEnumerable<Trouble> Exposures(ClusterView cluster, CustomObject value)
    {
        if (!Covers(cluster, value)) yield break;
        IReadOnlyList<ServedGateway> all = cluster.Derived.Gateways;
        ServedGateway? gateway = all.FirstOrDefault(one => one.Source.Namespace == value.Namespace && one.Source.Name == value.Name);
        if (gateway is { IsTolerated: true })
        {
            const string Cause = "it names an address of its own, but is served on every node and at the setting ingressAddress";
            const string Remedy = "Name the address in spec.addresses. After its next change, the Gateway is served only there.";
            var finding = new Finding("gateway-exposed", Cause, Remedy) { Key = "address" };
            yield return new Trouble(cluster.NameOf(value), "is not private", finding);
        }
        else if (gateway?.FindExposure(all) is { } exposure)
        {
            string remedy = $"{ServedGateway.HowToKeepPrivate}. Give a public one the address of the setting ingressAddress.";
            var finding = new Finding("gateway-exposed", exposure, remedy) { Key = "shared", Severity = Severity.Warning };
            yield return new Trouble(cluster.NameOf(value), "is not private", finding);
        }
    }

    private static IEnumerable<Trouble> Refusals(NamespaceView space, CustomObject value)
    {
        ClusterView cluster = space.Cluster;
        var status = new SpecReader(value["status"]);
        IEnumerable<SpecReader> parts = Covers(cluster, value)
            ? status.Items("listeners")
            : status.Items("parents").Where(parent => parent.Text("controllerName") == GatewayApi.Controller);
        foreach (SpecReader part in parts)
        {
            foreach (SpecReader condition in part.Items("conditions").Where(Fails).Take(1))
            {
                string reason = condition.Text("reason") ?? "", message = condition.Text("message") ?? "";
                if (reason == "Pending" && !IsOverdue(cluster, condition)) continue;
                if (IsLeftToIngressRules(space, value, message)) continue;
                string listener = part.Text("name") is { } name ? $"listener {name}: " : "";
                var finding = new Finding("gateway-refused", Words.Quote(listener + message), "Correct what the cause names.")
                {
                    Key = reason,
                    Would = "not be served as it asks",
                    Blame = past => past.Newest(OwnChange(past)),
                };
                yield return new Trouble(cluster.NameOf(value), "is not served as it asks", finding);
            }
        }
    }

    private static bool Fails(SpecReader condition) =>
        (condition.Text("status") == ConditionStatus.True) == (condition.Text("type") == "PartiallyInvalid");

    /// <summary>No node opens a port in a plan.</summary>
    private static bool IsOverdue(ClusterView cluster, SpecReader condition) => !cluster.IsPlan
        && Time.TryParse(condition.Text("lastTransitionTime") ?? "", out Time since) && cluster.Age(since) >= DiagnosisLimits.Grace;

    /// <summary>Those rules know who has deleted a Service or Secret of this namespace, and whether ACME will fill the Secret.</summary>
    private static bool IsLeftToIngressRules(NamespaceView space, CustomObject value, string message)
    {
        if (space.Find<Ingress>(DerivedIngress.NameOf(value)) is not { } derived) return false;
        return derived.Spec.Tls.Any(tls => message == GatewayProblem.MissingText("Secret", tls.SecretName))
            || IngressRule.Backends(derived).Any(one => message == GatewayProblem.MissingText("Service", one.Name));
    }

    private static Suspect? OwnChange(Inquiry past) =>
        past.Changed(past.Trouble.Subject, change => Fields.Touches(change, ".spec")) ?? past.Created(past.Trouble.Subject);
}
