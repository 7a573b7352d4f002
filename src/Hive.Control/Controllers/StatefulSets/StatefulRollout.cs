using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// One reconcile of a StatefulSet. Creates missing pods from the lowest ordinal up, deletes surplus
/// pods from the highest down, then replaces outdated pods from the highest down. An ordered set
/// does one of these at a time and waits for each pod to be available.
/// </summary>
internal sealed class StatefulRollout
{
    private readonly IView _view;
    private readonly PlanBuilder _plan;
    private readonly StatefulSet _set;
    private readonly OwnedPods _pods;
    private readonly TemplateRevisions _revisions;
    private readonly bool _isOrdered;
    private readonly int _start;
    private readonly int _replicas;
    private readonly int _partition;
    private readonly SortedDictionary<int, Stored<Pod>> _byOrdinal = [];

    /// <summary>The pods whose claims this plan has dealt with. A plan writes an object only once.</summary>
    private readonly HashSet<string> _claimsDone = new(StringComparer.Ordinal);

    public StatefulRollout(IView view, PlanBuilder plan, StatefulSet set, OwnedPods pods, TemplateRevisions revisions)
    {
        (_view, _plan, _set, _pods, _revisions) = (view, plan, set, pods, revisions);
        _isOrdered = set.Spec.PodManagementPolicy != PodManagementPolicyType.Parallel;
        _start = set.Spec.Ordinals?.Start ?? 0;
        _replicas = set.Spec.Replicas ?? 1;
        _partition = IsRolling ? set.Spec.UpdateStrategy.RollingUpdate?.Partition ?? 0 : 0;
        string current = set.Status.CurrentRevision;
        CurrentRevision = current.Length > 0 && revisions.Find(current) is not null ? current : revisions.Latest;
        foreach (var pod in pods.Living.Concat(pods.Stopping).Concat(pods.Finished))
        {
            int ordinal = StatefulIdentity.OrdinalOf(set, pod.Key.Name);
            if (ordinal >= 0) _byOrdinal[ordinal] = pod;
        }
    }

    /// <summary>The revision for pods below the partition.</summary>
    public string CurrentRevision { get; }

    /// <summary>True if the plan had no room for all claims and labels.</summary>
    public bool IsCutShort { get; private set; }

    private bool IsRolling => _set.Spec.UpdateStrategy.Type == StatefulSetUpdateStrategyType.RollingUpdate;

    public void Run()
    {
        if (Fill() && Shrink() && IsRolling) Update();
        if (_set.Spec.VolumeClaimTemplates.Count > 0) FollowRetentionPolicy();
        RestoreNameLabels();
    }

    /// <summary>True if the pod was created from this revision.</summary>
    public static bool IsOf(Stored<Pod> pod, string revision) => pod.Metadata.Labels.Get(TemplateRevisions.HashLabel) == revision;

    /// <summary>False if the set must wait.</summary>
    private bool Fill()
    {
        for (int index = 0; index < _replicas; index++)
        {
            if (_byOrdinal.TryGetValue(_start + index, out var pod) && IsHealthy(pod)) continue;
            if (pod is null)
            {
                if (!Create(index)) return false;
            }
            else if (PodStatuses.HasEnded(pod.Value)
                || (_isOrdered && !pod.IsTerminating && IsOutdated(pod, index) && !IsOf(pod, CurrentRevision)))
            {
                // A pod of an abandoned update must not block the next one.
                if (!pod.IsTerminating && !_pods.Delete(pod)) return false;
            }
            else if (pod is { IsTerminating: false, Value.Status.Phase: PodPhase.Pending } && !_plan.IsFull)
            {
                // A user has deleted a claim, for example because its volume was on a removed node.
                EnsureClaims(pod.Key.Name);
            }
            if (_isOrdered) return false;
        }
        return true;
    }

    private bool Shrink()
    {
        var surplus = _byOrdinal.Where(entry => IsSurplus(entry.Key))
            .Select(entry => entry.Value).Reverse().ToArray();
        var lowestUnready = surplus.LastOrDefault(pod => pod.IsTerminating || !PodStatuses.IsReady(pod.Value));
        foreach (var pod in surplus)
        {
            if (!pod.IsTerminating)
            {
                // An ordered set is often a cluster with members. If it has lost two, scaling down must not remove a third.
                if (_isOrdered && pod != lowestUnready && !PodStatuses.IsReady(pod.Value)) return false;
                if (!_pods.Delete(pod, alongWith: () => SetClaimOwners(pod.Key.Name, pod.Value))) return false;
            }
            if (_isOrdered) return false;
        }
        return true;
    }

    private void Update()
    {
        int[] unavailableIndexes =
            [.. Enumerable.Range(0, _replicas).Where(index => !_byOrdinal.TryGetValue(_start + index, out var pod) || !IsHealthy(pod))];
        int unavailable = unavailableIndexes.Length;
        int highestUnavailable = unavailableIndexes.LastOrDefault(-1);
        int most = _set.Spec.UpdateStrategy.RollingUpdate?.MaxUnavailable is { } amount && amount.TryScale(_replicas, true, out int scaled)
            ? Math.Max(1, scaled)
            : 1;
        for (int index = _replicas - 1; index >= _partition; index--)
        {
            if (!_byOrdinal.TryGetValue(_start + index, out var pod) || pod.IsTerminating || !IsOutdated(pod, index)) continue;
            // Fill has deleted it in this plan.
            if (PodStatuses.HasEnded(pod.Value)) continue;
            if (IsHealthy(pod))
            {
                // If only lower pods use up the budget, they go first. Otherwise the update would wait for them for ever.
                if (unavailable >= most && index > highestUnavailable) continue;
                if (unavailable >= most) return;
                unavailable++;
                highestUnavailable = Math.Max(highestUnavailable, index);
            }
            if (!_pods.Delete(pod)) return;
        }
    }

    private bool Create(int index)
    {
        if (!_pods.MayCreate(_set.Spec.Template)) return false;
        bool isOld = index < _partition && CurrentRevision != _revisions.Latest;
        var template = isOld ? _revisions.Find(CurrentRevision)! : _set.Spec.Template;
        int ordinal = _start + index;
        string name = StatefulIdentity.PodName(_set, ordinal);
        // A pod of another owner has this name and must not be removed.
        if (_view.Find(new ObjectKey(Resources.Pods, _set.Namespace, name)) is not null) return false;
        if (!EnsureClaims(name)) return false;
        return _pods.Create(StatefulIdentity.TemplateFor(_set, template, ordinal, isOld ? CurrentRevision : _revisions.Latest), name);
    }

    private bool EnsureClaims(string pod)
    {
        int planned = _plan.Count;
        var refusal = _plan.Try(() => StatefulClaims.Ensure(_view, _plan, _set, pod));
        if (_plan.Count > planned) _claimsDone.Add(pod);
        if (refusal is null) return true;
        _plan.Report(refusal, _pods.Owner, OwnedPods.FailedCreate,
            $"create Claim {refusal.Key.Name} for Pod {pod} in StatefulSet {_set.Name} failed error: {refusal.Message}");
        return false;
    }

    private void FollowRetentionPolicy()
    {
        foreach (var (ordinal, pod) in _byOrdinal)
        {
            TryWrite(() => SetClaimOwners(pod.Key.Name, IsSurplus(ordinal) && pod.IsTerminating ? pod.Value : null));
        }
        foreach (string pod in StatefulClaims.PodsOfOwned(_view, _set)) TryWrite(() => SetClaimOwners(pod, leaving: null));
    }

    private void SetClaimOwners(string pod, Pod? leaving)
    {
        if (_claimsDone.Add(pod)) StatefulClaims.SetOwners(_view, _plan, _set, pod, leaving);
    }

    /// <summary>Services for single members select by this label. An orphan gets it after its adoption.</summary>
    private void RestoreNameLabels()
    {
        foreach (var pod in _pods.Living.Where(pod => pod.Metadata.Labels.Get(StatefulIdentity.PodNameLabel) != pod.Key.Name))
        {
            if (OwnerFacts.ControllerOf(pod.Value) is null) continue;
            var labels = pod.Metadata.Labels.With(StatefulIdentity.PodNameLabel, pod.Key.Name);
            TryWrite(() =>
            {
                _plan.Replace(pod, pod.Value with { Metadata = pod.Metadata with { Labels = labels } });
                string message = $"update Pod {pod.Key.Name} in StatefulSet {_set.Name} successful";
                _plan.Tell(_pods.Owner, EventWriting.Normal, "SuccessfulUpdate", message);
            });
        }
    }

    private void TryWrite(Action write)
    {
        if (_plan.HasRoomOrLooksAgain()) _plan.Try(write);
        else IsCutShort = true;
    }

    private bool IsSurplus(int ordinal) => ordinal < _start || ordinal >= _start + _replicas;

    private bool IsOutdated(Stored<Pod> pod, int index) => IsRolling && index >= _partition && !IsOf(pod, _revisions.Latest);

    private bool IsHealthy(Stored<Pod> pod) =>
        PodStatuses.IsActive(pod.Value) && PodRules.IsAvailable(pod, _set.Spec.MinReadySeconds, _plan);
}
