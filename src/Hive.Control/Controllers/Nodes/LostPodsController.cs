using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Marks the pods of a lost node as not ready, as Kubernetes does. So workloads and disruption
/// budgets no longer count on them. A drone that returns reports their real state again.
/// </summary>
public sealed class LostPodsController : IController
{
    public string Name => "lost-pods-controller";

    public Priority Priority => Priority.Liveness;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Nodes),
        new(Resources.Sessions, static (in change, view, wake) => WakeLost(change.Key.Name, view, wake)),
        new(Resources.Pods, static (in change, view, wake) =>
        {
            if (change.Is<Pod>() is { } pod && PodStatuses.IsReady(pod)) WakeLost(pod.Spec.NodeName, view, wake);
        }),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Node>(key) is not { } node || !NodeTaints.IsLost(node.Value) || NodeLivenessController.IsAlive(view, node))
        {
            return Plan.Nothing;
        }
        var plan = new PlanBuilder(view, now, Name) { IsFact = true };
        foreach (var pod in view.PodsOn(key.Name).Where(pod => PodStatuses.IsReady(pod.Value)))
        {
            if (plan.IsFull)
            {
                plan.LookAgainNow();
                break;
            }
            plan.Change(pod, PodConditions.NotReady(pod.Value, plan.Time));
        }
        plan.Pin(NodeLivenessController.SessionOf(key.Name));
        return plan.Build();
    }

    private static void WakeLost(string name, IView view, IWakeList wake)
    {
        if (view.Find<Node>("", name) is { } node && NodeTaints.IsLost(node.Value)) wake.Add(node.Key);
    }
}
