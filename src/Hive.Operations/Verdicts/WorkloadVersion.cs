using System.Security.Cryptography;

namespace Hive.Operations.Verdicts;

/// <summary>Identifies the pod template of a workload by hashes, so that a wait notices when another command replaces it.</summary>
/// <param name="Spec">The whole spec of its pods.</param>
/// <param name="Programs">Its containers without their variables.</param>
/// <param name="Earlier">The specs of a Deployment's other ReplicaSets.</param>
public sealed record WorkloadVersion(string Spec, string Programs, IReadOnlyList<string> Earlier)
{
    private const int HashBytes = 8;

    /// <summary>Returns null for a kind whose template cannot change.</summary>
    /// <param name="sets">The ReplicaSets that the workload owns.</param>
    public static WorkloadVersion? Of(HiveObject workload, IEnumerable<ReplicaSet> sets)
    {
        if (workload is not (Deployment or StatefulSet or DaemonSet)) return null;
        PodSpec spec = WorkloadPods.TemplateOf(workload)!.Spec;
        Container[] programs = [.. spec.InitContainers.Concat(spec.Containers).Select(container => container with { Env = [] })];

        string whole = HashOf(spec);
        string[] earlier = [.. sets.Select(set => HashOf(set.Spec.Template.Spec)).Except([whole])];
        return new WorkloadVersion(whole, HashOf(new PodSpec { Containers = [.. programs] }), earlier);
    }

    /// <summary>
    /// True after a rollback, or a release of other programs. An add-on that restarts pods by an
    /// annotation or a variable does not replace the version.
    /// </summary>
    public bool IsReplacedBy(WorkloadVersion? later) => later is not null && (later.Programs != Programs || Earlier.Contains(later.Spec));

    private static string HashOf(PodSpec spec) =>
        Convert.ToHexStringLower(SHA256.HashData(HiveJson.Write(new Pod { Spec = spec })), 0, HashBytes);
}
