using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Journal;
using Hive.Drone.Manifests;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Planning;

/// <summary>An input of <see cref="DroneNode"/>.</summary>
public abstract record DroneInput
{
    /// <summary>A change of the pods that the queens want here.</summary>
    public sealed record Wanted(DesiredMessage Message) : DroneInput;

    /// <summary>All pods from this node's manifests.</summary>
    public sealed record Manifests(ImmutableArray<DesiredPod> Pods) : DroneInput;

    /// <summary>
    /// A pod must be stopped, because the node is short of a resource or the pod exceeded a limit.
    /// </summary>
    public sealed record Evicted(PodUid Pod, string Message) : DroneInput;

    /// <summary>The node's conditions that keep new pods away have changed.</summary>
    public sealed record Conditions(ImmutableArray<string> Types) : DroneInput;

    /// <summary>
    /// Everything that the runtime has for this node. The observation started at
    /// <paramref name="AsOf"/>.
    /// </summary>
    public sealed record Seen(long AsOf, ImmutableArray<ObservedPod> Pods) : DroneInput;

    /// <summary>An order finished at <paramref name="AsOf"/>.</summary>
    public sealed record Done(Order Order, OrderOutcome Outcome, long AsOf) : DroneInput;

    /// <summary>The queens granted a session lease, or confirmed the current one.</summary>
    public sealed record SessionOpened(LeaseId Lease) : DroneInput;

    /// <summary>A renewal was answered, after it was committed.</summary>
    public sealed record Renewed(long Sequence, TimeSpan TimeToLive) : DroneInput;

    /// <summary>The session has ended. A new one must be opened.</summary>
    public sealed record SessionLost : DroneInput;

    /// <summary>
    /// The results of a status batch, one for each pod. Empty if there was no answer; the batch is
    /// then sent again.
    /// </summary>
    public sealed record Reported(long Batch, ImmutableArray<ReportOutcome> Outcomes) : DroneInput;

    /// <summary>The machine is shutting down. All pods must stop and be reported as not ready.</summary>
    public sealed record Halt : DroneInput;

    /// <summary>Whether this machine may act in the node's name. Without this input it may.</summary>
    public sealed record Named(NameStanding Standing) : DroneInput;

    /// <summary>An object that volumes show may have changed.</summary>
    public sealed record SourceChanged(Volumes.SourceName Source) : DroneInput;

    /// <summary>A pod has got devices, or their health has changed.</summary>
    public sealed record DevicesChanged(PodUid Pod, IReadOnlyList<AssignedDevice> Devices) : DroneInput;

    /// <summary>Time passed.</summary>
    public sealed record Tick : DroneInput;
}

/// <summary>The result of reporting one status.</summary>
public enum ReportFate
{
    Committed,

    /// <summary>Another client changed the pod at the same time. The status is sent again.</summary>
    Conflict,

    /// <summary>The API has no pod with this UID.</summary>
    Gone,

    /// <summary>The session had ended.</summary>
    Fenced,
}

/// <summary>The result for one pod in a status batch.</summary>
public readonly record struct ReportOutcome(PodUid Uid, ReportFate Fate);

/// <summary>One pod's status for the API.</summary>
/// <param name="Removed">True for the final status. The API object is deleted in the same
/// transaction.</param>
public sealed record PodReport(PodUid Uid, string Namespace, string Name, PodStatus Status, bool Removed);

/// <summary>Statuses that are sent together.</summary>
public sealed record StatusBatch(long Number, LeaseId Session, ImmutableArray<PodReport> Pods);

/// <summary>
/// Work for the shell, in this order: write the journal, then carry out orders, then send. All of
/// it must be done.
/// </summary>
/// <param name="PersistFirst">Must be on the disk (fdatasync) before any order of the same Ready
/// starts.</param>
/// <param name="Orders">Carried out in parallel.</param>
/// <param name="Report">Sent when no other batch is in progress. Null if there is nothing to report.</param>
/// <param name="Mirrors">Changes of the mirrors that show this node's manifest pods in the API.</param>
/// <param name="Notices">Lines for the drone's log.</param>
/// <param name="WakeAt">A Tick is needed at this time at the latest.</param>
public sealed record DroneReady(
    ImmutableArray<JournalEntry> PersistFirst,
    ImmutableArray<Order> Orders,
    ImmutableArray<PodEvent> Events,
    StatusBatch? Report,
    ImmutableArray<MirrorOrder> Mirrors,
    ImmutableArray<string> Notices,
    HostTime? WakeAt);
