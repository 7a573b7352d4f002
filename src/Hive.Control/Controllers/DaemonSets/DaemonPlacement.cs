using Hive.Control.Scheduling;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>Decides which nodes run the pods of a DaemonSet, and assigns pods to nodes.</summary>
internal static class DaemonPlacement
{
    /// <summary>Minimum time between the creation of a failed pod and its replacement.</summary>
    public const int RetrySeconds = 10;

    private const string NameField = "metadata.name";
    private const string GenerationAnnotation = "deprecated.daemonset.template.generation", GenerationLabel = "pod-template-generation";

    // Taints that the control plane sets on nodes with problems do not apply to daemons, because daemons may be needed to
    // solve the problem.
    private static readonly Toleration[] Tolerations =
    [
        Tolerated("node.kubernetes.io/not-ready", TaintEffect.NoExecute),
        Tolerated("node.kubernetes.io/unreachable", TaintEffect.NoExecute),
        Tolerated("node.kubernetes.io/disk-pressure", TaintEffect.NoSchedule),
        Tolerated("node.kubernetes.io/memory-pressure", TaintEffect.NoSchedule),
        Tolerated("node.kubernetes.io/pid-pressure", TaintEffect.NoSchedule), Tolerated(NodeTaints.Unschedulable, TaintEffect.NoSchedule),
    ];

    public static PodTemplateSpec Template(DaemonSet set, string hash)
    {
        var template = set.Spec.Template;
        var labels = template.Metadata.Labels.With(TemplateRevisions.HashLabel, hash);
        if (set.Metadata.Annotations.Get(GenerationAnnotation) is { } generation) labels = labels.With(GenerationLabel, generation);
        IEnumerable<Toleration> more = template.Spec.HostNetwork
            ? [.. Tolerations, Tolerated("node.kubernetes.io/network-unavailable", TaintEffect.NoSchedule)]
            : Tolerations;
        return template with
        {
            Metadata = template.Metadata with { Labels = labels },
            Spec = template.Spec with
            {
                Tolerations = [.. template.Spec.Tolerations, .. more.Where(toleration => !template.Spec.Tolerations.Contains(toleration))],
            },
        };
    }

    /// <summary>
    /// The pod template for one node. The scheduler binds the pod, so that resources are counted in
    /// one place.
    /// </summary>
    public static PodTemplateSpec For(string node, PodTemplateSpec template)
    {
        var only = new NodeSelectorTerm
        {
            MatchFields = [new NodeSelectorRequirement { Key = NameField, Operator = NodeSelectorOperator.In, Values = [node] }],
        };
        var affinity = template.Spec.Affinity ?? new Affinity();
        var nodes = affinity.NodeAffinity ?? new NodeAffinity();
        return template with
        {
            Spec = template.Spec with
            {
                Affinity = affinity with
                {
                    NodeAffinity = nodes with
                    {
                        RequiredDuringSchedulingIgnoredDuringExecution = new NodeSelector { NodeSelectorTerms = [only] },
                    },
                },
            },
        };
    }

    /// <summary>The node on which a pod runs, or for which it was created.</summary>
    public static string NodeOf(Pod pod)
    {
        if (pod.Spec.NodeName.Length > 0) return pod.Spec.NodeName;
        foreach (var term in pod.Spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms ?? [])
        {
            foreach (var field in term.MatchFields)
            {
                if (field.Key == NameField && field.Values.Count == 1) return field.Values[0];
            }
        }
        return "";
    }

    /// <summary>Decides whether the node should run a pod, and whether an existing pod may stay.</summary>
    public static (bool ShouldRun, bool MayStay) Judge(Node node, PodShape shape, string nodeName)
    {
        if ((nodeName.Length > 0 && nodeName != node.Name) || !NodeMatching.Matches(node, shape)) return (false, false);
        var untolerated = node.Spec.Taints.Where(
            taint => taint.Effect is TaintEffect.NoSchedule or TaintEffect.NoExecute && !NodeTaints.IsTolerated(shape.Tolerations, taint))
            .ToArray();
        return (untolerated.Length == 0, untolerated.All(taint => taint.Effect != TaintEffect.NoExecute));
    }

    /// <summary>True if a change of the node can affect daemons.</summary>
    public static bool IsChanged(Node? before, Node? after) =>
        before is null || after is null || !before.Metadata.Labels.Equals(after.Metadata.Labels)
            || !before.Spec.Taints.SequenceEqual(after.Spec.Taints);

    private static Toleration Tolerated(string key, string effect) => new()
    {
        Key = key,
        Operator = TolerationOperator.Exists,
        Effect = effect,
    };
}
