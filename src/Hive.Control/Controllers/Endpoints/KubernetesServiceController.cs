using System.Globalization;
using System.Net;
using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Maintains the Service <c>kubernetes</c> and its endpoints, which are the running queens. Each
/// queen's record is attached to a lease that the queen renews.
/// </summary>
public sealed class KubernetesServiceController(IPAddress clusterAddress) : IController
{
    private const string ServiceName = "kubernetes";
    private const string PortName = "https";
    private const string ManagedBy = "kubernetes-service-controller";
    private const int ServicePort = 443;
    private static readonly ObjectKey Only = new(Resources.Services, "default", ServiceName);

    public string Name => ManagedBy;

    public Priority Priority => Priority.User;

    public void Begin(IView view, IWakeList wake) => wake.Add(Only);

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Fixed(Resources.Queens, Only),
        new(Resources.Services, WakeForOwn),
        new(Resources.Endpoints, WakeForOwn),
        new(Resources.EndpointSlices, static (in change, _, wake) =>
        {
            if (change.Key.Namespace == "default" && change.Key.Name.StartsWith(ServiceName, StringComparison.Ordinal)) wake.Add(Only);
        }),
        new(Resources.Namespaces, static (in change, _, wake) =>
        {
            if (change.Key.Name == "default") wake.Add(Only);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Namespace>("", "default") is not { IsTerminating: false } home) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true, Writer = ControllerWriter.ApiServer };
        var queens = new SortedDictionary<(int Port, string Family), SortedSet<string>>();
        foreach (var queen in view.All<QueenRecord>())
        {
            (int Port, string Family) group = (queen.Value.Port, AddressFamilies.Of(queen.Value.Address) ?? IPFamily.IPv4);
            if (!queens.TryGetValue(group, out var addresses)) queens[group] = addresses = new(StringComparer.Ordinal);
            addresses.Add(queen.Value.Address);
        }
        KeepService(view, plan, queens);
        // If there is no record at all, keep the last known endpoints.
        if (queens.Count > 0)
        {
            KeepEndpoints(view, plan, queens);
            KeepSlices(view, plan, queens);
        }
        if (plan.Count > 0) plan.PinIncarnation(home);
        return plan.Build();
    }

    private static void WakeForOwn(in Change change, IView view, IWakeList wake)
    {
        if (change.Key.Namespace == "default" && change.Key.Name == ServiceName) wake.Add(Only);
    }

    private void KeepService(IView view, PlanBuilder plan, SortedDictionary<(int Port, string Family), SortedSet<string>> queens)
    {
        if (view.Find<Service>("default", ServiceName) is not null) return;
        int target = queens.Count > 0 ? queens.Keys.First().Port : ServicePort;
        plan.Create(new Service
        {
            Metadata = new ObjectMeta
            {
                Name = ServiceName,
                Namespace = "default",
                Labels = StringMap.Of(("component", "apiserver"), ("provider", "kubernetes")),
            },
            Spec = new ServiceSpec
            {
                Type = ServiceType.ClusterIP,
                ClusterIP = clusterAddress.ToString(),
                ClusterIPs = [clusterAddress.ToString()],
                IpFamilies = [AddressFamilies.Of(clusterAddress)],
                IpFamilyPolicy = IPFamilyPolicy.SingleStack,
                InternalTrafficPolicy = ServiceInternalTrafficPolicy.Cluster,
                SessionAffinity = ServiceAffinity.None,
                Ports = [new ServicePort { Name = PortName, Protocol = Protocol.TCP, Port = ServicePort, TargetPort = target }],
            },
        });
    }

    private static void KeepEndpoints(IView view, PlanBuilder plan, SortedDictionary<(int Port, string Family), SortedSet<string>> queens)
    {
        var present = view.Find<Hive.Objects.Endpoints>("default", ServiceName);
        var value = present?.Value ?? new Hive.Objects.Endpoints
        {
            Metadata = new ObjectMeta { Name = ServiceName, Namespace = "default" },
        };
        value = value with
        {
            // Do not mirror these Endpoints, because this controller also writes the slices.
            Metadata = value.Metadata with { Labels = value.Metadata.Labels.With(EndpointSliceMirroringController.SkipLabel, "true") },
            // Queens on one machine differ only in their ports, so each port gets its own subset.
            Subsets = [.. queens.Select(group => new EndpointSubset
            {
                Addresses = [.. group.Value.Select(address => new EndpointAddress { Ip = address })],
                Ports = [new EndpointsPort { Name = PortName, Port = group.Key.Port, Protocol = Protocol.TCP }],
            })],
        };
        if (present is null) plan.Create(value);
        else if (!present.IsTerminating) plan.Replace(present, value);
    }

    private static void KeepSlices(IView view, PlanBuilder plan, SortedDictionary<(int Port, string Family), SortedSet<string>> queens)
    {
        var wanted = new SortedDictionary<string, (int Port, string Family, SortedSet<string> Addresses)>(StringComparer.Ordinal);
        foreach (var ((port, family), addresses) in queens)
        {
            string name = wanted.Count == 0 ? ServiceName : $"{ServiceName}-{port.ToString(CultureInfo.InvariantCulture)}";
            wanted[wanted.ContainsKey(name) || (family == IPFamily.IPv6 && wanted.Count > 0) ? $"{name}-ipv6" : name] =
                (port, family, addresses);
        }
        var labels = StringMap.Of((EndpointSliceController.ServiceNameLabel, ServiceName),
            (EndpointSliceController.ManagedByLabel, ManagedBy));
        foreach (var stray in view.Matching<EndpointSlice>("default", Selector.Of(labels)))
        {
            if (!wanted.ContainsKey(stray.Key.Name) && !stray.IsTerminating) plan.Delete(stray);
        }
        foreach (var (name, (port, family, addresses)) in wanted)
        {
            var present = view.Find<EndpointSlice>("default", name);
            var value = (present?.Value ?? new EndpointSlice
            {
                Metadata = new ObjectMeta { Name = name, Namespace = "default" },
                AddressType = family,
            }) with
            {
                Endpoints = [.. addresses.Select(address => new Endpoint
                {
                    Addresses = [address],
                    Conditions = new EndpointConditions { Ready = true },
                })],
                Ports = [new EndpointPort { Name = PortName, Protocol = Protocol.TCP, Port = port }],
            };
            value = value with { Metadata = value.Metadata with { Labels = labels } };
            if (present is null) plan.Create(value);
            else if (!present.IsTerminating) plan.Replace(present, value);
        }
    }
}
