using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Writes the addresses at which an Ingress is served to its status: the setting ingressAddress, or else
/// those of the ready nodes that serve. Drones that would not serve it as it asks are left out.
/// </summary>
public sealed class IngressStatusController : IController
{
    /// <summary>
    /// A status that a client has written stays this long. Otherwise Hive and a second controller of
    /// the same Ingress would overwrite each other without a pause. ingress-nginx has the same period.
    /// </summary>
    private const long ForeignStatusSeconds = 60;

    public string Name => "ingress-status-controller";

    public Priority Priority => Priority.User;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Ingresses),
        new(Resources.Nodes, static (in change, view, wake) =>
        {
            if (!ChangesAddresses(change)) return;
            foreach (var ingress in view.All<Ingress>()) wake.Add(ingress.Key);
        }),
        new(Resources.Services, static (in change, view, wake) =>
        {
            if (change.Key != IngressServiceController.Only) return;
            foreach (var ingress in view.All<Ingress>()) wake.Add(ingress.Key);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Ingress>(key) is not { IsTerminating: false } ingress) return Plan.Nothing;
        if (!HiveIngress.Serves(IngressServiceController.StateOf(view).Resolve(ingress.Value))) return Plan.Nothing;
        SortedSet<string> addresses = AddressesOf(view, NeedOf(ingress.Value));
        var plan = new PlanBuilder(view, now, Name) { IsDivisible = true };
        if (!addresses.SetEquals(ingress.Value.Status.LoadBalancer.Ingress.Select(entry => entry.Ip)) && !IsLeftAlone(ingress, plan))
        {
            plan.Replace(ingress, ingress.Value with
            {
                Status = ingress.Value.Status with
                {
                    LoadBalancer = new IngressLoadBalancerStatus
                    {
                        Ingress = [.. addresses.Select(address => new IngressLoadBalancerIngress { Ip = address })],
                    },
                },
            });
        }
        return plan.Build();
    }

    internal static bool ChangesAddresses(in Change change)
    {
        (Node? was, Node? now) = (change.Was<Node>(), change.Is<Node>());
        return ServingNode.HasChanged(change) || Enum.GetValues<ProxyNeed>().Any(need => AddressOf(was, need) != AddressOf(now, need));
    }

    internal static SortedSet<string> AddressesOf(IView view, ProxyNeed need)
    {
        IngressState state = IngressServiceController.StateOf(view);
        IEnumerable<string> all = state.Holders.Count > 0 ? [state.Address] : view.All<Node>().Select(node => AddressOf(node.Value, need));
        return new(all.Where(address => address != ""), StringComparer.Ordinal);
    }

    private static ProxyNeed NeedOf(Ingress ingress)
    {
        IngressOptions options = IngressAnnotations.Read(ingress);
        if (!HiveIngress.Serves(ingress) || options.Limits is not null) return ProxyNeed.Current;
        return options.IsGuarded ? ProxyNeed.Guards : ProxyNeed.Any;
    }

    private static bool IsLeftAlone(Stored<Ingress> ingress, PlanBuilder plan) => ingress.Value.Metadata.ManagedFields.Any(entry =>
        entry is { Subresource: "status", Time: { } written } && !plan.Timers.HasWaited(ingress, written, ForeignStatusSeconds));

    /// <summary>The address at which a node serves Ingresses. Empty if it serves none.</summary>
    private static string AddressOf(Node? node, ProxyNeed need)
    {
        if (node is null || NodeTaints.ReadyStatus(node) != ConditionStatus.True
            || !HiveIngress.IsServing(node) || (need == ProxyNeed.Guards && !HiveIngress.Guards(node))
            || (need == ProxyNeed.Current && NodeProxy.Of(node) is null))
        {
            return "";
        }
        return (node.Status.Addresses.FirstOrDefault(a => a.Type == "ExternalIP")
            ?? node.Status.Addresses.FirstOrDefault(a => a.Type == "InternalIP"))?.Address ?? "";
    }
}
