using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// The pods of one owner during a reconcile. All controllers that own pods use this class to claim,
/// create, delete and adopt them, so that the same rules apply everywhere.
/// </summary>
public sealed class OwnedPods
{
    /// <summary>Reason of the event, and of the owner's condition, when the rules refuse a pod.</summary>
    public const string FailedCreate = "FailedCreate";

    private readonly IView _view;
    private readonly PlanBuilder _plan;
    private readonly Stored _owner;
    private readonly SortedSet<string> _names = new(StringComparer.Ordinal);
    private PodBacklog? _backlog;

    private OwnedPods(IView view, PlanBuilder plan, Stored owner)
    {
        _view = view;
        _plan = plan;
        _owner = owner;
    }

    /// <summary>
    /// Matching pods that have not ended and are not being deleted, sorted by name. Includes pods
    /// without a controller.
    /// </summary>
    public List<Stored<Pod>> Living { get; } = [];

    /// <summary>The owner's pods that are being deleted but still run.</summary>
    public List<Stored<Pod>> Stopping { get; } = [];

    /// <summary>The owner's pods that have ended, whether or not they are being deleted.</summary>
    public List<Stored<Pod>> Finished { get; } = [];

    /// <summary>Pods that this plan creates.</summary>
    public List<Pod> Created { get; } = [];

    public Stored Owner => _owner;

    /// <summary>Finds the pods of the owner. Releases those that no longer match its selector.</summary>
    /// <param name="adopts">Selects the pods without a controller that the owner may adopt.
    /// Default: all matching ones.</param>
    public static OwnedPods Claim(IView view, PlanBuilder plan, Stored owner, LabelSelector? selector, Func<Pod, bool>? adopts = null)
    {
        var pods = new OwnedPods(view, plan, owner);
        var matching = Selector.Of(selector);
        foreach (var pod in view.OwnedBy<Pod>(owner.Uid))
        {
            if (!Ownership.IsControlledBy(pod.Value, owner.Uid)) continue;
            if (matching.Matches(pod.Metadata.Labels)) pods.Add(pod);
            else if (!pod.IsTerminating && !plan.IsFull) plan.Try(() => plan.Replace(pod, Released(pod.Value, owner.Uid)));
        }
        foreach (var pod in view.Orphans<Pod>(owner.Key.Namespace, matching))
        {
            if (PodStatuses.IsActive(pod.Value) && (adopts is null || adopts(pod.Value))) pods.Living.Add(pod);
        }
        return pods;
    }

    /// <summary>Finds the pods of an owner that is being deleted. It still counts them, but adopts and releases none.</summary>
    public static OwnedPods Remaining(IView view, PlanBuilder plan, Stored owner)
    {
        var pods = new OwnedPods(view, plan, owner);
        foreach (var pod in view.OwnedBy<Pod>(owner.Uid).Where(pod => Ownership.IsControlledBy(pod.Value, owner.Uid))) pods.Add(pod);
        return pods;
    }

    /// <summary>
    /// False if the plan is full, or too many of the owner's pods do not run (see
    /// <see cref="PodBacklog"/>). The key is then reconciled again.
    /// </summary>
    public bool MayCreate(PodTemplateSpec template)
    {
        if (!_plan.HasRoomForPod)
        {
            _plan.LookAgainNow();
            return false;
        }
        _backlog ??= new PodBacklog(_view, _owner, this, template);
        if (_backlog.HasRoom(Created.Count, out string? why)) return true;
        if (why is not null) _plan.HoldBack(_owner, FailedCreate, why);
        return false;
    }

    /// <summary>
    /// Creates a pod from the template. Without a name, generates an unused one. False if
    /// <see cref="MayCreate"/> is false or admission refuses the pod; the key is then reconciled again.
    /// </summary>
    public bool Create(PodTemplateSpec template, string? name = null)
    {
        if (!MayCreate(template)) return false;
        var owner = _owner.Object!;
        var pod = PodFromTemplate.Make(template, owner, name ?? PodFromTemplate.FreshName(_view, owner, template, Created.Count, _names));
        if (_plan.Try(() => pod = _plan.Create(pod)) is { } refusal)
        {
            _plan.Report(refusal, _owner, FailedCreate, $"Error creating: {refusal.Message}");
            return false;
        }
        _plan.Tell(_owner, EventWriting.Normal, "SuccessfulCreate", $"Created pod: {pod.Name}");
        Created.Add(pod);
        return true;
    }

    /// <summary>Deletes a pod. False if the plan is full or admission refuses; the key is then reconciled again.</summary>
    /// <param name="changed">If not null, the pod gets this content in the same write.</param>
    /// <param name="alongWith">Plans writes that must happen only together with the deletion.</param>
    public bool Delete(Stored<Pod> pod, Pod? changed = null, Action? alongWith = null)
    {
        if (_plan.IsFull)
        {
            _plan.LookAgainNow();
            return false;
        }
        var result = DeletionResult.AlreadyRequested;
        var refusal = _plan.Try(() =>
        {
            alongWith?.Invoke();
            result = _plan.Delete(pod, changed ?? pod.Value);
        });
        if (refusal is not null)
        {
            _plan.Report(refusal, _owner, Refusal.FailedDelete, $"Error deleting: {refusal.Message}");
            return false;
        }
        if (Living.Remove(pod) && result == DeletionResult.Requested && OwnerFacts.ControllerOf(pod.Value) is not null) Stopping.Add(pod);
        Finished.Remove(pod);
        if (result != DeletionResult.AlreadyRequested)
        {
            _plan.Tell(_owner, EventWriting.Normal, "SuccessfulDelete", $"Deleted pod: {pod.Key.Name}");
        }
        return true;
    }

    /// <summary>
    /// Takes control of matching pods without a controller. Call it last, so that pods which the
    /// plan deletes are not adopted.
    /// </summary>
    public void AdoptOrphans()
    {
        foreach (var pod in Living.Where(pod => OwnerFacts.ControllerOf(pod.Value) is null))
        {
            if (!_plan.HasRoomOrLooksAgain()) return;
            _plan.Try(() => _plan.Replace(pod, Ownership.Adopted(pod.Value, _owner.Object!)));
        }
    }

    /// <summary>
    /// Wakes the owners of type <typeparamref name="T"/> that a changed pod affects: its
    /// controller, or all that could adopt it.
    /// </summary>
    public static Watch WakeOwners<T>(Func<T, LabelSelector?> selector) where T : HiveObject =>
        new(Resources.Pods, (in change, view, wake) =>
        {
            WakeOwners(change.Was<Pod>(), view, wake, selector);
            WakeOwners(change.Is<Pod>(), view, wake, selector);
        });

    private static void WakeOwners<T>(Pod? pod, IView view, IWakeList wake, Func<T, LabelSelector?> selector) where T : HiveObject
    {
        if (pod is null) return;
        if (OwnerFacts.ControllerOf(pod) is { } owner)
        {
            var kind = KindCatalog.BuiltIn.Of<T>();
            if (owner.Kind == kind.Kind) wake.Add(new ObjectKey(kind.QualifiedResource, pod.Namespace, owner.Name));
            return;
        }
        foreach (var candidate in view.All<T>(pod.Namespace))
        {
            if (Selector.Of(selector(candidate.Value)).Matches(pod.Metadata.Labels)) wake.Add(candidate.Key);
        }
    }

    /// <summary>
    /// Removes the finalizer of a job from a released pod, because no job will count the pod any
    /// more.
    /// </summary>
    private static Pod Released(Pod pod, string uid)
    {
        var released = Ownership.Released(pod, uid);
        return released with
        {
            Metadata = released.Metadata with
            {
                Finalizers = [.. released.Metadata.Finalizers.Where(finalizer => finalizer != JobLabels.Tracking)],
            },
        };
    }

    private void Add(Stored<Pod> pod)
    {
        if (PodStatuses.HasEnded(pod.Value)) Finished.Add(pod);
        else if (pod.IsTerminating) Stopping.Add(pod);
        else Living.Add(pod);
    }
}
