using System.Text.Json.Nodes;
using Hive.Timeline;

namespace Hive.Transfer.Copying;

/// <summary>
/// Finds what the garbage collector and the StatefulSets would delete after the steps of a plan. An object that the plan keeps is freed
/// from its owner first. Where that is impossible, the step is refused. Pure.
/// </summary>
internal sealed class Consequences
{
    private readonly PresentCluster _cluster;
    private readonly CopyChoices _choices;
    private readonly ILookup<string, SavedObject> _dependents, _claims;
    private readonly HashSet<(string, string, string)> _keys;

    /// <summary>The UIDs of the present objects that must stay.</summary>
    private readonly HashSet<string> _kept;

    private Consequences(IReadOnlyList<CopyStep> steps, PresentCluster cluster, CopyChoices choices)
    {
        (_cluster, _choices) = (cluster, choices);
        SavedObject[] present = [.. cluster.Objects.DistinctBy(item => item.Key)];
        _keys = [.. present.Select(item => item.Key)];
        _dependents = present.SelectMany(item => item.Owners.Select(owner => (Uid: $"{owner["uid"]}", Item: item)))
            .ToLookup(link => link.Uid, link => link.Item);
        HashSet<string> deleted = [.. steps.Where(step => step.Action == CopyAction.Delete).Select(step => step.Present!.Uid)];
        var derived = new DerivedObjects(present);
        SavedObject[] claims = [.. present.Where(item => item.IsClaim && !derived.Contains(item) && !deleted.Contains(item.Uid))];
        _claims = claims.ToLookup(claim => claim.Namespace);
        _kept = [.. steps.Where(step => step is { Action: not (CopyAction.Delete or CopyAction.Derive), Present: not null })
            .Select(step => step.Present!).Concat(claims).Select(item => item.Uid)];
    }

    public static IEnumerable<CopyStep> Of(IReadOnlyList<CopyStep> steps, PresentCluster cluster, CopyChoices choices) =>
        steps.Select(new Consequences(steps, cluster, choices).Add);

    private CopyStep Add(CopyStep step)
    {
        if (!step.Changes || step.Action == CopyAction.Finish) return step;
        if (WhyUnsafe(step) is { } danger) return step.Stopped(CopyAction.Refuse, danger);
        if (step.Action == CopyAction.Delete) return WithDependents(step);
        if (step.Action == CopyAction.Create || JsonNode.DeepEquals(step.Next!["spec"], step.Present!.Spec)) return step;
        return step.Object.IsWorkload ? WithClaimsOfPods(step) : step;
    }

    private string? WhyUnsafe(CopyStep step)
    {
        const string Blind = "it may delete claims, which you may not list";
        if (step.Action == CopyAction.Delete) return !_cluster.KnowsClaims && step.Object.MayManageClaims ? Blind : null;
        if (DeletesReleasedVolume(step)) return "its reclaim policy would delete the data of this released volume";
        JsonObject set = step.Saved!.Json;
        if (!StatefulClaims.DeletesWhenScaled(set)) return null;
        if (!_cluster.KnowsClaims) return step.Present is { } now && StatefulClaims.Shrinks(now.Json, set) ? Blind : null;
        bool HasPod(string name) => _keys.Contains(("Pod", step.Object.Namespace, name));
        string[] dropped = [.. _claims[step.Object.Namespace].Select(claim => claim.Name)
            .Where(claim => StatefulClaims.Drops(step.Present?.Json, set, claim, HasPod))];
        if (dropped.Length == 0) return null;
        return StatefulClaims.Refusal(dropped) + (_choices.IsUndo ? ", or roll the namespace back with --prune-claims" : "");
    }

    private static bool DeletesReleasedVolume(CopyStep step)
    {
        static bool Retains(SavedObject volume) => $"{volume.Spec["persistentVolumeReclaimPolicy"]}" == "Retain";
        if (step.Present is not { Type: "PersistentVolume" } present) return false;
        return $"{present.Json["status"]?["phase"]}" == "Released" && Retains(present) && !Retains(step.Saved!);
    }

    private CopyStep WithDependents(CopyStep step)
    {
        bool Goes(SavedObject item) => !_kept.Contains(item.Uid) && !item.Owners.Any(owner => _kept.Contains($"{owner["uid"]}"));
        SavedObject[] going = [step.Present!, .. Below(step.Present!, Goes)];
        return step with { Frees = [.. KeptOf(going)], Ends = going };
    }

    /// <summary>A changed workload replaces its pods and Jobs, and these may own claims.</summary>
    private CopyStep WithClaimsOfPods(CopyStep step)
    {
        List<SavedObject> replaced = Below(step.Present!, item => item.IsWorkload);
        // A Job that gets another time to live may go at once.
        JsonNode? life = step.Object.Spec["ttlSecondsAfterFinished"];
        if (life is not null && !JsonNode.DeepEquals(life, step.Present!.Spec["ttlSecondsAfterFinished"])) replaced.Add(step.Present);
        return step with { Frees = [.. KeptOf(replaced).Where(freed => freed.Dependent.IsClaim)], Ends = replaced };
    }

    private IEnumerable<FreedObject> KeptOf(IEnumerable<SavedObject> owners) => owners.SelectMany(
        owner => DependentsOf(owner).Where(item => _kept.Contains(item.Uid)).Select(item => new FreedObject(item, owner)));

    private IEnumerable<SavedObject> DependentsOf(SavedObject owner) => _dependents[owner.Uid].Where(owner.CanOwn);

    /// <summary>The dependents that pass the filter, and theirs.</summary>
    private List<SavedObject> Below(SavedObject root, Func<SavedObject, bool> filter)
    {
        List<SavedObject> found = [root];
        HashSet<string> seen = [root.Uid];
        for (int at = 0; at < found.Count; at++)
        {
            found.AddRange(DependentsOf(found[at]).Where(item => filter(item) && seen.Add(item.Uid)));
        }
        return found[1..];
    }
}
