using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Maintains the Service <c>hive-ingress</c> from the time when it is first needed. Its endpoints are
/// the nodes that serve, and its annotations are the <see cref="IngressState"/>.
/// </summary>
public sealed class IngressServiceController : IController
{
    private const string Home = IngressState.Namespace, ServiceName = IngressState.ServiceName;
    private const string ManagedBy = "ingress-service-controller";
    private const int MostEndpoints = 1000;
    private static readonly string GatewayClasses = GatewayApi.Qualified(GatewayApi.Classes);

    private static readonly StringMap SliceLabels =
        StringMap.Of((EndpointSliceController.ServiceNameLabel, ServiceName), (EndpointSliceController.ManagedByLabel, ManagedBy));

    internal static ObjectKey Only { get; } = new(Resources.Services, Home, ServiceName);

    public string Name => ManagedBy;

    public Priority Priority => Priority.Liveness;

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Services, WakeForOwn),
        Watch.Every(WakeForGateways, Resources.Pods, Resources.Events),
        new(Resources.EndpointSlices, WakeForOwn),
        new(Resources.Nodes, static (in change, _, wake) =>
        {
            if (ServingNode.HasChanged(change)) wake.Add(Only);
        }),
        new(Resources.Namespaces, static (in change, _, wake) =>
        {
            if (change.Key.Name == Home) wake.Add(Only);
        }),
        Watch.Fixed(Resources.IngressClasses, Only),
        Watch.Fixed(GatewayClasses, Only),
        Watch.Fixed(Resources.Of<CustomResourceDefinition>(), Only),
        Watch.Fixed(Resources.Settings, Only),
        Watch.Fixed(Resources.Queens, Only),
    ];

    public void Begin(IView view, IWakeList wake) => wake.Add(Only);

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Namespace>("", Home) is not { IsTerminating: false } home) return Plan.Nothing;
        ServingNode[] nodes = ServingNode.AllOf(view);
        IngressState state = Decide(view, nodes);
        Stored<Service>? stored = view.Find<Service>(Only);
        StringMap annotations = state.WriteTo(stored?.Metadata.Annotations ?? StringMap.Empty);
        if (stored is not null && !annotations.Equals(stored.Metadata.Annotations))
        {
            // No webhook may delay this write, because its pods may have run on the lost holder.
            var urgent = new PlanBuilder(view, now, Name) { IsFact = true };
            urgent.Change(stored, stored.Value with { Metadata = stored.Metadata with { Annotations = annotations } });
            return urgent.Build();
        }
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true };
        if (stored is not null) KeepSlices(view, plan, stored.Value, nodes);
        else if (nodes.Length > 0 || !annotations.IsEmpty) plan.Create(NewService(annotations));
        if (plan.Count > 0) plan.PinIncarnation(home);
        return plan.Build();
    }

    internal static IngressState StateOf(IView view) => IngressState.Of(view.Find<Service>(Only)?.Value);

    /// <summary>Such as <c>v1/gateways</c>. Null if the definition is not installed.</summary>
    internal static string? FindGatewayResource(IView view, string plural)
    {
        CustomResourceDefinition? definition = view.Find<CustomResourceDefinition>("", GatewayApi.Qualified(plural))?.Value;
        if (definition is null || definition.ServedKind() == "") return null;
        return definition.Spec.Versions.Where(version => version.Served).MaxBy(version => version.Storage) is { } served
            ? $"{served.Name}/{plural}"
            : null;
    }

    private static IngressState Decide(IView view, ServingNode[] nodes)
    {
        IngressState before = StateOf(view);
        string shared = SharedAddressOf(view.Settings, before);
        var gateways = new GatewayDecisions(view);
        IngressState state = gateways.WithProtections(WithClasses(view) with { Address = shared }, before);
        return AddressHolders.Next(state with { Address = before.Address }, shared, gateways.GrantAddresses(state), nodes);
    }

    /// <summary>A program that does not know the setting with the present address must not take that address from the visitors.</summary>
    private static string SharedAddressOf(ClusterSettings settings, IngressState before)
    {
        string wanted = settings.Get(SettingTable.IngressAddress);
        bool isUnread = settings.Chosen.Any(setting => setting.Value == before.Address && SettingTable.Find(setting.Key) is null);
        return wanted.Length == 0 && isUnread ? before.Address : wanted;
    }

    private static IngressState WithClasses(IView view)
    {
        IEnumerable<string> ofIngresses = view.All<IngressClass>()
            .Where(one => one.Value.Spec.Controller == HiveIngress.Controller && one.Key.Name != HiveIngress.ClassName)
            .Select(one => one.Key.Name);
        string[] ofGateways =
        [
            .. view.AllOf(GatewayClasses).Select(one => one.Object).OfType<CustomObject>()
                .Where(one => GatewayApi.IsHiveClass(one) && GatewayApi.ProblemOfClass(one) is null).Select(one => one.Name),
        ];
        IEnumerable<string> resources = GatewayApi.Followed.Select(plural => FindGatewayResource(view, plural)).OfType<string>();
        return StateOf(view) with
        {
            IngressClasses = [.. ofIngresses],
            GatewayClasses = ofGateways,
            GatewayResources = ofGateways.Length == 0 ? [] : [.. resources],
        };
    }

    private static Service NewService(StringMap annotations) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = ServiceName,
            Namespace = Home,
            Labels = StringMap.Of((IngressPeer.Label, IngressPeer.Name)),
            Annotations = annotations,
        },
        Spec = new ServiceSpec
        {
            IpFamilyPolicy = IPFamilyPolicy.PreferDualStack,
            Ports = [new() { Name = "http", Port = 80 }, new() { Name = "https", Port = 443 }],
        },
    };

    private static void KeepSlices(IView view, PlanBuilder plan, Service service, ServingNode[] nodes)
    {
        EndpointSlice[] wanted = [.. ServiceAddressing.FamiliesOf(service.Spec).SelectMany(family => SlicesOf(family, nodes))];
        foreach (var stray in view.Matching<EndpointSlice>(Home, Selector.Of(SliceLabels)))
        {
            if (!stray.IsTerminating && wanted.All(slice => slice.Name != stray.Key.Name)) plan.Delete(stray);
        }
        foreach (EndpointSlice slice in wanted)
        {
            Stored<EndpointSlice>? present = view.Find<EndpointSlice>(Home, slice.Name);
            if (present is null) plan.Create(slice);
            else if (!present.IsTerminating) plan.Replace(present, present.Value with { Endpoints = slice.Endpoints, Ports = slice.Ports });
        }
    }

    /// <summary>Only the fittest nodes are ready, so the Service always has an endpoint.</summary>
    private static IEnumerable<EndpointSlice> SlicesOf(string family, ServingNode[] nodes)
    {
        static (bool, bool) FitnessOf(ServingNode node) => (node.IsReady, !node.IsLeaving);
        static NodeProxy PortsOf(ServingNode node) => new(node.Proxy.HttpPort, node.Proxy.HttpsPort, Address: "");
        string? AddressOf(ServingNode node) => family == IPFamily.IPv6 ? node.IPv6 : node.IPv4;
        (bool, bool) best = nodes.Select(FitnessOf).DefaultIfEmpty().Max();

        // The hint keeps a pod's calls on its own node, where the proxy sees the pod's address.
        Endpoint EndpointOf(ServingNode node) => new()
        {
            Addresses = [AddressOf(node)!],
            NodeName = node.Name,
            Conditions = new() { Ready = FitnessOf(node) == best },
            Hints = new() { ForNodes = [new() { Name = node.Name }] },
        };

        foreach (var alike in nodes.Where(node => AddressOf(node) is not null).GroupBy(PortsOf))
        {
            string name = $"{ServiceName}-{family.ToLowerInvariant()}-{alike.Key.HttpPort}-{alike.Key.HttpsPort}";
            yield return new EndpointSlice
            {
                Metadata = new ObjectMeta { Name = name, Namespace = Home, Labels = SliceLabels },
                AddressType = family,
                Endpoints = [.. alike.Take(MostEndpoints).Select(EndpointOf)],
                Ports = [.. alike.Key.Ports().Select(one => new EndpointPort { Name = one.Name, Protocol = Protocol.TCP, Port = one.Own })],
            };
        }
    }

    /// <summary>Gateways, routes and policies decide a part of the state. A Service may free an address that a Gateway asks for.</summary>
    private static void WakeForGateways(in Change change, IView view, IWakeList wake)
    {
        static bool IsRead(CustomObject? value) =>
            value is not null && (value.Kind is "Gateway" or "HTTPRoute" || RoutePolicies.HasTargets(value));

        bool hadAddress = change.Was<Service>() is { Spec.ExternalIPs.Count: > 0 } or { Status.LoadBalancer.Ingress.Count: > 0 };
        bool matters = hadAddress || IsRead(change.Was<CustomObject>()) || IsRead(change.Is<CustomObject>());
        if (matters && StateOf(view).GatewayClasses.Count > 0) wake.Add(Only);
    }

    private static void WakeForOwn(in Change change, IView view, IWakeList wake)
    {
        if (change.Key.Namespace == Home && change.Key.Name.StartsWith(ServiceName, StringComparison.Ordinal)) wake.Add(Only);
    }
}
