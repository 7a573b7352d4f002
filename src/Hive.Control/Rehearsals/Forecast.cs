using System.Text.Json.Serialization;
using Hive.Admission;
using Hive.Control.Controllers;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Control.Rehearsals;

/// <summary>The predicted result for a pod.</summary>
[JsonConverter(typeof(PodFateConverter))]
public enum PodFate : byte
{
    /// <summary>A pod that will run and did not run before.</summary>
    Starts,
    /// <summary>A pod that no node can run.</summary>
    Pending,
    /// <summary>An existing pod that will end.</summary>
    Ends,
    /// <summary>A new pod that gets a node, but will not become ready.</summary>
    Fails,
    /// <summary>In an answer: a result that a later release has added.</summary>
    Unknown,
}

public sealed class PodFateConverter() : LenientEnumConverter<PodFate>(PodFate.Unknown);

/// <param name="Node">The node on which it will run or has run. Empty while it is pending.</param>
/// <param name="Reason">Why no node can run it, or why it fails. Otherwise empty.</param>
/// <param name="Workload">As in <c>deployment/web</c>, or <c>pod/web</c> for a pod without a controller.</param>
/// <param name="Template">Pods with the same text differ only in their names.</param>
public sealed record PodForecast(
    string Namespace, string Name, PodFate Fate, string Node, string Reason, string Workload, [property: JsonIgnore] string Template);

/// <summary>A workload whose pods the rules of the cluster refuse, such as a quota.</summary>
/// <param name="Workload">As in <c>replicaset/web-5d8c</c>.</param>
/// <param name="HeldBack">The number of its pods that are not created because the others find no node.</param>
public sealed record RefusalForecast(string Namespace, [property: JsonPropertyName("name")] string Workload, string Reason, int HeldBack);

/// <summary>Computes how a rehearsal has changed the pods.</summary>
public static class Forecast
{
    /// <param name="lostNodes">Their pods end with them, also where the objects stay because no other node can run them.</param>
    public static IReadOnlyList<PodForecast> Between(
        IReadOnlyCollection<Pod> before, IReadOnlyCollection<Pod> after, IReadOnlyCollection<string> lostNodes)
    {
        var known = before.ToDictionary(pod => pod.Metadata.Uid, StringComparer.Ordinal);
        var left = after.Select(pod => pod.Metadata.Uid).ToHashSet(StringComparer.Ordinal);
        var pods = new List<PodForecast>();
        foreach (var pod in after)
        {
            var isNew = !known.TryGetValue(pod.Metadata.Uid, out var was);
            bool isLost = lostNodes.Contains(pod.Spec.NodeName) && !PodStatuses.HasEnded(pod);
            if ((pod.Metadata.DeletionTimestamp is not null || isLost) && !isNew) pods.Add(Of(pod, PodFate.Ends));
            else if (pod.Spec.NodeName.Length == 0 && !PodStatuses.HasEnded(pod)) pods.Add(Of(pod, PodFate.Pending));
            else if (isNew || was!.Spec.NodeName.Length == 0) pods.Add(Of(pod, Failure(pod) is null ? PodFate.Starts : PodFate.Fails));
        }
        foreach (var pod in before)
            if (!left.Contains(pod.Metadata.Uid)) pods.Add(Of(pod, PodFate.Ends));
        return [.. pods.OrderBy(pod => pod.Namespace, StringComparer.Ordinal).ThenBy(pod => pod.Fate)
            .ThenBy(pod => pod.Name, StringComparer.Ordinal)];
    }

    /// <summary>The pods whose fate a change causes, because they would not have it without the change.</summary>
    public static IReadOnlyList<PodForecast> Beyond(IReadOnlyList<PodForecast> changed, IReadOnlyList<PodForecast> unchanged)
    {
        // The names of new pods are random. So pods that are not the same ones are matched by their template.
        static (string, string, PodFate) Same(PodForecast pod) => (pod.Namespace, $"{pod.Name}/{pod.Template}", pod.Fate);
        static (string, string, PodFate) Alike(PodForecast pod) => (pod.Namespace, pod.Template, pod.Fate);
        var anyway = unchanged.ExceptBy(changed.Select(Same), Same).Where(pod => pod.Fate != PodFate.Ends).CountBy(Alike).ToDictionary();
        var caused = new List<PodForecast>();
        foreach (PodForecast pod in changed.ExceptBy(unchanged.Select(Same), Same))
        {
            if (anyway.GetValueOrDefault(Alike(pod)) > 0) anyway[Alike(pod)]--;
            else caused.Add(pod);
        }
        return caused;
    }

    /// <summary>What controllers were refused since a revision. There are no pods that could tell it.</summary>
    public static IReadOnlyList<RefusalForecast> RefusedSince(IView view, Revision since) =>
    [
        .. view.All<Event>()
            .Where(told => told.ModifiedAt > since && told.Value.Reason == OwnedPods.FailedCreate
                && view.FindUid(told.Value.InvolvedObject.Uid) is not null)
            .Select(told => new RefusalForecast(
                told.Key.Namespace, WorkloadOf(view, told.Value.InvolvedObject), told.Value.Message, HeldBack(view, told.Value)))
            .DistinctBy(refusal => (refusal.Namespace, refusal.Workload, refusal.HeldBack)),
    ];

    /// <summary>A CronJob stands for all its future Jobs.</summary>
    private static string WorkloadOf(IView view, ObjectReference refused) =>
        view.FindUid(refused.Uid)?.Object is Job job && OwnerFacts.ControllerOf(job) is { Kind: "CronJob" } cron
            ? $"cronjob/{cron.Name}"
            : $"{refused.Kind.ToLowerInvariant()}/{refused.Name}";

    private static int HeldBack(IView view, Event told)
    {
        if (!told.Message.StartsWith(PodBacklog.NoNode, StringComparison.Ordinal)) return 0;
        string uid = told.InvolvedObject.Uid;
        int made = view.OwnedBy<Pod>(uid).Count(pod => PodStatuses.IsActive(pod.Value));
        return Math.Max(0, (PodDemand.Of(view.FindUid(uid)?.Object) ?? 0) - made);
    }

    private static PodForecast Of(Pod pod, PodFate fate)
    {
        var reason = fate == PodFate.Pending ? PodRules.Condition(pod, PodConditionType.PodScheduled)?.Message ?? ""
            : fate == PodFate.Fails ? Failure(pod)! : "";
        OwnerReference? owner = OwnerFacts.ControllerOf(pod);
        string workload = owner is null ? $"pod/{pod.Name}" : $"{owner.Kind.ToLowerInvariant()}/{owner.Name}";
        string template = $"{workload}/{pod.Metadata.Labels.GetValueOrDefault("controller-revision-hash")}";
        if (owner is { Kind: "ReplicaSet" } && pod.Metadata.Labels.TryGetValue("pod-template-hash", out string? hash)
            && owner.Name.EndsWith($"-{hash}", StringComparison.Ordinal))
        {
            workload = $"deployment/{owner.Name[..^(hash.Length + 1)]}";
        }
        return new PodForecast(pod.Namespace, pod.Name, fate, pod.Spec.NodeName, reason, workload, template);
    }

    private static string? Failure(Pod pod) =>
        PodRules.Condition(pod, PodConditionType.Ready) is { Reason: SimulatedNodes.WouldFail } unready ? unready.Message : null;
}
