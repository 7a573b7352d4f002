using Hive.Objects;
using Hive.Control.Controllers;

namespace Hive.Control.Scheduling;

/// <summary>Why a node cannot run a pod. Several reasons may apply; none means that the pod fits.</summary>
[Flags]
public enum Verdict
{
    Fits = 0,
    Cordoned = 1,
    Taint = 2,
    Selector = 4,
    Cpu = 8,
    Memory = 16,
    Ephemeral = 32,
    Pods = 64,
    Extended = 128,
    Port = 256,
    Spread = 512,
    Affinity = 1024,
    AntiAffinity = 2048,
    Reserved = 4096,
    VolumeElsewhere = 8192,
    NoVolume = 16384,
    NoStorage = 32768,
    VolumeLimit = 65536,
    OldDrone = 131072,
}

/// <summary>
/// The required rules for placing a pod. They are checked for every node, without sampling. So
/// <c>hive why</c> can report exactly the reasons that the scheduler used.
/// </summary>
public static class Feasibility
{
    /// <param name="others">The result of rules about other pods. Null if there are no such rules
    /// for this shape.</param>
    public static Verdict Judge(NodeColumns nodes, int slot, PodShape shape, PodTopology? others)
    {
        var row = nodes.At(slot)!;
        // Report only the first violated rule, but all missing resources.
        var verdict = JudgeNode(row, shape);
        if (verdict != Verdict.Fits) return verdict;
        verdict = new RemainingCapacity(nodes, slot, shape).Judge();
        if (verdict == Verdict.Fits && row.Reserved.Count > 0
            && RemainingCapacity.BesideReserved(nodes, slot, shape).Judge() != Verdict.Fits)
        {
            return Verdict.Reserved;
        }
        return verdict == Verdict.Fits && others is not null ? others.Judge(slot) : verdict;
    }

    /// <summary>The rules that do not depend on other pods.</summary>
    public static Verdict JudgeNode(NodeColumns.Row row, PodShape shape)
    {
        if (row.Node.Value.Spec.Unschedulable && !ToleratesCordon(shape)) return Verdict.Cordoned;
        if (FirstUntolerated(row, shape) is not null) return Verdict.Taint;
        if (!NodeMatching.Matches(row.Node.Value, shape)) return Verdict.Selector;
        foreach (ApiFeature feature in shape.NewFeatures)
        {
            if (!KubeletFeatures.IsKnownTo(row.Node.Value, feature)) return Verdict.OldDrone;
        }
        return shape.Volumes?.Judge(row.Node.Value) ?? Verdict.Fits;
    }

    /// <summary>The taint that keeps the pod away. Null if there is none.</summary>
    public static Taint? FirstUntolerated(NodeColumns.Row row, PodShape shape)
    {
        for (int i = 0; i < row.Taints.Count; i++)
        {
            var taint = row.Taints[i];
            if (taint.Effect is TaintEffect.NoSchedule or TaintEffect.NoExecute && !NodeTaints.IsTolerated(shape.Tolerations, taint))
            {
                return taint;
            }
        }
        return null;
    }

    private static bool ToleratesCordon(PodShape shape) =>
        NodeTaints.IsTolerated(shape.Tolerations, new Taint { Key = NodeTaints.Unschedulable, Effect = TaintEffect.NoSchedule });
}
