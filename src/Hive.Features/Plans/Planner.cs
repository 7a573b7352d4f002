using System.Text.Json.Nodes;
using Hive.Api.Callers;
using Hive.Api.Limits;
using Hive.Api;
using Hive.Api.Authorization;
using Hive.Api.Branches;
using Hive.Api.Drones;
using Hive.Api.History;
using Hive.Api.Storage;
using Hive.Diagnoses;
using Hive.Features.Diagnoses;
using Hive.Objects;
using Hive.Primitives;
using Hive.Queen;
using Hive.Store;

namespace Hive.Features.Plans;

/// <summary>
/// Rehearses a branch beside an unchanged copy, and diagnoses both. The result has only what the
/// change causes, and only what the caller may read.
/// </summary>
internal sealed class Planner(
    IQueen queen, BranchTable branches, IRehearsals rehearsals, Authorizer authorizer, NodeSights sights, ApiServerOptions options)
{
    /// <summary>Blocks for up to <see cref="ApiLimits.PlanTimeout"/>.</summary>
    public JsonObject Run(ServedBranch branch, StoreBranch changed, string[] lost, Caller user, WorkBudget budget)
    {
        CancellationToken cancellation = budget.Cancellation;
        var rights = new EntryRights(authorizer, user, queen.Store.Snapshot());
        bool Allows(AccessRequest access) => rights.Allows(access, branch.MadeAt);
        ApiLimits limits = options.Limits;
        long begun = options.Time.GetTimestamp();
        StoreBranch unchanged = branches.Copy(branch.Origin, cancellation);
        long objects = Count(changed) + Count(unchanged);
        // Each branch has a cache of its own, because one revision means different objects in them.
        ObjectStorage ofChanged = new(queen, limits, options.Storage), ofUnchanged = new(queen, limits, options.Storage);
        CallerObjects Objects(StoreBranch of) =>
            new(of == changed ? ofChanged : ofUnchanged, of.Store.Snapshot(), branch.Kinds, Allows, budget);
        var paths = new Sights(sights.At(queen.Store.Snapshot()));
        ClusterView View(StoreBranch of) => new(Objects(of), of.Now.Wall.ToDateTime())
        {
            IsPlan = true,
            Paths = paths,
            Dns = ServiceRange.Dns(options.ServiceRanges.Primary),
            Budget = budget,
        };

        var plan = (JsonObject)DeepJson.Parse(rehearsals.Run(new PlanRun(changed, unchanged, lost,
            writes => branch.Reviews.ReviewAsync(writes, cancellation).AsTask().GetAwaiter().GetResult(),
            (of, pod) => PodNeeds.Lack(Objects(of), pod), LimitReached)))!;
        // In a rehearsal that has not ended, pods would seem to hang that only had no turn yet.
        bool isWhole = $"{plan["stopped"]}".Length == 0;
        (ClusterView without, ClusterView with) = (View(unchanged), View(changed));
        plan["diagnoses"] = new JsonArray(isWhole ? [.. Diagnoser.Caused(without, with, IsUntouched).Select(one => one.ToJson())] : []);
        if (isWhole && with.Omission.Length > 0) plan["stopped"] = with.Omission;
        else if (without.Omission.Length > 0) plan["note"] = without.Omission;
        plan["readers"] = new JsonArray([.. Readers.Of(without, with, IsUntouched).Select(line => JsonValue.Create(line))]);
        Restrict(plan, Allows);
        return plan;

        bool IsUntouched(string space) => VersionsIn(space, changed).SequenceEqual(VersionsIn(space, unchanged));

        // Controllers run in both branches, at other revisions. So a namespace in which they have work counts as touched.
        IEnumerable<Revision> VersionsIn(string space, StoreBranch of) => branch.Kinds.Stored.Where(kind => kind.Namespaced)
            .Select(kind => KeySpace.Bytes(kind.StoragePrefix(space)))
            .SelectMany(prefix => of.Store.Snapshot().Scan(prefix, KeySpace.End(prefix))).Select(pair => pair.ModRevision);

        string? LimitReached()
        {
            cancellation.ThrowIfCancellationRequested();
            if (options.Time.GetElapsedTime(begun) > limits.PlanTimeout) return $"it took more than {limits.PlanTimeout.TotalSeconds:0} s";
            if (Count(changed) + Count(unchanged) - objects > limits.PlanObjects) return $"it made more than {limits.PlanObjects} objects";
            return branches.HasRoom ? null : "it used all the memory that this queen has for plans";
        }
    }

    private static long Count(StoreBranch branch) => branch.Store.Snapshot().KeyCount;

    private static void Restrict(JsonObject plan, Func<AccessRequest, bool> allows)
    {
        (plan["pods"] as JsonArray)?.RemoveAll(row => !MaySeePods($"{row?["namespace"]}"));
        (plan["refused"] as JsonArray)?.RemoveAll(row => !MaySeePods($"{row?["namespace"]}"));

        bool MaySeePods(string space) => allows(new AccessRequest("list", "", "pods", "", space, ""));
    }
}
