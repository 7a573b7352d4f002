using Hive.Objects;

namespace Hive.Admission;

/// <summary>Warns if a Gateway, an HTTPRoute or a policy object will be more open or more closed than its author expects.</summary>
public sealed class GatewayWarnings : IAdmissionRule
{
    public Status? Admit(AdmissionCall call)
    {
        if (call.IsDelete || call.Subresource.Length > 0 || ControllerWrites.IsController(call.Writer)) return null;
        if (call.New is not CustomObject value) return null;
        IEnumerable<string> warnings = (RouteHosts.IsOfGatewayApi(value), value.Kind) switch
        {
            (true, "Gateway") => OfGateway(value, call.Cluster),
            (true, "HTTPRoute") => OfRoute(value, call.Cluster),
            _ when RoutePolicies.HasTargets(value) => OfPolicy(value, call),
            _ => [],
        };
        call.Warnings.AddRange(warnings.Distinct());
        return null;
    }

    private static IEnumerable<string> OfGateway(CustomObject value, IClusterReader cluster)
    {
        GatewaySource source = ClusterGateways.Of(cluster);
        if (source.ReadGateway(value) is not { } gateway) yield break;
        if (gateway.FindExposure(source.GatewaysIn("")) is { } exposure) yield return $"{exposure}. {ServedGateway.HowToKeepPrivate}";

        // Version 0.3.0 serves nothing of a Gateway with these fields.
        bool isRefusedBefore = SpecReader.Of(value).Has("addresses") || SpecReader.Of(value).Has("infrastructure");
        bool isProtected = gateway.Address.Length > 0 || IsAsked(gateway.Protection);
        if (isProtected && !isRefusedBefore && FindEarlierProxy(cluster) is { } earlier) yield return earlier;
    }

    private static IEnumerable<string> OfRoute(CustomObject value, IClusterReader cluster)
    {
        RouteProtection[] protections = [.. ClusterGateways.Of(cluster).ReadRoute(value)?.Parents.Select(one => one.Protection) ?? []];
        foreach (string problem in protections.Select(one => one.Problem).OfType<string>()) yield return problem;
        if (protections.Any(IsAsked) && FindEarlierProxy(cluster) is { } earlier) yield return earlier;
    }

    private static IEnumerable<string> OfPolicy(CustomObject policy, AdmissionCall call)
    {
        var definition = call.Cluster.Find<CustomResourceDefinition>("", $"{call.Kind.Plural}.{call.Kind.Group}");
        if (definition is null || !RoutePolicies.IsDefinedBy(definition)) yield break;

        // An unchanged policy closes no route that is tolerated.
        if (call.Old?.Metadata.Generation == policy.Metadata.Generation) yield break;
        GatewaySource source = ClusterGateways.Of(call.Cluster);
        if (source.State.GatewayClasses.Count == 0) yield break;
        if (RoutePolicies.HasForeignTarget(policy)) yield return "Hive serves its targets in other namespaces without this policy";

        CustomObject[] gateways = [.. source.GatewaysIn(policy.Namespace).Select(one => one.Source)];
        ServedRoute[] routes = [.. source.RoutesIn(policy.Namespace)];
        IEnumerable<PolicyTarget> FindServed(PolicyTarget target)
        {
            bool IsMeant(CustomObject value) =>
                target.Selector is null ? value.Name == target.Name : PolicyEntry.Of(target, policy).Selects(value.Metadata.Labels);

            IEnumerable<string> names = target.Kind switch
            {
                "Gateway" => gateways.Where(IsMeant).Select(gateway => gateway.Name),
                "HTTPRoute" => routes.Select(route => route.Source).Where(IsMeant).Select(route => route.Name),
                _ => routes.SelectMany(route => route.Rules).SelectMany(rule => rule.Backends)
                    .Select(one => one.Service).Intersect([target.Name]),
            };
            return names.Select(name => target with { Name = name });
        }

        if (RoutePolicies.TargetsOf(policy).SelectMany(FindServed).FirstOrDefault() is not { } served) yield break;
        yield return RoutePolicies.Protects(policy)
            ? FindEarlierProxy(call.Cluster)
                ?? $"Hive cannot give this protection, so the requests for the {served.Kind} {served.Name} get 503"
            : $"Hive serves the {served.Kind} {served.Name} without this policy";
    }

    private static bool IsAsked(RouteProtection protection) => protection.HasRanges || !protection.Unmet.IsEmpty;

    private static string? FindEarlierProxy(IClusterReader cluster) =>
        cluster.All<Node>().FirstOrDefault(node => NodeProxy.Of(node) is not null && DroneReleases.IsBeforeVersion04(node)) is { } earlier
            ? $"node/{earlier.Name} runs an earlier release, which serves this to all callers. Upgrade that node"
            : null;
}
