using Hive.Timeline;

namespace Hive.Transfer.Copying;

/// <summary>Makes the plan of every undelete, rollback, restore and import. Pure.</summary>
internal sealed class CopyPlanner
{
    private readonly CopyChoices _choices;
    private readonly Dictionary<(string, string, string), SavedObject> _present;
    private readonly DerivedObjects _derivedThen, _derivedNow;

    /// <summary>The saved Helm releases. Their later records must go, or Helm would show newer values.</summary>
    private readonly HashSet<(string Namespace, string? Release)> _releases;

    /// <summary>The UIDs of finished Jobs with a time to live. Such a Job may be deleted as soon as it is back.</summary>
    private readonly HashSet<string> _expiring;

    private CopyPlanner(IReadOnlyList<SavedObject> saved, PresentCluster cluster, CopyChoices choices)
    {
        _choices = choices;
        _present = cluster.Objects.DistinctBy(item => item.Key).ToDictionary(item => item.Key);
        _derivedThen = new DerivedObjects([.. saved, .. cluster.Objects.Where(item => item.Type is "Service" or "ServiceAccount")]);
        _derivedNow = new DerivedObjects(cluster.Objects);
        _expiring = [.. saved.Where(item => CopyForms.IsFinishedJob(item) && item.Spec["ttlSecondsAfterFinished"] is not null)
            .Select(item => item.Uid)];
        _releases = [.. saved.Select(ReleaseOf).Where(record => record.Release is not null)];
    }

    /// <param name="saved">Objects as an API server returned them, in any order.</param>
    public static CopyPlan Plan(IReadOnlyList<SavedObject> saved, PresentCluster cluster, CopyChoices choices)
    {
        var planner = new CopyPlanner(saved, cluster, choices);
        IEnumerable<SavedObject> later = cluster.Objects
            .Where(item => choices.WholeNamespaces.Contains(item.Namespace) || choices.Surplus.Contains(item.Key))
            .ExceptBy(saved.Select(item => item.Key), item => item.Key);
        CopyStep[] steps = [.. saved.DistinctBy(item => item.Key).Select(planner.OfSaved).Concat(later.Select(planner.OfLater))];
        steps = [.. GuardedWorkloads.Mark(steps).OrderBy(CopyOrder.StageOf).ThenBy(step => $"{step.Object}", StringComparer.Ordinal)];
        return new CopyPlan([], cluster, choices).With(Consequences.Of(steps, cluster, choices));
    }

    /// <summary>The step for a saved object whose name exists in the cluster.</summary>
    public static CopyStep Meet(SavedObject saved, SavedObject present, CopyChoices choices)
    {
        var keep = new CopyStep(CopyAction.Keep, saved, present);
        if (present.IsLeaving) return keep.Stopped(CopyAction.Refuse, "it is still being deleted; try again later");
        if (choices.IsUndo && saved.VolumeName.Length > 0 && saved.VolumeName != present.VolumeName)
        {
            // The name in a claim that was not bound is only its user's wish, perhaps for the volume of another namespace.
            if ($"{saved.Json["status"]?["phase"]}" == "Pending") return keep.Stopped(CopyAction.Leave, "is a newer claim, and stays");
            string restore = ShellCommand.Cite($"hive volume restore {saved.VolumeName} -n {saved.Key.Namespace} --as NAME");
            return keep.Stopped(CopyAction.Leave, $"is a newer claim with other data, and stays; {restore} brings the former data back");
        }
        if (CopyForms.IsUnfinished(saved, present)) return keep with { Action = CopyAction.Finish };
        if (CopyForms.Replacement(saved, present, choices.IsUndo) is not { } next) return keep;
        if (CopyForms.HaveSameContent(next, present.Json)) return keep;
        // A controller knows best what its objects must hold now.
        bool yields = choices.IsUndo && !saved.IsClaim && !choices.Named.Contains(saved.Key);
        if (yields && (present.Controller ?? saved.Controller) is { } owner)
        {
            return saved.IsRevision ? keep : keep.Stopped(CopyAction.Leave, $"differs, and is left to its controller {owner["name"]}");
        }
        bool replaces = choices.Overwrites || CopyForms.IsPlaceholder(present);
        return keep with { Action = replaces ? CopyAction.Replace : CopyAction.KeepOther, Next = next };
    }

    /// <summary>The step for a claim whose former volume cannot be had.</summary>
    public static CopyStep WithNewVolume(CopyStep step, string lack)
    {
        SavedObject unbound = step.Saved!.Clone();
        unbound.Spec.Remove("volumeName");
        return step with { Saved = unbound, TakesFormerVolume = false, LostVolume = lack };
    }

    public static CopyStep LeaveFinished(SavedObject saved) => new(CopyAction.Leave, saved, null,
        $"was complete; {ShellCommand.Cite($"hive undelete -n {saved.Namespace} {saved.Title}")} creates it again, and then it runs again");

    private static (string Namespace, string? Release) ReleaseOf(SavedObject item) => (item.Namespace, HelmRelease.Recorded(item.Json));

    private CopyStep OfSaved(SavedObject saved)
    {
        SavedObject? present = _present.GetValueOrDefault(saved.Key);
        bool isNamed = _choices.Named.Contains(saved.Key);
        if (!isNamed && _derivedThen.Contains(saved)) return OfDerived(saved, present);
        if (present is not null) return Meet(saved, present, _choices);
        if (!isNamed && LeftToController(saved) is { } left) return left;
        if (isNamed && CopyForms.IsFinishedJob(saved))
        {
            saved = saved.Clone();
            saved.Json.Remove("status");
        }
        CopyStep creation = Creation(saved) with { TakesFormerVolume = _choices.IsUndo && saved.VolumeName.Length > 0 };
        if (!_choices.IsUndo || Finalizers.DescribeWork(CopyForms.Portable(saved).Json) is null) return creation;
        return creation with { Note = $"{creation.Note}; {Finalizers.DescribeWork(saved.Json)}".TrimStart(';', ' ') };
    }

    private CopyStep Creation(SavedObject saved)
    {
        if (saved.Owners.FirstOrDefault(owner => _expiring.Contains($"{owner["uid"]}")) is { } job)
        {
            SavedObject freed = saved.Clone();
            freed.Metadata["ownerReferences"]!.AsArray().RemoveAll(owner => _expiring.Contains($"{owner?["uid"]}"));
            return new(CopyAction.Create, freed, null, $"comes without its owner, the Job {job["name"]}, whose expiry would delete it");
        }
        bool usesNode = saved.Type == "Pod" && saved.Spec.Items("volumes").Any(volume => volume["hostPath"] is not null);
        bool keepsNode = _choices.IsUndo && CopyForms.ChosenNode(saved) is not null;
        return new(CopyAction.Create, saved, null,
            usesNode && !keepsNode && saved.Spec["nodeName"] is { } node ? $"had its hostPath on {node}, and may get another node" : "");
    }

    /// <summary>Names those missing objects that a user has written.</summary>
    private CopyStep OfDerived(SavedObject saved, SavedObject? present) => (saved, present) switch
    {
        ({ IsJoinToken: true }, null) => new(CopyAction.Leave, saved, null, "is a token that lets machines join, and is left out"),
        ({ Type: "Pod", Controller: null }, null) when _choices.IsUndo => LeaveFinished(saved),
        _ => new(CopyAction.Derive, saved, present),
    };

    /// <summary>Returns the step for a missing object that its controller has removed, or will make again. Otherwise null.</summary>
    private CopyStep? LeftToController(SavedObject saved)
    {
        if (saved.HoldsData || saved.Controller is not { } owner) return null;
        if (!_present.TryGetValue((SavedObject.TypeOf(owner), saved.Namespace, $"{owner["name"]}"), out SavedObject? controller))
        {
            return null;
        }
        var derived = new CopyStep(CopyAction.Derive, saved, null);
        // The existing workload has a history of its own.
        if (saved.IsRevision) return _choices.Overwrites && !_choices.IsUndo ? null : derived;
        if (!_choices.IsUndo) return null;
        if (controller.IsWorkload && saved.IsWorkload) return derived;
        return controller.Uid == $"{owner["uid"]}"
            ? derived.Stopped(CopyAction.Leave, $"is left to its controller {controller.Title}") : null;
    }

    private CopyStep OfLater(SavedObject present)
    {
        var delete = new CopyStep(CopyAction.Delete, null, present);
        bool isOfController = present.Controller is not null && !present.IsClaim;
        bool isWritten = present.Type == "Pod" || present.IsJoinToken || !_derivedNow.Contains(present);
        if (isOfController || !isWritten || present.IsLeaving) return delete.Stopped(CopyAction.Derive);
        if (_releases.Contains(ReleaseOf(present)) || _choices.Surplus.Contains(present.Key)) return delete;
        if (_choices.Pruning.HasFlag(present.IsClaim ? Pruning.Claims : Pruning.Objects)) return delete;
        return delete.Stopped(CopyAction.Leave, present.IsClaim
            ? "was created later and may hold data; --prune-claims deletes it with its volume"
            : "was created later and is not changed; --prune deletes it");
    }
}
