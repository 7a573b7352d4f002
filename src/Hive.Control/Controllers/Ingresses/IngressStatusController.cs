using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Writes the addresses at which an Ingress is served to its status: those of the ready nodes whose
/// proxy has open ports. A protected Ingress leaves out drones that would not protect it.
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
            var (was, now) = (change.Was<Node>(), change.Is<Node>());
            if (AddressOf(was, false) == AddressOf(now, false) && AddressOf(was, true) == AddressOf(now, true)) return;
            foreach (var ingress in view.All<Ingress>()) wake.Add(ingress.Key);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Ingress>(key) is not { IsTerminating: false } ingress || !HiveIngress.Serves(ingress.Value)) return Plan.Nothing;
        bool isGuarded = IngressAnnotations.Read(ingress.Value).IsGuarded;
        var addresses = new SortedSet<string>(view.All<Node>().Select(node => AddressOf(node.Value, isGuarded)), StringComparer.Ordinal);
        addresses.Remove("");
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

    private static bool IsLeftAlone(Stored<Ingress> ingress, PlanBuilder plan) => ingress.Value.Metadata.ManagedFields.Any(entry =>
        entry is { Subresource: "status", Time: { } written } && !plan.Timers.HasWaited(ingress, written, ForeignStatusSeconds));

    /// <summary>The address at which a node serves Ingresses. Empty if it serves none.</summary>
    private static string AddressOf(Node? node, bool isGuarded)
    {
        if (node is null || NodeTaints.ReadyStatus(node) != ConditionStatus.True
            || !HiveIngress.IsServing(node) || (isGuarded && !HiveIngress.Guards(node)))
        {
            return "";
        }
        return (node.Status.Addresses.FirstOrDefault(a => a.Type == "ExternalIP")
            ?? node.Status.Addresses.FirstOrDefault(a => a.Type == "InternalIP"))?.Address ?? "";
    }
}
