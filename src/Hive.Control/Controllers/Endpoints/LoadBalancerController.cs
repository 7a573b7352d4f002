using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Gives Services of type LoadBalancer an address of the cluster's range, or else ports of the
/// nodes' addresses. All Services share one key, so that nothing is given twice. Services of other
/// classes are left to other programs.
/// </summary>
/// <param name="range">The range of the cluster file. The setting <c>loadBalancers</c> comes first.</param>
public sealed class LoadBalancerController(AddressSpan? range, MachineUse? machines = null) : IController
{
    /// <summary>The class that this controller handles. Services without a class are also handled.</summary>
    public const string Class = "hive.io/address";

    /// <summary>Condition that explains why a Service has no address.</summary>
    public const string Pending = NodeBalancing.Pending;
    private const string ServiceLabel = "kubernetes.io/service-name";
    private static readonly ObjectKey Together = new(Resources.Services, "", "");
    private readonly MachineUse _machines = machines ?? MachineUse.None;

    public string Name => "load-balancer-controller";

    public Priority Priority => Priority.User;

    public void Begin(IView view, IWakeList wake) => wake.Add(Together);

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Services, static (in change, _, wake) =>
        {
            bool mayFreePort = change.Was<Service>()?.Spec.Type == ServiceType.NodePort;
            if (change.Key == IngressServiceController.Only) wake.Add(Together);
            if (mayFreePort || IsConcerned(change.Was<Service>()) || IsConcerned(change.Is<Service>())) wake.Add(Together);
        }),
        new(Resources.Nodes, static (in change, _, wake) =>
        {
            if (Outline(change.Was<Node>()) != Outline(change.Is<Node>())) wake.Add(Together);
        }),
        new(Resources.EndpointSlices, static (in change, view, wake) =>
        {
            string name = (change.Is<EndpointSlice>() ?? change.Was<EndpointSlice>())?.Metadata.Labels.Get(ServiceLabel) ?? "";
            ServiceSpec? spec = view.Find<Service>(change.Key.Namespace, name)?.Value.Spec;
            if (spec is { Type: ServiceType.LoadBalancer, ExternalTrafficPolicy: ServiceExternalTrafficPolicy.Local }) wake.Add(Together);
        }),
        new(Resources.DaemonSets, WakeForSystem),
        new(Resources.Deployments, WakeForSystem),
        Watch.Fixed(Resources.Of<CustomResourceDefinition>(), Together),
        Watch.Fixed(Resources.Queens, Together),
        Watch.Fixed(Resources.Settings, Together),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (key != Together) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        // If Services may no longer share their address, the oldest keeps it.
        Stored<Service>[] services = [.. view.All<Service>().Where(one => IsConcerned(one.Value))
            .OrderBy(one => one.Value.Metadata.CreationTimestamp?.UnixSeconds ?? 0)];
        foreach (var former in services.Where(one => one.Value.Spec.Type != ServiceType.LoadBalancer)) Write(plan, former, new([]));
        string choice = view.Settings.Get(SettingTable.LoadBalancers);
        AddressSpan? span = choice == "auto" ? range : AddressSpan.TryParse(choice, out AddressSpan? set) ? set : null;
        if (span is not null) GiveAddresses(view, plan, span, services);
        else GivePorts(view, plan, choice, [.. services.Where(one => IsOurs(one.Value))]);
        if (plan.IsFull) plan.LookAgainNow();
        return plan.Build();
    }

    private void GiveAddresses(IView view, PlanBuilder plan, AddressSpan span, Stored<Service>[] services)
    {
        IEnumerable<string> ofMachines = view.All<Node>().SelectMany(node => BalancerPorts.AddressesOf(node.Value))
            .Concat(view.All<QueenRecord>().Select(one => one.Value.Address)).Concat(_machines.Addresses)
            .Concat(IngressServiceController.StateOf(view).GatewayAddresses.Select(one => one.Address))
            .Append(view.Settings.Get(SettingTable.IngressAddress));
        IEnumerable<string> foreign = services.Select(one => one.Value)
            .Where(one => one.Spec.Type == ServiceType.LoadBalancer && !IsOurs(one))
            .SelectMany(one => one.Status.LoadBalancer.Ingress.Select(entry => entry.Ip))
            .Concat(services.SelectMany(one => one.Value.Spec.ExternalIPs));
        var addresses = new BalancerAddresses(span, new SortedSet<string>(ofMachines, StringComparer.Ordinal), foreign);
        var waiting = new List<Stored<Service>>();
        foreach (var service in services.Where(one => IsOurs(one.Value)))
        {
            if (!addresses.TryKeep(service.Value)) waiting.Add(service);
        }
        // Services that ask for an address come first, so that it is not given to another one.
        foreach (var service in waiting.OrderBy(one => AddressSharing.AskedBy(one.Value).Length == 0).TakeWhile(_ => !plan.IsFull))
        {
            Write(plan, service, addresses.Grant(service.Value));
        }
    }

    private void GivePorts(IView view, PlanBuilder plan, string choice, Stored<Service>[] services)
    {
        if (services.Length == 0) return;
        string? foreign = choice == "auto" ? ForeignBalancers.Find(view) : null;
        var ports = new BalancerPorts(view, _machines, services.Select(one => one.Value));
        foreach (var stored in services.TakeWhile(_ => !plan.IsFull))
        {
            Service service = stored.Value;
            // If another program has cleared the addresses, giving them again would begin a loop of writes.
            bool isOnNodes = NodeBalancing.IsOn(service) && service.Status.LoadBalancer.Ingress.Count > 0;
            // Another program may have given these addresses.
            if (!isOnNodes && service.Status.LoadBalancer.Ingress.Count > 0) continue;
            // A Service that the nodes serve stays there until the other program gives it an address.
            string? obstacle = choice == "none" ? "the setting loadBalancers is none"
                : isOnNodes || service.Spec.LoadBalancerClass == Class ? null : foreign;
            Write(plan, stored, obstacle is null ? ports.Grant(service) : BalancerGrant.Refused("NoAddressRange",
                $"Hive gives it no address, because {obstacle}. To change that, set loadBalancers to nodes or to a range"));
        }
    }

    private static void Write(PlanBuilder plan, Stored<Service> stored, BalancerGrant grant)
    {
        Service service = stored.Value;
        List<Condition> conditions = [.. service.Status.Conditions.Where(one => one.Type is not (Pending or NodeBalancing.Condition))];
        void Add(string type, string reason, string message) => conditions.Add(
            service.Status.Conditions.FirstOrDefault(one => (one.Type, one.Reason, one.Message) == (type, reason, message))
            ?? new() { Type = type, Status = ConditionStatus.True, Reason = reason, Message = message, LastTransitionTime = plan.Time });

        if (grant.Problem.Length > 0) Add(Pending, grant.Reason, grant.Problem);
        if (grant.Entries.Any(entry => entry.Ports.Count > 0)) Add(NodeBalancing.Condition, "NoAddressRange", "");
        ServiceStatus status = service.Status with { LoadBalancer = new() { Ingress = [.. grant.Entries] }, Conditions = [.. conditions] };
        if (!plan.Replace(stored, service with { Status = status })) return;
        string addresses = string.Join(", ", grant.Entries.Select(entry => entry.Ip));
        if (grant.Problem.Length > 0) plan.Tell(stored, EventWriting.Warning, grant.Reason, grant.Problem);
        else if (addresses != "") plan.Tell(stored, EventWriting.Normal, "AddressAssigned", $"The Service is available at {addresses}");
    }

    private static void WakeForSystem(in Change change, IView view, IWakeList wake)
    {
        if (change.Key.Namespace == ForeignBalancers.SystemNamespace) wake.Add(Together);
    }

    private static (string, bool, string) Outline(Node? node) =>
        (string.Join(',', BalancerPorts.AddressesOf(node)), BalancerPorts.IsCandidate(node), BalancerPorts.IngressPortsOf(node));

    private static bool IsConcerned(Service? service) =>
        service is not null && (service.Spec.Type == ServiceType.LoadBalancer || service.Spec.ExternalIPs.Count > 0
            || service.Status.LoadBalancer.Ingress.Count > 0
            || service.Status.Conditions.Any(c => c.Type is Pending or NodeBalancing.Condition));

    private static bool IsOurs(Service service) =>
        service.Spec.Type == ServiceType.LoadBalancer && service.Spec.LoadBalancerClass is null or "" or Class;
}
