namespace Hive.Objects;

/// <summary>
/// The objects of Gateway API in one state of the cluster. Drones, the status, ACME and diagnoses all
/// read them through this class, so they agree on what is served. It caches, and is not thread-safe.
/// </summary>
/// <param name="scan">Gets a plural and a namespace. The empty namespace stands for all.</param>
/// <param name="findNamespace">Returns null for an unknown namespace.</param>
public sealed class GatewaySource(
    IngressState state, Func<string, string, IEnumerable<HiveObject>> scan, Func<string, Namespace?> findNamespace)
{
    private readonly Dictionary<string, Dictionary<string, ServedGateway>> _gateways = [];
    private readonly Dictionary<string, SpecReader[]> _grants = [];

    public IngressState State => state;

    private HashSet<string> Tolerated => field ??= [.. state.Tolerated ?? []];

    private ILookup<string, PolicyEntry> Policies => field ??=
        state.Policies.Select(PolicyEntry.Read).OfType<PolicyEntry>().ToLookup(entry => entry.TargetMark);

    /// <summary>Reads from a store whose kinds are in a catalogue.</summary>
    public static GatewaySource Of(
        IngressState state, ResourceCatalog kinds, Func<KindDefinition, string, IEnumerable<HiveObject>> scan,
        Func<string, Namespace?> findNamespace) =>
        new(state, (plural, space) => KindIn(kinds, plural) is { } kind ? scan(kind, space) : [], findNamespace);

    /// <summary>Returns null if the definition is not installed.</summary>
    public static KindDefinition? KindIn(ResourceCatalog kinds, string plural) =>
        kinds.Stored.FirstOrDefault(kind => kind.Group == GatewayApi.Group && kind.Plural == plural);

    /// <summary>The Gateways of Hive's classes.</summary>
    public IEnumerable<ServedGateway> GatewaysIn(string space) =>
        Scan(GatewayApi.Gateways, space).Select(ReadGateway).OfType<ServedGateway>();

    /// <summary>The HTTPRoutes that name such a Gateway. The oldest ones of a namespace get its share of paths.</summary>
    public IEnumerable<ServedRoute> RoutesIn(string space)
    {
        foreach (var routes in Scan(GatewayApi.Routes, space).GroupBy(route => route.Namespace))
        {
            var share = new PathShare();
            var oldestFirst = routes.OrderBy(one => one.Metadata.CreationTimestamp?.UnixSeconds ?? 0)
                .ThenBy(one => one.Name, StringComparer.Ordinal);
            foreach (CustomObject route in oldestFirst)
            {
                if (ServedRoute.TryRead(route, this, share) is { } served) yield return served;
            }
        }
    }

    /// <summary>Reads a Gateway that need not be stored. Returns null if it belongs to another controller.</summary>
    public ServedGateway? ReadGateway(CustomObject gateway) =>
        state.GatewayClasses.Contains(SpecReader.Of(gateway).Text("gatewayClassName") ?? "") ? new ServedGateway(gateway, this) : null;

    /// <summary>Reads an HTTPRoute that need not be stored. Returns null if it names no Gateway of Hive.</summary>
    public ServedRoute? ReadRoute(CustomObject route) => ServedRoute.TryRead(route, this, new PathShare());

    /// <summary>Without a list, the leader is of version 0.3.0, and routes stay as that version serves them.</summary>
    internal bool Tolerates(string mark) => state.Tolerated is null || Tolerated.Contains(mark);

    /// <summary>Returns what the policy objects of some targets ask for.</summary>
    internal RouteProtection ProtectionOf(IEnumerable<PolicyTarget> targets)
    {
        if (state.Policies.Count == 0) return RouteProtection.None;
        var found =
            from target in targets
            let selecting = Policies[(target with { Name = "", Section = "" }).Mark].Where(one => one.Selects(target.Labels))
            from policy in Policies[target.Mark].Concat(selecting).Concat(Policies[PolicyTarget.AllOf(target.Namespace).Mark])
            select (Text: $"the {policy.Kind} of the {target.Kind} {target.Name}", policy.Version);
        return new RouteProtection { Unmet = [.. found.Select(one => one.Text)], PolicyVersions = [.. found.Select(one => one.Version)] };
    }

    internal ServedGateway? FindGateway(string space, string name)
    {
        if (space.Length == 0) return null;
        if (!_gateways.TryGetValue(space, out var byName))
        {
            byName = GatewaysIn(space).DistinctBy(one => one.Source.Name).ToDictionary(one => one.Source.Name);
            _gateways[space] = byName;
        }
        return byName.GetValueOrDefault(name);
    }

    internal StringMap? LabelsOf(string space) => findNamespace(space)?.Metadata.Labels;

    /// <summary>Checks a reference to a Service or a Secret. Returns null if it stays in its namespace, or has a grant.</summary>
    internal GatewayProblem? CheckReference(string fromKind, string fromSpace, string kind, string space, string name)
    {
        if (space == fromSpace) return null;
        if (!_grants.TryGetValue(space, out SpecReader[]? grants))
        {
            grants = space.Length == 0 ? [] : [.. Scan(GatewayApi.Grants, space).Select(SpecReader.Of)];
            _grants[space] = grants;
        }
        bool IsFrom(SpecReader from) =>
            from.Text("group") == GatewayApi.Group && from.Text("kind") == fromKind && from.Text("namespace") == fromSpace;
        bool IsTo(SpecReader to) =>
            to.Text("group") is null or "" && to.Text("kind") == kind && (to.Text("name") ?? name) == name;

        if (grants.Any(grant => grant.Items("from").Any(IsFrom) && grant.Items("to").Any(IsTo))) return null;
        return new("RefNotPermitted", $"no ReferenceGrant in the namespace {space} permits the use of the {kind} {name}");
    }

    private IEnumerable<CustomObject> Scan(string plural, string space) =>
        state.GatewayClasses.Count == 0 ? [] : scan(plural, space).OfType<CustomObject>();
}
