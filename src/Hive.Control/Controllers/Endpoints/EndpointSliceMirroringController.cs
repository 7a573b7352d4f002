using System.Net;
using System.Net.Sockets;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Copies manually written Endpoints of Services without a selector to EndpointSlices, because only
/// slices are used to implement Services. Creates one slice for each list of ports and each address
/// family.
/// </summary>
public sealed class EndpointSliceMirroringController : IController
{
    /// <summary>Endpoints with this label are not copied, because their author also writes slices.</summary>
    public const string SkipLabel = "endpointslice.kubernetes.io/skip-mirror";

    private const string Manager = "endpointslicemirroring-controller.k8s.io";

    /// <summary>
    /// Older programs use this annotation of an Endpoints object for leader election. Such objects
    /// contain no endpoints of a Service.
    /// </summary>
    private const string LeaderAnnotation = "control-plane.alpha.kubernetes.io/leader";

    /// <summary>
    /// Maximum number of copied addresses for each list of ports. Others are left out, as in
    /// Kubernetes.
    /// </summary>
    private const int MaxAddresses = 1_000;

    public string Name => "endpointslicemirroring-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Endpoints),
        new(Resources.Services, static (in change, _, wake) => wake.Add(change.Key with { Resource = Resources.Endpoints })),
        new(Resources.EndpointSlices, static (in change, _, wake) =>
        {
            var labels = (change.After ?? change.Before)!.Metadata.Labels;
            if (labels.Get(EndpointSliceController.ManagedByLabel) != Manager) return;
            wake.Add(new ObjectKey(Resources.Endpoints, change.Key.Namespace, labels.Get(EndpointSliceController.ServiceNameLabel) ?? ""));
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name);
        var mine = Selector.Of(StringMap.Of((EndpointSliceController.ServiceNameLabel, key.Name),
            (EndpointSliceController.ManagedByLabel, Manager)));
        var left = view.Matching<EndpointSlice>(key.Namespace, mine).Where(slice => !slice.IsTerminating).ToList();
        if (view.Find<Hive.Objects.Endpoints>(key) is { IsTerminating: false } endpoints
            && IsMirrored(endpoints.Value, view.Find<Service>(key.Namespace, key.Name)?.Value))
        {
            int made = 0;
            foreach (var wanted in SlicesOf(endpoints.Value))
            {
                var present =
                    left.Find(slice => slice.Value.AddressType == wanted.AddressType && slice.Value.Ports.SequenceEqual(wanted.Ports));
                if (present is null)
                {
                    plan.Create(wanted with
                    {
                        Metadata = wanted.Metadata with { Name = EndpointSliceController.NewName(view, endpoints.Value, made++) },
                    });
                }
                else
                {
                    plan.Replace(present, present.Value with
                    {
                        Metadata = present.Metadata with { Labels = wanted.Metadata.Labels, Annotations = wanted.Metadata.Annotations },
                        Endpoints = wanted.Endpoints,
                    });
                }
                if (present is not null) left.Remove(present);
            }
            if (plan.Count > 0) plan.Pin(key);
        }
        foreach (var slice in left) plan.Delete(slice);
        return plan.Build();
    }

    private static bool IsMirrored(Hive.Objects.Endpoints endpoints, Service? service) =>
        service is { Spec.Selector.IsEmpty: true } && endpoints.Metadata.Labels.Get(SkipLabel) != "true"
            && endpoints.Metadata.Annotations.Get(LeaderAnnotation) is null;

    private static IEnumerable<EndpointSlice> SlicesOf(Hive.Objects.Endpoints endpoints)
    {
        var labels = endpoints.Metadata.Labels.With(EndpointSliceController.ServiceNameLabel, endpoints.Name)
            .With(EndpointSliceController.ManagedByLabel, Manager);
        var annotations = endpoints.Metadata.Annotations
            .Without("kubectl.kubernetes.io/last-applied-configuration").Without("endpoints.kubernetes.io/last-change-trigger-time");
        var groups = new SortedDictionary<(string Type, string Ports), (IReadOnlyList<EndpointPort> Ports, List<Endpoint> Endpoints)>();
        foreach (var subset in endpoints.Subsets)
        {
            IReadOnlyList<EndpointPort> ports = [.. subset.Ports.Select(
                port => new EndpointPort { Name = port.Name, Port = port.Port, Protocol = port.Protocol, AppProtocol = port.AppProtocol })];
            string text = string.Join('/', ports);
            foreach (var (address, isReady) in subset.Addresses.Select(address => (address, true))
                .Concat(subset.NotReadyAddresses.Select(address => (address, false))))
            {
                if (!IPAddress.TryParse(address.Ip, out var ip)) continue;
                string type = ip.AddressFamily == AddressFamily.InterNetworkV6 ? "IPv6" : "IPv4";
                if (!groups.TryGetValue((type, text), out var group)) groups[(type, text)] = group = (ports, []);
                if (group.Endpoints.Count < MaxAddresses) group.Endpoints.Add(EndpointOf(address, isReady));
            }
        }
        foreach (var ((type, _), (ports, members)) in groups)
        {
            yield return new EndpointSlice
            {
                Metadata = new ObjectMeta
                {
                    GenerateName = EndpointSliceController.PrefixOf(endpoints),
                    Namespace = endpoints.Namespace,
                    Labels = labels,
                    Annotations = annotations,
                    OwnerReferences = [Ownership.By(endpoints)],
                },
                AddressType = type,
                Ports = ports,
                Endpoints = members,
            };
        }
    }

    private static Endpoint EndpointOf(EndpointAddress address, bool isReady) => new()
    {
        Addresses = [address.Ip],
        Conditions = new EndpointConditions { Ready = isReady },
        Hostname = address.Hostname.Length > 0 ? address.Hostname : null,
        NodeName = address.NodeName,
        TargetRef = address.TargetRef,
    };
}
