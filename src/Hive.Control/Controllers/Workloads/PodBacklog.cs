using System.Globalization;
using Hive.Admission;
using Hive.Control.Scheduling;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Controllers;

/// <summary>
/// Bounds the pods of one workload that do not run, so that a mistyped number of replicas cannot
/// fill the store. Running pods are bounded by the nodes.
/// </summary>
internal sealed class PodBacklog
{
    /// <summary>The beginning of the message if pods are held back because others find no node.</summary>
    public const string NoNode = "no more pods are created while ";

    /// <summary>In a nearly full store, a workload may have at most this many pods that have not started ...</summary>
    private const int PendingInLowSpace = 10;

    /// <summary>... and this many that have ended.</summary>
    private const int FinishedInLowSpace = 100;

    private readonly bool _isSpaceLow;
    private readonly bool _isStuck;
    private readonly int _waiting;
    private readonly int _pending;
    private readonly int _finished;
    private readonly int _mostWaiting;

    public PodBacklog(IView view, Stored owner, OwnedPods pods, PodTemplateSpec template)
    {
        _isSpaceLow = view.Space != SpaceLevel.Plenty;
        _finished = pods.Finished.Count;
        // The scheduler never sees pods whose template names their node.
        bool namesNode = template.Spec.NodeName.Length > 0;
        foreach (var pod in pods.Living)
        {
            if (pod.Value.Status.Phase == PodPhase.Running) continue;
            _pending++;
            if (!namesNode && pod.Value.Spec.NodeName.Length > 0) continue;
            _waiting++;
            _isStuck |= namesNode || PodRules.Condition(pod.Value, PodConditionType.PodScheduled)?.Status == ConditionStatus.False;
        }
        // A DaemonSet has one pod for each node. A gang starts only when all its pods exist.
        _mostWaiting = owner.Object is DaemonSet ? int.MaxValue : Math.Max(PodDemand.WaitingPods, GangSize(view, owner, template));
    }

    /// <summary>True if the workload may get another pod, after this many in the current plan.</summary>
    /// <param name="why">Why it may not. Null if the scheduler has only not yet seen the waiting pods.</param>
    public bool HasRoom(int created, out string? why)
    {
        why = null;
        if (_isSpaceLow && (_pending + created >= PendingInLowSpace || _finished >= FinishedInLowSpace))
        {
            why = "the store is nearly full, and this workload has many pods that do not run; see `hive status`";
            return false;
        }
        if (_waiting + created < _mostWaiting) return true;
        if (_isStuck) why = string.Create(CultureInfo.InvariantCulture, $"{NoNode}{_mostWaiting:N0} wait for a node");
        return false;
    }

    private static int GangSize(IView view, Stored owner, PodTemplateSpec template) =>
        template.Metadata.Labels.Get(Gang.Label) is { } name
            ? view.Find<PodGroup>(owner.Key.Namespace, name)?.Value.Spec.MinMember ?? 0
            : 0;
}
