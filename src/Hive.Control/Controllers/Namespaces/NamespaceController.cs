using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Creates the system namespaces, and empties namespaces that are being deleted. Such a namespace
/// is Terminating until nothing is left in it. Then its finalizer is removed, and the namespace
/// disappears.
/// </summary>
public sealed class NamespaceController : IController
{
    /// <summary>These namespaces always exist. They are created again if they are deleted.</summary>
    public static readonly string[] SystemNamespaces = ["default", "kube-node-lease", "kube-public", "kube-system"];

    public string Name => "namespace-controller";

    public Priority Priority => Priority.User;

    public void Begin(IView view, IWakeList wake)
    {
        foreach (string name in SystemNamespaces) wake.Add(KeyOf(name));
    }

    public IReadOnlyList<Watch> Watches => [Watch.Own(Resources.Namespaces), Watch.Every(WakeLeaving)];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name);
        if (view.Find<Namespace>(key) is not { } stored)
        {
            plan.Writer = ControllerWriter.ApiServer;
            if (SystemNamespaces.Contains(key.Name, StringComparer.Ordinal)) plan.Create(Fresh(key.Name));
        }
        else if (stored.IsTerminating)
        {
            Empty(view, plan, stored);
        }
        return plan.Build();
    }

    /// <summary>Wakes the namespace of the object if it is being deleted.</summary>
    private static void WakeLeaving(in Change change, IView view, IWakeList wake)
    {
        if (change.Key.Namespace.Length > 0 && view.Find(KeyOf(change.Key.Namespace)) is { IsTerminating: true } leaving)
        {
            wake.Add(leaving.Key);
        }
    }

    private static void Empty(IView view, PlanBuilder plan, Stored<Namespace> stored)
    {
        // Pods go first, so that none runs without its network policies, rights and service account.
        List<Stored> contents = [.. view.AllOf(Resources.Pods, stored.Key.Name)];
        if (contents.Count == 0) contents.AddRange(view.InNamespace(stored.Key.Name));
        var left = new NamespaceRemains();
        foreach (var content in contents)
        {
            if (plan.IsFull)
            {
                plan.LookAgainNow();
                return;
            }
            var result = DeletionResult.AlreadyRequested;
            if (plan.Try(() => result = plan.Delete(content)) is { } refusal) left.AddError(content.Key, plan.ReportInStatus(refusal));
            else if (result != DeletionResult.Removed) left.Add(content);
        }
        var space = stored.Value;
        var conditions = left.Describe(space.Status.Conditions, plan.Time);
        var status = space.Status with { Phase = NamespacePhase.Terminating, Conditions = conditions };
        var spec = new NamespaceSpec { Finalizers = [.. space.Spec.Finalizers.Where(name => name != FinalizerName.Kubernetes)] };
        if (contents.Count == 0 && Deletion.IsDue(space with { Spec = spec }))
        {
            plan.Remove(stored);
            return;
        }
        bool isReported = !plan.Replace(stored, space with { Status = status });
        if (isReported && contents.Count == 0) plan.Replace(stored, space with { Spec = spec }, subresource: "finalize");
    }

    private static Namespace Fresh(string name) => new()
    {
        Metadata = new ObjectMeta { Name = name, Labels = StringMap.Of(("kubernetes.io/metadata.name", name)) },
        Spec = new NamespaceSpec { Finalizers = [FinalizerName.Kubernetes] },
        Status = new NamespaceStatus { Phase = NamespacePhase.Active },
    };

    private static ObjectKey KeyOf(string name) => new(Resources.Namespaces, "", name);
}
