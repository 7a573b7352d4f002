using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Objects;

namespace Hive.Drone.Desired;

/// <summary>A pod that this node must run, as it was at a revision.</summary>
public sealed record DesiredPod(PodUid Uid, Pod Pod, Revision At)
{
    /// <summary>True for a pod from this node's manifests. The API only shows a mirror of it.</summary>
    public bool IsStatic => IsStaticUid(Uid);

    public string Namespace => Pod.Metadata.Namespace;
    public string Name => Pod.Metadata.Name;

    /// <summary>
    /// True if the API has set a deletion timestamp. The pod must be stopped within its grace
    /// period and then released.
    /// </summary>
    public bool Deleting => Pod.Metadata.DeletionTimestamp is not null;

    /// <summary>True if the pod must stop when this drone can no longer be sure of its session.</summary>
    public bool Unique => !IsStatic && Fencing.IsFenced(Pod);

    /// <summary>Time between the termination signal and the kill.</summary>
    public TimeSpan Grace => TimeSpan.FromSeconds(
        Math.Clamp(Pod.Metadata.DeletionGracePeriodSeconds ?? Pod.Spec.TerminationGracePeriodSeconds ?? 30, 0,
            DroneLimits.LongestGraceSeconds));

    /// <summary>Namespace and name, for messages.</summary>
    public string FullName => $"{Namespace}/{Name}";

    internal static bool IsStaticUid(PodUid uid) => uid.Value.StartsWith(PodUid.StaticPrefix, StringComparison.Ordinal);
}

/// <summary>
/// The pods that the queens want on this node, as a chain of revisions. Only a complete set removes
/// pods by not containing them.
/// </summary>
public abstract record DesiredMessage
{
    /// <summary>All pods bound to this node at a revision.</summary>
    public sealed record Complete(Revision At, ImmutableArray<DesiredPod> Pods) : DesiredMessage;

    /// <summary>The changes after <paramref name="AppliesTo"/>.</summary>
    public sealed record Delta(Revision AppliesTo, Revision ResultsIn, ImmutableArray<DesiredPod> Put, ImmutableArray<PodUid> Gone)
        : DesiredMessage;
}
