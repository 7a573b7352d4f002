using Hive.Admission;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Branches;

/// <summary>Like <see cref="ApiServer.ReviewAsync"/>, as a dry run. Blocks until the webhooks have answered.</summary>
public delegate (IReadOnlyList<HiveObject> Objects, IReadOnlyList<Status?> Refusals) ReviewWrites(
    IReadOnlyList<ControllerWrite> writes);

/// <summary>The inputs of one plan.</summary>
/// <param name="Unchanged">The cluster without the change. What happens there too is not the change's effect.</param>
/// <param name="LostNodes">Nodes that have just failed.</param>
/// <param name="Lack">Names what a pod needs and does not find in a branch, such as a Secret. Null if it has all.</param>
/// <param name="LimitReached">Called between steps. Returns why the run must stop early, or null. It throws if the
/// caller has gone.</param>
public sealed record PlanRun(
    StoreBranch Changed, StoreBranch Unchanged, IReadOnlyList<string> LostNodes, ReviewWrites Review, Func<StoreBranch, Pod, string?> Lack,
    Func<string?> LimitReached);

/// <summary>
/// Runs the cluster's controllers and scheduler on a copy, without real effects. The answers are
/// JSON.
/// </summary>
public interface IRehearsals
{
    /// <summary>Runs both branches until nothing changes, and reports what the change does to pods.</summary>
    byte[] Run(PlanRun run);

    /// <summary>Reports each node's verdict about a pod. Null if there is no such pod.</summary>
    byte[]? Explain(StoreSnapshot now, string space, string pod, CancellationToken cancellation);
}
