using System.Text.Json.Nodes;
using Hive.Api.Branches;
using Hive.Control;
using Hive.Control.Rehearsals;
using Hive.Control.Scheduling;
using Hive.Features.Plans;
using Hive.Objects;
using Hive.Store;

namespace Hive.Hosting;

/// <summary>Predicts the effect of changes, and explains the placement of pods.</summary>
/// <param name="controllers">Creates new controllers for each run, because some cache data of their
/// cluster.</param>
internal sealed class Rehearsals(Func<ControllerCatalog> controllers) : IRehearsals
{
    /// <summary>
    /// Maximum simulated time. If the cluster still changes after it, its state at that time is
    /// shown.
    /// </summary>
    private static readonly TimeSpan AtMost = TimeSpan.FromMinutes(15);

    public byte[] Run(PlanRun run)
    {
        List<Pod> before = [];
        // What happens without the change is rehearsed too, and is left out of the result.
        (IReadOnlyList<PodForecast> Pods, IReadOnlyList<RefusalForecast> Refused, bool Settled) Rehearse(
            StoreBranch branch, IReadOnlyList<string> lostNodes)
        {
            Rehearsal rehearsal = Begin(branch, lostNodes, run);
            if (branch == run.Unchanged) before = Pods(rehearsal.View);
            Revision begin = rehearsal.View.At;
            bool settled = rehearsal.Run(AtMost, () => run.LimitReached() is not null);
            return (Forecast.Between(before, Pods(rehearsal.View), lostNodes), Forecast.RefusedSince(rehearsal.View, begin), settled);
        }
        var anyway = Rehearse(run.Unchanged, []);
        var caused = Rehearse(run.Changed, run.LostNodes);
        string? stopped = caused.Settled ? null : run.LimitReached();
        IReadOnlyList<PodForecast> pods = Forecast.Beyond(caused.Pods, anyway.Pods);
        IEnumerable<RefusalForecast> refused = caused.Refused.Where(refusal => !anyway.Refused.Any(
            known => (known.Namespace, known.Workload, known.HeldBack) == (refusal.Namespace, refusal.Workload, refusal.HeldBack)));
        return Bytes(new JsonObject
        {
            ["settled"] = caused.Settled || (stopped is null && !anyway.Settled),
            ["stopped"] = stopped ?? "",
            ["pods"] = new JsonArray([.. pods.Select(pod => (JsonNode)new JsonObject
            {
                ["namespace"] = pod.Namespace,
                ["name"] = pod.Name,
                ["fate"] = pod.Fate.ToString().ToLowerInvariant(),
                ["node"] = pod.Node,
                ["reason"] = pod.Reason,
                ["workload"] = pod.Workload,
            })]),
            ["refused"] = new JsonArray([.. refused.Select(refusal => (JsonNode)new JsonObject
            {
                ["namespace"] = refusal.Namespace,
                ["name"] = refusal.Workload,
                ["reason"] = refusal.Reason,
                ["heldBack"] = refusal.HeldBack,
            })]),
        });
    }

    private Rehearsal Begin(StoreBranch branch, IReadOnlyList<string> lostNodes, PlanRun run) =>
        new(branch, controllers(), ControlLimits.Default, lostNodes)
        {
            Lack = pod => run.Lack(branch, pod),
            Review = asked =>
            {
                var (objects, refusals) = run.Review(asked.Writes);
                return new ControlInput.Reviewed(asked, [.. objects], [.. refusals]);
            },
        };

    public byte[]? Explain(StoreSnapshot now, string space, string pod, CancellationToken cancellation)
    {
        var key = new ObjectKey(Resources.Pods, space, pod);
        if (Read(now.Get(key.ToStoreKey())) is not { } found) return null;
        Placement placement = found.Spec.NodeName.Length == 0 ? new(null, NamedItsNode: false) : PlacementOf(now, key);
        var model = new ClusterModel(controllers().Storage);
        // Decoding all objects is most of the work.
        KeyValue WhileWanted(KeyValue pair) => cancellation.IsCancellationRequested ? throw new OperationCanceledException() : pair;
        // For a placed pod, use the state of the cluster just before its placement, if it is still kept.
        bool isThen = false;
        if (placement.At is { } bound)
        {
            var before = new Revision(bound.Value - 1);
            isThen = ModelScan.TryAll(now, before, out IEnumerable<KeyValue> pairs);
            if (isThen) model.Load(pairs.Select(WhileWanted), before);
        }
        if (!isThen) model.Load(ModelScan.All(now).Select(WhileWanted), now.Revision, now.Stamp.Log);
        var view = new View(model, now.AppliedTerm);
        PlacementReport report = PlacementReport.Of(view, found with { Spec = found.Spec with { NodeName = "" } },
            isThen ? PlacedBefore(now, view, placement.At!.Value, key) : []);
        bool isWaiting = found.Spec.NodeName.Length == 0;
        string waits = isWaiting ? PodRules.Condition(found, PodConditionType.PodScheduled)?.Message ?? "" : "";
        PreemptedRoom? room = isWaiting && report.Room is { } made
            ? new(made.Node, [.. made.Ending.Select(other => $"{other.Namespace}/{other.Name}")])
            : null;
        return new PlacementAnswer($"{space}/{pod}", found.Spec.NodeName, placement.NamedItsNode, isThen || isWaiting, model.At.Value,
            report.Best, Stops(found), waits, room, report.Nodes).ToBytes();
    }

    /// <summary>Why the control plane is stopping a pod. Otherwise empty.</summary>
    private static string Stops(Pod pod) =>
        pod.Metadata.DeletionTimestamp is null ? "" : PodRules.Condition(pod, PodConditionType.DisruptionTarget)?.Message ?? "";

    /// <param name="At">The revision at which the pod was bound. Null if it is no longer kept.</param>
    private readonly record struct Placement(Revision? At, bool NamedItsNode);

    private static Placement PlacementOf(StoreSnapshot now, ObjectKey key)
    {
        Revision? bound = null;
        foreach (var version in now.Versions(key.ToStoreKey()))
        {
            if (Read(version.Kv) is not { } pod) break;
            if (pod.Spec.NodeName.Length == 0) return new(bound, NamedItsNode: false);
            bound = version.Kv.ModRevision;
            if (version.Kv.Version == 1) return new(null, NamedItsNode: true);
        }
        return new(null, NamedItsNode: false);
    }

    /// <summary>
    /// Pods that were bound in the same revision before this one, because the scheduler writes its
    /// decisions together.
    /// </summary>
    private static List<Stored<Pod>> PlacedBefore(StoreSnapshot now, View view, Revision bound, ObjectKey key)
    {
        byte[] from = System.Text.Encoding.UTF8.GetBytes(RegistryKeys.Prefix(Resources.Pods)), to = [.. from];
        to[^1]++;
        now.Scan(from, to, bound, out IEnumerable<KeyValue> pairs);
        var placed = new List<Stored<Pod>>();
        Stored<Pod> self = view.Find<Pod>(key)!;
        foreach (KeyValue pair in pairs)
        {
            if (pair.ModRevision != bound || !ObjectKey.TryParse(pair.Key.Span, out ObjectKey other) || other == key) continue;
            if (view.Find<Pod>(other) is not { Value.Spec.NodeName.Length: 0 } waiting || SchedulerController.Order(waiting, self) >= 0)
            {
                continue;
            }
            if (Read(pair) is { Spec.NodeName.Length: > 0 } pod)
            {
                placed.Add(new Stored<Pod>(other, pair.CreateRevision, pair.ModRevision, pod));
            }
        }
        return placed;
    }

    private static Pod? Read(KeyValue? pair) => pair is not null && HiveJson.Read<Pod>(pair.Value) is { Ok: true } read ? read.Value : null;

    private static List<Pod> Pods(IView view) => [.. view.All<Pod>().Select(pod => pod.Value)];

    private static byte[] Bytes(JsonObject answer) => System.Text.Encoding.UTF8.GetBytes(answer.ToJsonString());
}
