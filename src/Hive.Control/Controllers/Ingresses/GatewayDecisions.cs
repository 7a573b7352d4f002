using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Decides the parts of the <see cref="IngressState"/> that follow from Gateways, routes and policy objects.</summary>
internal sealed class GatewayDecisions(IView view)
{
    /// <summary>These bounds keep the state within the size of a Service's annotations.</summary>
    public const int MostAddresses = 32;
    private const int MostPolicyCharacters = 100_000, MostTolerated = 5000;

    public GatewaySource SourceFor(IngressState state) => new(state, Scan, name => view.Find<Namespace>("", name)?.Value);

    public IEnumerable<CustomObject> Scan(string plural, string space) =>
        view.AllOf(GatewayApi.Qualified(plural), space == "" ? null : space).Select(one => one.Object).OfType<CustomObject>();

    /// <summary>Adds the policies that protect routes, and the exceptions for what an earlier release has served.</summary>
    /// <param name="before">The stored state.</param>
    public IngressState WithProtections(IngressState next, IngressState before)
    {
        if (next.GatewayClasses.Count == 0) return next with { Policies = [], Tolerated = null };
        next = next with { Policies = [.. ListPolicies().Order(StringComparer.Ordinal)] };

        // Only an earlier release serves classes without writing the list.
        bool isUpgrade = before is { Tolerated: null, GatewayClasses.Count: > 0 };
        IReadOnlyList<string> granted = before.Tolerated ?? [];
        if (!isUpgrade && granted.Count == 0) return next with { Tolerated = [] };
        IEnumerable<string> needed = ListToleranceMarks(SourceFor(next));
        IEnumerable<string> kept = isUpgrade ? needed.Distinct().Take(MostTolerated) : needed.Intersect(granted);
        return next with { Tolerated = [.. kept.Order(StringComparer.Ordinal)] };
    }

    /// <summary>Returns the addresses that private Gateways get. One that a Gateway has stays with it.</summary>
    public IEnumerable<string> GrantAddresses(IngressState state)
    {
        HashSet<string> present = [.. state.GatewayAddresses.Select(one => one.Address)];
        return SourceFor(state).GatewaysIn("")
            .Where(gateway => gateway is { Problem: null, Address.Length: > 0 })
            .Select(gateway => gateway.Address)
            .Except(state.LeftAddresses)
            .Where(address => FindMachine(address) is null && (present.Contains(address) || FindService(address) is null))
            .OrderByDescending(present.Contains)
            .Take(MostAddresses)
            .Order(StringComparer.Ordinal);
    }

    /// <summary>Names the node, queen or Service that has an address. Returns null if there is none.</summary>
    public string? FindOwner(string address) => FindMachine(address) ?? FindService(address);

    private static IEnumerable<string> ListToleranceMarks(GatewaySource source) =>
        source.GatewaysIn("").Select(gateway => gateway.ToleranceMark)
            .Concat(source.RoutesIn("").SelectMany(route => route.Parents).Select(parent => parent.ToleranceMark))
            .OfType<string>();

    private string? FindMachine(string address)
    {
        bool isOfNode = view.All<Node>().Any(node => node.Value.Status.Addresses.Any(one => one.Address == address));
        return isOfNode ? "a node" : view.All<QueenRecord>().Any(queen => queen.Value.Address == address) ? "a queen" : null;
    }

    private string? FindService(string address)
    {
        bool Has(Service service) =>
            service.Spec.ExternalIPs.Contains(address) || service.Status.LoadBalancer.Ingress.Any(entry => entry.Ip == address);

        return view.All<Service>().Any(service => Has(service.Value)) ? "a Service" : null;
    }

    private IEnumerable<string> ListPolicies()
    {
        var entries =
            from definition in view.All<CustomResourceDefinition>()
            where RoutePolicies.IsDefinedBy(definition.Value)
            from policy in view.AllOf(definition.Key.Name).Select(one => one.Object).OfType<CustomObject>()
            where policy.Namespace.Length > 0 && RoutePolicies.HasTargets(policy) && RoutePolicies.Protects(policy)
            from target in RoutePolicies.TargetsOf(policy)
            select (target.Namespace, Entry: PolicyEntry.Of(target, policy));
        return PolicyEntry.Write(entries.ToLookup(one => one.Namespace, one => one.Entry), MostPolicyCharacters);
    }
}
