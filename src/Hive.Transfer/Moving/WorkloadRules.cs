using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

/// <summary>Keeps work from being done in both clusters, renames nodes, and finds pods that cannot start. Pure.</summary>
internal static class WorkloadRules
{
    /// <summary>On a CronJob that was not suspended in the old cluster.</summary>
    public const string SuspendedMark = "hive.io/suspended-by-import";

    private const string Hostname = "kubernetes.io/hostname";

    private static readonly string[] Mountable =
    [
        "name", "emptyDir", "configMap", "secret", "downwardAPI", "projected", "hostPath", "persistentVolumeClaim", "ephemeral",
        "nfs", "csi", "image",
    ];

    /// <summary>Parts of the names of images that change things outside their cluster, or that restore objects from there.</summary>
    private static readonly string[] Outward =
    [
        "external-dns", "cluster-autoscaler", "karpenter", "cloud-controller-manager", "load-balancer-controller", "crossplane", "argocd",
        "fluxcd/", "cloudflared", "tailscale", "velero", "system-upgrade-controller", "kured", "rancher-agent",
    ];

    /// <summary>Stands for the nodes of a cluster that has none yet.</summary>
    private static readonly Node FutureNode = new() { Metadata = new ObjectMeta { Labels = StringMap.Of(("kubernetes.io/os", "linux")) } };

    public static void Apply(ImportPlan plan, TargetFacts target, ImportChoices choices)
    {
        HashSet<(string, string, string)> resumed =
            [.. target.Objects.Where(item => item.Annotation(SuspendedMark) is null).Select(item => item.Key)];
        // The old cluster finishes this run. In Hive it would block the next ones.
        plan.Objects.RemoveAll(item =>
            item.Type == "Job.batch" && !CopyForms.IsFinishedJob(item) && $"{item.Controller?["kind"]}" == "CronJob");
        foreach (SavedObject item in plan.Objects)
        {
            if (choices.Nodes.Count > 0) RenameNodes(item.Json["spec"] ?? (item.IsRevision ? item.Json["data"] : null), choices.Nodes);
            if (item.Type == "PersistentVolume") CheckPlace(plan, item, target);
            if (item.PodSpec is not { } pods || item.IsRevision || CopyForms.IsFinishedJob(item)) continue;
            if ($"{item.Spec["suspend"]}" != "true" && !resumed.Contains(item.Key)) Suspend(plan, item);
            CheckPods(plan, item, pods, target);
        }
    }

    private static void Suspend(ImportPlan plan, SavedObject item)
    {
        if (item.Type is not ("CronJob.batch" or "Job.batch")) return;
        item.Spec["suspend"] = true;
        if (item.Type == "CronJob.batch") item.Metadata.Part("annotations")[SuspendedMark] = "true";
        plan.Note(RemarkKind.Changed, item, item.Type == "CronJob.batch"
            ? "It is suspended, so that it does not run in both clusters. `hive import --resume-cronjobs` starts all of these."
            : "It has not ended in the old cluster, and is suspended. With spec.suspend set to false, it starts from its beginning.");
    }

    /// <summary>Renames wherever a pod's fields stand, so also in revisions and in the templates of custom resources.</summary>
    private static void RenameNodes(JsonNode? part, IReadOnlyDictionary<string, string> names)
    {
        string? Renamed(JsonNode? name) => name is JsonValue && names.TryGetValue($"{name}", out string? next) ? next : null;
        foreach (JsonNode? item in part as JsonArray ?? []) RenameNodes(item, names);
        if (part is not JsonObject fields) return;
        foreach (var (_, value) in fields) RenameNodes(value, names);
        if (Renamed(fields["nodeName"]) is { } node) fields["nodeName"] = node;
        if (fields["nodeSelector"] is JsonObject selector && Renamed(selector[Hostname]) is { } host) selector[Hostname] = host;
        if (fields["key"] is JsonValue key && $"{key}" is Hostname or "metadata.name" && fields["values"] is JsonArray values)
        {
            for (int at = 0; at < values.Count; at++)
            {
                if (Renamed(values[at]) is { } listed) values[at] = listed;
            }
        }
    }

    private static void CheckPods(ImportPlan plan, SavedObject item, JsonObject pods, TargetFacts target)
    {
        string[] types = [.. pods.Items("volumes").SelectMany(volume => volume.Select(field => field.Key)).Distinct()];
        foreach (string type in types.Except(Mountable))
        {
            plan.Note(RemarkKind.WillNotWork, item, $"Hive does not mount volumes of the type {type}. Use a CSI driver.");
        }
        if (types.Contains("hostPath")) plan.Note(RemarkKind.Check, item, "It mounts a path of its node, whose files are not copied.");
        if (types.Contains("nfs"))
        {
            plan.Note(RemarkKind.Check, item,
                "It mounts NFS without a claim, so it starts at once and shares the files with the old pods.");
        }
        string images = string.Join(' ', pods.Items("containers").Select(container => container["image"]?.ToString()));
        if (Outward.Any(name => images.Contains(name, StringComparison.Ordinal)))
        {
            plan.Note(RemarkKind.Check, item,
                "It acts on things outside its cluster, and will run in both. --skip-namespace leaves it for a later import.");
        }
        if (HiveJson.Read<PodSpec>(HiveJson.WriteNode(pods)).Value is not { } spec) return;
        NodeSelector? required = spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution;
        // A pod's own nodeName is from the scheduler, and is not copied.
        string named = item.Type == "Pod" ? "" : spec.NodeName;
        bool Fits(Node node) => (named.Length == 0 || named == node.Name)
            && NodeSelection.HasLabels(node, spec.NodeSelector) && NodeSelection.Matches(node, required);
        if (!target.Nodes.DefaultIfEmpty(FutureNode).Any(Fits)) NoteNoNode(plan, item);
    }

    private static void CheckPlace(ImportPlan plan, SavedObject volume, TargetFacts target)
    {
        if (volume.Spec["nodeAffinity"]?["required"] is not { } required) return;
        NodeSelector? selector = HiveJson.Read<NodeSelector>(HiveJson.WriteNode(required)).Value;
        if (!target.Nodes.Any(node => NodeSelection.Matches(node, selector))) NoteNoNode(plan, volume);
    }

    private static void NoteNoNode(ImportPlan plan, SavedObject item) => plan.Note(RemarkKind.WillNotWork, item,
        "No node of Hive has the name or the labels that it asks for. Label a node, or import with --node OLD=NEW.");
}
