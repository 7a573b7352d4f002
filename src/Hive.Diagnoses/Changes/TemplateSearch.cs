using System.Text.Json.Nodes;

namespace Hive.Diagnoses;

/// <summary>
/// Finds the change behind failing pods when the objects alone do not prove one. A change is
/// cleared if a pod has worked with it, or if it came after the failure began.
/// </summary>
internal sealed class TemplateSearch
{
    private const string TemplatePath = ".spec.template";

    private static readonly TimeSpan Skew = DiagnosisLimits.Skew;

    private readonly Inquiry _inquiry;
    private readonly NamespaceView _space;
    private readonly Pod _first;
    private readonly DateTimeOffset _born, _onset;
    private readonly Pod[] _working;

    /// <summary>The latest start of a pod that has worked.</summary>
    private readonly Time? _proven;

    /// <summary>A suspected ConfigMap or Secret that has changed again since the failure began, perhaps by the undo.</summary>
    private ObjectName? _repaired;

    /// <param name="onset">When a pod began to fail.</param>
    public TemplateSearch(Inquiry inquiry, Func<Pod, Time?> onset)
    {
        Trouble trouble = inquiry.Trouble;
        _inquiry = inquiry;
        _first = trouble.Pods.MinBy(onset)!;
        _space = inquiry.Cluster.In(_first.Namespace);
        _born = _first.Metadata.CreationTimestamp?.ToDateTimeOffset() ?? inquiry.Cluster.Now;
        _onset = onset(_first)?.ToDateTimeOffset() is { } began && began > _born ? began : _born;
        var failing = new HashSet<string>(trouble.Pods.Select(pod => pod.Name), StringComparer.Ordinal);
        _working = trouble.Workload is { } workload
            ? [.. _space.ReadyPodsOf(workload).Where(pod => !failing.Contains(pod.Name))]
            : [];
        _proven = _working.Concat(trouble.Pods.Where(PodStates.WasReady))
            .Max(pod => pod.Status.ContainerStatuses.Min(status => status.State.Running?.StartedAt));
    }

    /// <summary>The template of older pods that still work. Only Deployments keep it.</summary>
    private PodTemplateSpec? Working => _working.Where(pod => Workload.VersionOf(pod) != Workload.VersionOf(_first))
        .Select(_space.ParentOf).OfType<ReplicaSet>().MaxBy(set => set.Metadata.CreationTimestamp)?.Spec.Template;

    /// <summary>The change of the workload's template, in fields that pass a test.</summary>
    /// <param name="isSlow">The failure may come long after the pod's start.</param>
    public Suspect? OfTemplate(Func<FieldChange, bool> matters, bool isSlow = false)
    {
        bool hasWorked = PodStates.WasReady(_first) || _working.Any(pod => Workload.VersionOf(pod) == Workload.VersionOf(_first));
        if (hasWorked || (!isSlow && _onset - _born > DiagnosisLimits.StartGrace)) return null;
        Suspect[] changes = [.. _inquiry.Changes(_inquiry.Trouble.Subject, change => IsOfPods(change) && matters(change))];
        if (Working is not { } good || _space.ParentOf(_first) is not ReplicaSet failing)
        {
            // Only a pod without a workload changes after its creation.
            if (_inquiry.Trouble.Workload is null) return changes.FirstOrDefault(one => IsShortlyBefore(one, _onset));
            return changes.FirstOrDefault(one => IsShortlyBefore(one, _born));
        }
        // The undo must lead to the template that works, also if somebody has tried another wrong value meanwhile.
        return FieldChanges.Between(HiveJson.ToNode(good.Spec), HiveJson.ToNode(failing.Spec.Template.Spec), _space.Budget)
            .Select(change => change with { Path = $"{TemplatePath}.spec{change.Path}" }).Where(matters)
            .Select(differs => changes.FirstOrDefault(one => _space.Budget.Each(one.Fields).Any(field => Fields.Touches(field, differs.Path)
                && (field.Path != differs.Path || JsonNode.DeepEquals(field.Before, differs.Before)))))
            .OfType<Suspect>().MinBy(one => one.Entry.Revision);
    }

    /// <summary>The change that has asked for the failing pods as additional ones.</summary>
    public Suspect? OfReplicas() =>
        _inquiry.Changed(_inquiry.Trouble.Subject, change => change.Path == ".spec.replicas") is { } scaled
        && Fields.Raises(scaled.Fields[0]) && scaled.Entry.Time <= _born + Skew && _born - scaled.Entry.Time < DiagnosisLimits.Grace
            ? scaled
            : null;

    /// <summary>A push that has replaced the container's image under the same name.</summary>
    public Suspect? OfPush(Container container)
    {
        if (PushedImages.RecordName(container.Image) is not { } record) return null;
        Suspect? push = OfInput(ClusterView.NameOf<PushedImage>("", record), change => Fields.Touches(change, ".spec.digests"));
        return push is null ? null : push with { Deed = $"pushed {container.Image}" };
    }

    /// <summary>Changes of the image, ConfigMaps and Secrets that a container reads, and deletions of Services that it names.</summary>
    public IEnumerable<Suspect?> OfInputs(Container container)
    {
        yield return OfPush(container);
        foreach (var used in References.Of(_first.Spec, container).GroupBy(one => ClusterView.NameOf(one.Kind, _space.Name, one.Name)))
        {
            yield return OfInput(used.Key, change => _space.Budget.Each(used).Any(one => one.Reads(change)));
        }
        HashSet<string> hosts = [.. Surroundings.HostsOf(_space, _first.Spec)];
        foreach (Suspect gone in _inquiry.Deleted<Service>(_space.Name))
        {
            if (hosts.Contains(gone.Entry.Subject!.Name) && IsShortlyBefore(gone, _onset)) yield return gone;
        }
    }

    /// <summary>Blames the one suspect. Without any, it blames the creation of a workload that has never worked.</summary>
    public Blame Among(params IEnumerable<Suspect?> suspects)
    {
        if (IsOutdated()) return Blame.Open(["the template has changed since; delete these pods if they are not replaced"]);
        Suspect[] found = [.. suspects.OfType<Suspect>()];
        if (_repaired is not null)
        {
            return Blame.Open([$"{_repaired} has changed before and since the failure began; "
                + "a pod reads it again at its next restart, or at once if you delete the pod", .. _inquiry.DescribeUntouched(found)]);
        }
        if (found.Length > 0) return _inquiry.Only(found);
        if (OfTemplate(_ => true) is { } other && _inquiry.Trouble.Finding.IsEffect) return _inquiry.Newest(other);
        return _working.Length == 0 && !PodStates.WasReady(_first) && _inquiry.Created(_inquiry.Trouble.Subject) is { } made
            && _onset - made.Entry.Time < DiagnosisLimits.Grace
            ? _inquiry.Newest(made)
            : Blame.Nobody;
    }

    /// <summary>Names a policy that stops the container's calls. Its change is blamed if it was the last one before the failure.</summary>
    public Blame WithPolicies(Container container, Blame own)
    {
        if (NamedCalls.Blocked(_space, _first, container) is not { } blocked) return own;
        Blame ofPolicy = blocked.Blame(_inquiry);
        bool isLast = ofPolicy.Since is { } since && IsShortlyBefore(since.Time, _onset) && !(own.Since?.Revision > since.Revision);
        if (!isLast) return own.With([blocked.Cause, .. blocked.Evidence]);
        return ofPolicy.With([_inquiry.Trouble.Finding.Cause, .. blocked.Evidence]) with { Explanation = blocked };
    }

    /// <summary>Finds the change of an object that a container reads when it starts.</summary>
    private Suspect? OfInput(ObjectName input, Func<FieldChange, bool> matters)
    {
        Suspect[] changes = [.. _inquiry.Changes(input, matters)];
        Suspect? suspect = changes.FirstOrDefault(ReachedOnlyFailingPods);
        if (suspect is null || ReferenceEquals(suspect, changes[0])) return suspect;
        _repaired = input;
        return null;
    }

    private bool ReachedOnlyFailingPods(Suspect input)
    {
        if (_inquiry.HasUnknownTime(input.Entry)) return IsBetweenLastRollouts(input);
        if (_proven is not { } started) return IsShortlyBefore(input, _onset);

        // A change is harmless if a working pod has started after it. Otherwise it is a suspect at any age.
        return Time.From(input.Entry.Time) >= started && input.Entry.Time <= _onset + Skew;
    }

    /// <summary>True if older pods still work, and the change came between the last two rollouts. The creation counts as one.</summary>
    private bool IsBetweenLastRollouts(Suspect input)
    {
        if (Working is null) return false;

        ObjectName workload = _inquiry.Trouble.Subject;
        Suspect[] rollouts = [.. _inquiry.Changes(workload, change => Fields.Touches(change, TemplatePath)).Take(2)];
        if (rollouts.Length == 0) return false;

        Suspect? earlier = rollouts.ElementAtOrDefault(1) ?? _inquiry.Created(workload);
        bool followsEarlier = earlier is null || input.Entry.Revision > earlier.Entry.Revision;
        return followsEarlier && input.Entry.Revision < rollouts[0].Entry.Revision;
    }

    /// <summary>True if all failing pods are older than the template. An undo would then take back what may be the repair.</summary>
    private bool IsOutdated() =>
        _inquiry.Trouble is { Workload: not null } trouble && _inquiry.Changed(trouble.Subject, IsOfPods) is { } last
        && !_inquiry.HasUnknownTime(last.Entry)
        && Time.From(last.Entry.Time - Skew) > trouble.Pods.Max(pod => pod.Metadata.CreationTimestamp);

    private bool IsOfPods(FieldChange change) =>
        Fields.Touches(change, _inquiry.Trouble.Workload is null ? ".spec" : $"{TemplatePath}.spec")
        || Fields.Touches(change, $".spec.jobTemplate{TemplatePath}.spec");

    private static bool IsShortlyBefore(Suspect suspect, DateTimeOffset time) => IsShortlyBefore(suspect.Entry.Time, time);

    private static bool IsShortlyBefore(DateTimeOffset change, DateTimeOffset time) =>
        change <= time + Skew && time - change <= DiagnosisLimits.Suspicion;
}
