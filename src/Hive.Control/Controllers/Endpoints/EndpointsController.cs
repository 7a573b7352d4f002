using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Maintains the Endpoints object of each Service with a selector. This is the older form of
/// EndpointSlices, which many clients still read.
/// </summary>
public sealed class EndpointsController : IController
{
    /// <summary>
    /// Maximum number of addresses in one Endpoints object. Above it, the list is truncated and
    /// marked, as in Kubernetes. Slices contain all addresses.
    /// </summary>
    private const int MaxAddresses = 1_000;
    private const string OverCapacity = "endpoints.kubernetes.io/over-capacity";
    private const string ManagedBy = "endpoints.kubernetes.io/managed-by";

    public string Name => "endpoint-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches =>
    [
        .. ServiceTargets.Watches,
        new(Resources.Endpoints, static (in change, _, wake) => wake.Add(change.Key with { Resource = Resources.Services })),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name);
        var present = view.Find<Hive.Objects.Endpoints>(key.Namespace, key.Name);
        if (view.Find<Service>(key) is not { IsTerminating: false } service)
        {
            if (present is { IsTerminating: false } && present.Metadata.Labels.Get(ManagedBy) == Name)
            {
                plan.Pin(key);
                plan.Delete(present);
            }
            return plan.Build();
        }
        if (!ServiceTargets.IsManaged(service.Value)) return Plan.Nothing;
        // This form has no place for a second address family.
        string family = ServiceAddressing.FamiliesOf(service.Value.Spec)[0];
        var targets = ServiceTargets.Of(view, service.Value)
            .Where(target => target.AddressIn(family) is not null && (!target.Terminating || service.Value.Spec.PublishNotReadyAddresses))
            .ToList();
        var annotations = (present?.Metadata.Annotations ?? StringMap.Empty).Without(OverCapacity);
        if (targets.Count > MaxAddresses)
        {
            annotations = annotations.With(OverCapacity, "truncated");
            targets = [.. targets.OrderByDescending(target => target.Ready).ThenBy(target => target.Pod.Key).Take(MaxAddresses)];
        }
        var value = present?.Value ?? new Hive.Objects.Endpoints
        {
            Metadata = new ObjectMeta { Name = key.Name, Namespace = key.Namespace },
        };
        value = value with
        {
            Metadata = value.Metadata with { Labels = LabelsOf(service.Value), Annotations = annotations },
            Subsets = SubsetsOf(service.Value, family, targets),
        };
        if (present is null && plan.Try(() => plan.Create(value)) is { } uncreated)
        {
            var missing = new Stored<Hive.Objects.Endpoints>(key with { Resource = Resources.Endpoints }, default, default, value);
            plan.Report(uncreated, missing, "FailedToCreateEndpoint", uncreated.Message);
        }
        if (present is { IsTerminating: false } && plan.Try(() => plan.Replace(present, value)) is { } unchanged)
        {
            plan.Report(unchanged, present, "FailedToUpdateEndpoint", unchanged.Message);
        }
        if (plan.Count > 0) plan.Pin(service.Key);
        return plan.Build();
    }

    private StringMap LabelsOf(Service service)
    {
        var labels = service.Metadata.Labels.With(ManagedBy, Name);
        return IsHeadless(service) ? labels.With("service.kubernetes.io/headless", "") : labels;
    }

    private static List<EndpointSubset> SubsetsOf(Service service, string family, List<ServiceTarget> targets)
    {
        var groups = new SortedDictionary<IReadOnlyList<TargetPort>, List<ServiceTarget>>(PortListOrder.Instance);
        foreach (var target in targets)
        {
            if (target.Ports.Count == 0 && service.Spec.Ports.Count > 0) continue;
            if (!groups.TryGetValue(target.Ports, out var group)) groups[target.Ports] = group = [];
            group.Add(target);
        }
        return [.. groups.Select(group => new EndpointSubset
        {
            Addresses = [.. group.Value.Where(target => target.Ready).Select(target => AddressOf(service, family, target))
                .OrderBy(address => address.Ip, StringComparer.Ordinal)],
            NotReadyAddresses = [.. group.Value.Where(target => !target.Ready).Select(target => AddressOf(service, family, target))
                .OrderBy(address => address.Ip, StringComparer.Ordinal)],
            Ports = [.. group.Key.Select(port => new EndpointsPort
            {
                Name = port.Name,
                Port = port.Port,
                Protocol = port.Protocol,
                AppProtocol = port.AppProtocol,
            })],
        })];
    }

    private static EndpointAddress AddressOf(Service service, string family, ServiceTarget target) => new()
    {
        Ip = target.AddressIn(family)!,
        Hostname = target.HostnameIn(service),
        NodeName = target.Pod.Value.Spec.NodeName,
        TargetRef = target.Reference,
    };

    internal static bool IsHeadless(Service service) => service.Spec.ClusterIP == "None";
}
