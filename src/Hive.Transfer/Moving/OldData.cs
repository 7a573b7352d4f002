using Hive.Operations;
using Hive.Transfer.Copying;
using static Hive.Transfer.Moving.VolumeRules;

namespace Hive.Transfer.Moving;

/// <summary>Finds the data that an import leaves in the old cluster, and the data that its advice could destroy there. Pure.</summary>
internal static class OldData
{
    private const string Claim = "PersistentVolumeClaim", Volume = "PersistentVolume";

    /// <summary>False if the volume's <c>claimRef</c> names another claim. Any user can write a claim's <c>volumeName</c>.</summary>
    public static bool IsFor(SavedObject volume, SavedObject claim) => volume.Spec["claimRef"] is not { } held
        || ($"{held["namespace"]}" == claim.Namespace && $"{held["name"]}" == claim.Name
            && ($"{held["uid"]}".Length == 0 || $"{held["uid"]}" == claim.Uid));

    /// <summary>A claim whose deletion waits for a running pod still has that pod's data. So it is copied like any other.</summary>
    public static SavedObject[] WithHeldClaims(ImportPlan plan, IReadOnlyList<SavedObject> all)
    {
        HashSet<(string, string)> used =
        [
            .. from pod in all
               where pod is { Type: "Pod", IsLeaving: false } && !Timeline.ObjectContent.IsDone(pod.Json)
               from volume in pod.Spec.Items("volumes")
               select (pod.Namespace, $"{volume["persistentVolumeClaim"]?["claimName"]}"),
        ];
        SavedObject Keep(SavedObject claim)
        {
            SavedObject lasting = CopyForms.BeforeDeletion(claim);
            plan.Doomed.Add(lasting);
            plan.Note(RemarkKind.Check, claim, "The old cluster deletes this claim as soon as its pods stop. In Hive it stays.");
            return lasting;
        }
        bool IsHeld(SavedObject item) => item is { IsClaim: true, IsLeaving: true } && used.Contains((item.Namespace, item.Name));
        // A deleted volume stays for as long as its claim does.
        static SavedObject KeepIfBound(SavedObject item) =>
            item.Type == Volume && $"{item.Json["status"]?["phase"]}" == "Bound" ? CopyForms.BeforeDeletion(item) : item;
        return [.. all.Select(item => IsHeld(item) ? Keep(item) : KeepIfBound(item))];
    }

    /// <summary>Notes the claims and volumes for which no data will come.</summary>
    /// <param name="bound">The volume of each claim that is copied and has one.</param>
    public static void NoteLeftOut(ImportPlan plan, IReadOnlyDictionary<SavedObject, SavedObject> bound)
    {
        void Note(SavedObject item, string reason) =>
            plan.LeftOut.Add(new(item.Namespace, item.Name, ClaimOutcome.LeftOut, Reason: reason));
        foreach (SavedObject claim in plan.Objects.Where(item => item.Type == Claim && !bound.ContainsKey(item)))
        {
            Note(claim, $"{claim.Spec["volumeName"]}" is { Length: > 0 } name
                ? $"its volume {name} is missing or belongs to another claim, so its pods wait"
                : "it has no volume yet");
        }
        foreach ((Component component, SavedObject item) in plan.Replaced.Where(one => one.Object.Type is Claim or Volume))
        {
            Note(item, $"it belongs to {component.Name}, which Hive replaces");
        }
        foreach (SavedObject volume in plan.Objects.Where(item => item.Type == Volume).Except(bound.Values))
        {
            string former = volume.Spec["claimRef"] is { } held ? $" (it was for {held["namespace"]}/{held["name"]})" : "";
            string advice = PlaceOf(volume) is { } place ? $"Save {place} before you give up that machine" : "The data stays in it";
            Note(volume, $"no copied claim has it{former}. {advice}");
        }
    }

    /// <summary>Notes the claims that the old cluster may delete when the user stops their pods.</summary>
    public static void NoteEndangered(ImportPlan plan, IEnumerable<KeyValuePair<SavedObject, SavedObject>> awaited, ImportChoices choices)
    {
        const string KeepClaims = """{"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain","whenDeleted":"Retain"}}}""";
        const string KeepVolume = """{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}""";
        var patch = ShellCommand.Of($"kubectl {choices.OldClusterOptions} patch");
        SavedObject[] sets = [.. plan.Objects.Where(DeletesClaims)];
        foreach ((SavedObject claim, SavedObject volume) in awaited)
        {
            if (sets.FirstOrDefault(set => set.Namespace == claim.Namespace && IsMadeBy(set, claim.Name)) is { } owner)
            {
                plan.Safeguards.Add(($"{owner} deletes its claims when it is scaled down or deleted",
                    ShellCommand.Of($"{patch} statefulset {owner.Name} -n {owner.Namespace} -p {KeepClaims}").ToString()));
            }
            else if (!claim.Owners.Any() && !plan.Doomed.Contains(claim)) continue;
            if ($"{volume.Spec["persistentVolumeReclaimPolicy"]}" is "Retain" or "") continue;
            plan.Safeguards.Add(($"{claim} can be deleted with its workload, and its volume with it",
                ShellCommand.Of($"{patch} pv {volume.Name} -p {KeepVolume}").ToString()));
        }
    }

    /// <summary>True if a template of the workload gives a claim this name.</summary>
    public static bool IsMadeBy(SavedObject workload, string claim) => workload.Spec.Items("volumeClaimTemplates")
        .Any(template => claim[..Math.Max(0, claim.LastIndexOf('-'))] == $"{template["metadata"]?["name"]}-{workload.Name}");

    private static bool DeletesClaims(SavedObject item) =>
        item.Type == "StatefulSet.apps" && item.Spec["persistentVolumeClaimRetentionPolicy"] is { } policy
        && ($"{policy["whenScaled"]}" == "Delete" || $"{policy["whenDeleted"]}" == "Delete");

    /// <summary>Null if the data is not in a folder of a node.</summary>
    private static string? PlaceOf(SavedObject volume)
    {
        string path = $"{(volume.Spec["hostPath"] ?? volume.Spec["local"])?["path"]}";
        if (path.Length == 0 && IsFolder(volume)) path = $"claims/{volume.Spec["csi"]?["volumeHandle"]}";
        return path.Length == 0 ? null : $"{path} on {(NodeOf(volume) is { Length: > 0 } node ? node : "its node")}";
    }
}
