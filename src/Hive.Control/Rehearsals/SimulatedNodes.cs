using System.Globalization;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Rehearsals;

/// <summary>
/// Simulates the drones of all nodes in a branch: renews their sessions, runs bound pods, and
/// removes deleted ones.
/// </summary>
internal sealed class SimulatedNodes(StoreBranch branch, SortedSet<string> lost)
{
    /// <summary>The reason in the condition Ready of a pod that would not become ready.</summary>
    public const string WouldFail = "WouldFail";

    private readonly SortedSet<ObjectKey> _changed = [];
    private FailingTemplates? _failing;
    private int _addresses;

    /// <summary>Names what a pod needs and does not find, such as a Secret. Null if it has all.</summary>
    public Func<Pod, string?> Lack { get; set; } = _ => null;

    public void Observe(RevisionChanges changes)
    {
        foreach (var change in changes.Events)
            if (ObjectKey.TryParse(change.Kv.Key.Span, out var key) && key.Resource == Resources.Pods) _changed.Add(key);
    }

    public void RenewSessions()
    {
        var alive = branch.Store.Snapshot().Leases().Where(lease => !_lostLeases.Contains(lease)).ToArray();
        if (alive.Length > 0) branch.Apply(new LeaseRenewCommand([.. alive]));
    }

    /// <summary>Updates the pods that have changed. False if there was nothing to do.</summary>
    public bool Act(IView view, Func<bool>? mustStop)
    {
        if (_failing is null)
        {
            SimulatedFailovers.Apply(branch, view, lost);
            SimulatedStandbyLabels.Apply(branch, view);
            _failing = new FailingTemplates(view.All<Pod>().Select(pod => pod.Value), branch.Now.Wall.ToDateTime());
            _changed.UnionWith(view.All<Pod>().Where(pod => !PodStatuses.IsReady(pod.Value)).Select(pod => pod.Key));
        }
        if (_changed.Count == 0) return false;
        ObjectKey[] changed = [.. _changed];
        var any = false;
        foreach (var key in changed)
        {
            if (any && mustStop?.Invoke() == true) break;
            _changed.Remove(key);
            if (view.Find<Pod>(key) is not { Value: { Spec.NodeName.Length: > 0 } pod } || !IsAlive(view, pod.Spec.NodeName)) continue;
            any |= pod.Metadata.DeletionTimestamp is null ? Start(key, pod) : Remove(key, pod);
        }
        return any;
    }

    private readonly SortedSet<LeaseId> _lostLeases = [.. LeasesOf(branch, lost)];

    private static IEnumerable<LeaseId> LeasesOf(StoreBranch branch, IEnumerable<string> nodes)
    {
        var snapshot = branch.Store.Snapshot();
        foreach (var node in nodes)
            if (snapshot.Get(new ObjectKey(Resources.Sessions, "", node).ToStoreKey()) is { } session) yield return session.Lease;
    }

    private bool IsAlive(IView view, string node) =>
        !lost.Contains(node) && view.Find(new ObjectKey(Resources.Sessions, "", node)) is not null;

    private bool Start(in ObjectKey key, Pod pod)
    {
        if (PodStatuses.HasEnded(pod) || PodStatuses.IsReady(pod)) return false;
        if (PodRules.Condition(pod, PodConditionType.Ready)?.Reason == WouldFail) return false;
        if (FindObstacle(pod) is { } obstacle) return Fail(key, pod, pod.Status, obstacle);
        if (_failing!.ExampleFor(pod) is { } example) return Fail(key, pod, example.Status, $"its template fails now, in {example.Name}");
        var now = branch.Now.Wall.ToTime();
        var conditions = pod.Status.Conditions.Where(condition => condition.Type == PodConditionType.PodScheduled)
            .Concat(((string[])[PodConditionType.Initialized, PodConditionType.ContainersReady, PodConditionType.Ready])
                .Select(type => new PodCondition { Type = type, Status = ConditionStatus.True, LastTransitionTime = now }));
        var status = pod.Status with { Phase = PodPhase.Running, StartTime = now, PodIP = NewAddress(), Conditions = [.. conditions] };
        return Put(key, pod, status with { InitContainerStatuses = [], ContainerStatuses = [] });
    }

    /// <summary>An object that cannot be read spoils only the forecast for the pods that need it.</summary>
    private string? FindObstacle(Pod pod)
    {
        try
        {
            return Lack(pod) is { } lack ? $"would wait for {lack}" : null;
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or OutOfMemoryException))
        {
            return $"Hive cannot read what it needs ({failure.GetType().Name})";
        }
    }

    private bool Fail(in ObjectKey key, Pod pod, PodStatus like, string why)
    {
        PodCondition ready = PodRules.Condition(pod, PodConditionType.Ready) is { Status: ConditionStatus.False } known
            ? known
            : new() { Type = PodConditionType.Ready, Status = ConditionStatus.False, LastTransitionTime = branch.Now.Wall.ToTime() };
        var others = like.Conditions.Where(condition => condition.Type != PodConditionType.Ready);
        return Put(key, pod, like with { Conditions = [.. others, ready with { Reason = WouldFail, Message = why }] });
    }

    private bool Put(in ObjectKey key, Pod pod, PodStatus status)
    {
        branch.Apply(new MutateCommand(new PutOperation(key.ToStoreKey(), HiveJson.Write(pod with { Status = status }))));
        return true;
    }

    private bool Remove(in ObjectKey key, Pod pod)
    {
        if (pod.Metadata.Finalizers.Count > 0) return false;
        branch.Apply(new MutateCommand(new DeleteOperation(key.ToStoreKey())));
        return true;
    }

    /// <summary>
    /// Uses addresses that are reserved for tests (RFC 2544), so that they cannot be confused with
    /// real ones.
    /// </summary>
    private string NewAddress()
    {
        _addresses++;
        return string.Create(CultureInfo.InvariantCulture, $"198.{18 + (_addresses >> 16 & 1)}.{_addresses >> 8 & 255}.{_addresses & 255}");
    }
}
