using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Maintains the EndpointSlices of each Service with a selector. An endpoint stays in its slice, so
/// a change of one pod rewrites only one slice. A slice has at most <see cref="EndpointsPerSlice"/>
/// endpoints.
/// </summary>
public sealed class EndpointSliceController : IController
{
    public const int EndpointsPerSlice = 100;
    public const string ServiceNameLabel = "kubernetes.io/service-name";
    public const string ManagedByLabel = "endpointslice.kubernetes.io/managed-by";
    private const string Manager = "endpointslice-controller.k8s.io";

    public string Name => "endpoint-slice-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches => [.. ServiceTargets.Watches, new(Resources.EndpointSlices, WakeServices)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        // The garbage collector deletes the slices of a deleted Service.
        if (view.Find<Service>(key) is not { IsTerminating: false } service || !ServiceTargets.IsManaged(service.Value))
        {
            return Plan.Nothing;
        }
        var plan = new PlanBuilder(view, now, Name);
        if (plan.Try(() => Write(view, plan, service)) is { } refusal) Report(plan, service, refusal);
        if (plan.Count > 0) plan.Pin(service.Key);
        return plan.Build();
    }

    private static void Report(PlanBuilder plan, Stored<Service> service, Refusal refusal) =>
        plan.Report(refusal, service, "FailedToUpdateEndpointSlices",
            $"Error updating Endpoint Slices for Service {service.Key.Namespace}/{service.Key.Name}: {refusal.Message}");

    private static void Write(IView view, PlanBuilder plan, Stored<Service> service)
    {
        var targets = ServiceTargets.Of(view, service.Value);
        var left = new List<Stored<EndpointSlice>>(SlicesOf(view, service.Key));
        int made = 0;
        // The addresses of a slice are of one family.
        foreach (string family in ServiceAddressing.FamiliesOf(service.Value.Spec))
        {
            var groups = GroupsOf(service.Value, family, targets);
            // A slice whose ports no pod has any more is filled anew, so that nodes see one change and no gap.
            var spare = new Queue<Stored<EndpointSlice>>(left.Where(slice => slice.Value.AddressType == family
                && !groups.Keys.Any(ports => slice.Value.Ports.SequenceEqual(PortsOf(ports)))));
            foreach (var (ports, endpoints) in groups)
            {
                made = Place(view, plan, service, left, spare, family, PortsOf(ports), endpoints, made);
            }
        }
        // In a full plan, these slices may have endpoints that have no new place yet.
        if (left.Count == 0 || !plan.HasRoomOrLooksAgain()) return;
        foreach (var slice in left) plan.Delete(slice);
    }

    /// <summary>The slices that this controller has made for a Service.</summary>
    internal static IEnumerable<Stored<EndpointSlice>> SlicesOf(IView view, ObjectKey service)
    {
        var mine = Selector.Of(StringMap.Of((ServiceNameLabel, service.Name), (ManagedByLabel, Manager)));
        return view.Matching<EndpointSlice>(service.Namespace, mine).Where(slice => !slice.IsTerminating);
    }

    /// <summary>The endpoints of one address family, by their ports.</summary>
    private static SortedDictionary<IReadOnlyList<TargetPort>, SortedDictionary<string, Endpoint>> GroupsOf(
        Service service, string family, List<ServiceTarget> targets)
    {
        var groups = new SortedDictionary<IReadOnlyList<TargetPort>, SortedDictionary<string, Endpoint>>(PortListOrder.Instance);
        foreach (var target in targets)
        {
            if (target.AddressIn(family) is not { } address) continue;
            if (!groups.TryGetValue(target.Ports, out var group)) groups[target.Ports] = group = new(StringComparer.Ordinal);
            group[target.Pod.Uid] = EndpointOf(service, target, address);
        }
        // An empty slice shows that there are no endpoints. Without any slice, it would seem that the Service was not processed
        // yet.
        if (groups.Count == 0) groups[[]] = new(StringComparer.Ordinal);
        return groups;
    }

    private static void WakeServices(in Change change, IView view, IWakeList wake)
    {
        foreach (var side in (ReadOnlySpan<Stored?>)[change.Before, change.After])
        {
            if (side?.Metadata.Labels.Get(ServiceNameLabel) is { } service)
            {
                wake.Add(new ObjectKey(Resources.Services, change.Key.Namespace, service));
            }
        }
    }

    /// <summary>
    /// Assigns endpoints with the same ports to slices: first to their current slice, then to
    /// slices with free space, then to spare or new ones.
    /// </summary>
    private static int Place(
        IView view, PlanBuilder plan, Stored<Service> service, List<Stored<EndpointSlice>> left, Queue<Stored<EndpointSlice>> spare,
        string family, IReadOnlyList<EndpointPort> wanted, SortedDictionary<string, Endpoint> endpoints, int made)
    {
        var waiting = new SortedDictionary<string, Endpoint>(endpoints, StringComparer.Ordinal);
        var kept = new List<(Stored<EndpointSlice> Slice, List<Endpoint> Endpoints)>();
        foreach (var slice in left.Where(slice => slice.Value.AddressType == family && slice.Value.Ports.SequenceEqual(wanted)).ToList())
        {
            var stay = new List<Endpoint>();
            foreach (var endpoint in slice.Value.Endpoints)
            {
                if (endpoint.TargetRef is { } pod && waiting.Remove(pod.Uid, out var present)) stay.Add(present);
            }
            kept.Add((slice, stay));
            left.Remove(slice);
        }
        foreach (var (slice, stay) in kept.OrderByDescending(entry => entry.Endpoints.Count).ThenBy(entry => entry.Slice.Key))
        {
            Fill(stay, waiting);
            // Keep the first slice of a group even if it is empty. Otherwise its name would change whenever the last endpoint
            // disappears and returns.
            if (stay.Count == 0 && (endpoints.Count > 0 || slice != kept[0].Slice)) plan.Delete(slice);
            else plan.Replace(slice, Filled(slice.Value, service.Value, stay), specChanged: !Same(slice.Value, stay));
        }
        bool placeholder = kept.Count == 0 && endpoints.Count == 0;
        while (waiting.Count > 0 || placeholder)
        {
            placeholder = false;
            if (plan.IsFull)
            {
                plan.LookAgainNow();
                break;
            }
            var fresh = new List<Endpoint>();
            Fill(fresh, waiting);
            if (spare.TryDequeue(out var reused))
            {
                left.Remove(reused);
                plan.Replace(reused, Filled(reused.Value with { Ports = wanted }, service.Value, fresh), specChanged: true);
                continue;
            }
            var added = Filled(NewSlice(view, service.Value, family, wanted, made++), service.Value, fresh);
            if (plan.Try(() => plan.Create(added)) is { } refusal) Report(plan, service, refusal);
        }
        return made;
    }

    private static EndpointPort[] PortsOf(IReadOnlyList<TargetPort> ports) => [.. ports.Select(
        port => new EndpointPort { Name = port.Name, Protocol = port.Protocol, Port = port.Port, AppProtocol = port.AppProtocol })];

    private static void Fill(List<Endpoint> endpoints, SortedDictionary<string, Endpoint> waiting)
    {
        while (endpoints.Count < EndpointsPerSlice && waiting.Count > 0)
        {
            var (uid, endpoint) = waiting.First();
            waiting.Remove(uid);
            endpoints.Add(endpoint);
        }
    }

    private static bool Same(EndpointSlice slice, List<Endpoint> endpoints) =>
        ObjectCodec.SameBytes(slice, slice with { Endpoints = endpoints });

    private static EndpointSlice Filled(EndpointSlice slice, Service service, List<Endpoint> endpoints) =>
        slice with { Metadata = slice.Metadata with { Labels = LabelsOf(service) }, Endpoints = endpoints };

    private static EndpointSlice NewSlice(IView view, Service service, string family, IReadOnlyList<EndpointPort> ports, int ordinal) =>
        new()
        {
            Metadata = new ObjectMeta
            {
                Name = NewName(view, service, ordinal),
                GenerateName = PrefixOf(service),
                Namespace = service.Namespace,
                OwnerReferences = [Ownership.By(service)],
            },
            AddressType = family,
            Ports = ports,
        };

    /// <summary>An unused name for a slice.</summary>
    /// <param name="ordinal">Number of slices that the same plan has already created.</param>
    internal static string NewName(IView view, HiveObject owner, int ordinal)
    {
        for (ulong attempt = 0; ; attempt++)
        {
            string name =
                PrefixOf(owner) + StableHash.Suffix(StableHash.Of($"{owner.Metadata.Uid}/{view.Term}/{view.At}/{ordinal}", attempt), 5);
            if (view.Find<EndpointSlice>(owner.Metadata.Namespace, name) is null) return name;
        }
    }

    internal static string PrefixOf(HiveObject owner) =>
        (owner.Metadata.Name.Length > 57 ? owner.Metadata.Name[..57] : owner.Metadata.Name) + "-";

    private static StringMap LabelsOf(Service service)
    {
        var labels = service.Metadata.Labels.With(ServiceNameLabel, service.Name).With(ManagedByLabel, Manager);
        return EndpointsController.IsHeadless(service) ? labels.With("service.kubernetes.io/headless", "") : labels;
    }

    private static Endpoint EndpointOf(Service service, ServiceTarget target, string address) => new()
    {
        Addresses = [address],
        Conditions = new EndpointConditions { Ready = target.Ready, Serving = target.Serving, Terminating = target.Terminating },
        Hostname = target.HostnameIn(service) is { Length: > 0 } hostname ? hostname : null,
        NodeName = target.Pod.Value.Spec.NodeName is { Length: > 0 } node ? node : null,
        TargetRef = target.Reference,
        Zone = target.Zone,
        Hints = HintsOf(service, target),
    };

    /// <summary>Tells the nodes which of them should use a ready endpoint: those of its zone, or first of all its own.</summary>
    private static EndpointHints? HintsOf(Service service, ServiceTarget target)
    {
        if (service.Spec.TrafficDistribution is not { } distribution || !target.Ready) return null;
        string node = distribution == TrafficDistribution.PreferSameNode ? target.Pod.Value.Spec.NodeName : "";
        return target.Zone is null && node.Length == 0 ? null : new EndpointHints
        {
            ForZones = target.Zone is { } zone ? [new ForZone { Name = zone }] : [],
            ForNodes = node.Length > 0 ? [new ForNode { Name = node }] : [],
        };
    }
}
