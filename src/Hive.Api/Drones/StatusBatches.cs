using System.Text.Json;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// Processes the pod statuses of drones. Each status is a separate transaction with these
/// conditions: the pod still has the same UID, is still bound to this node, and the drone's lease
/// still holds the node's session. So a drone without a session cannot overwrite its successor's
/// reports.
/// </summary>
public sealed class StatusBatches(ObjectStorage storage, StoreClient store, ApiLimits limits)
{
    private static readonly KindDefinition Pods = KindOf<Pod>.Definition;

    public async ValueTask<Outcome<StatusAnswer>> ReportAsync(string node, StatusRequest request, CancellationToken cancellation)
    {
        if (request.Lease is null || !SessionRecord.TryParseLease(request.Lease, out LeaseId lease))
        {
            return StatusErrors.BadRequest("lease must be the hexadecimal id of the session");
        }
        ReportedPod[] pods = request.Pods ?? [];
        if (pods.Length > limits.StatusBatch) return StatusErrors.BadRequest($"a batch can contain at most {limits.StatusBatch} pods");
        if (pods.Any(
            pod => pod is null || string.IsNullOrEmpty(pod.Namespace) || string.IsNullOrEmpty(pod.Name) || string.IsNullOrEmpty(pod.Uid)))
        {
            return StatusErrors.BadRequest("every pod of a batch needs namespace, name and uid");
        }
        Outcome<PodOutcome>[] outcomes = await Task.WhenAll(pods.Select(pod => ReportAsync(node, lease, pod, cancellation)));
        foreach (Outcome<PodOutcome> outcome in outcomes)
        {
            if (!outcome.TryGet(out _, out StatusError? error)) return error;
        }
        return new StatusAnswer([.. outcomes.Select(outcome => outcome.Value)]);
    }

    private async Task<Outcome<PodOutcome>> ReportAsync(string node, LeaseId lease, ReportedPod report, CancellationToken cancellation)
    {
        string uid = report.Uid!;
        StoreSnapshot at = storage.Local;
        for (int attempt = 0; attempt <= limits.ConflictRetries; attempt++)
        {
            (PodOutcome? verdict, Stored<Pod>? current) = Judge(at, node, lease, report);
            // This queen may be behind. So a negative result is checked again with a fresh state.
            if (verdict is not null && attempt > 0) return verdict;
            if (verdict is null)
            {
                Stored<Pod> pod = current!.Value;
                if (!Next(pod.Value, report).TryGet(out Pod? next, out StatusError? error))
                {
                    return new PodOutcome(uid, "Conflict", pod.Value.Metadata.ResourceVersion, error.Message);
                }
                bool isOver = report.Removed && next.Metadata.DeletionTimestamp is not null;
                // Nothing is left to stop. So the write that removes the last finalizer also removes the object.
                if (isOver) next = next with { Metadata = next.Metadata with { DeletionGracePeriodSeconds = 0 } };
                bool leaves = isOver && next.Metadata.Finalizers.Count == 0;
                // Watchers must see the final phase, so one write stores it, and the next one removes the pod.
                bool removes = leaves && next.Status.Phase == pod.Value.Status.Phase;
                byte[] encoded = storage.Encode(Pods, next);
                bool same = !removes && encoded.AsSpan().SequenceEqual(pod.Kv.Value.Span);
                if (same && attempt > 0) return new PodOutcome(uid, "Committed", pod.Value.Metadata.ResourceVersion);
                if (!same)
                {
                    Outcome<Revision?> committed = await CommitAsync(node, lease, pod, removes ? null : encoded, cancellation);
                    if (!committed.TryGet(out Revision? revision, out error)) return error;
                    if (revision is { } written && removes == leaves) return new PodOutcome(uid, "Committed", written.ToString());
                }
            }
            Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
            if (!fresh.TryGet(out at!, out StatusError? unreadable)) return unreadable;
        }
        return new PodOutcome(uid, "Conflict", "", "too many other writes change this pod");
    }

    private (PodOutcome? Verdict, Stored<Pod>? Current) Judge(StoreSnapshot at, string node, LeaseId lease, ReportedPod report)
    {
        if (Sessions.Find(at, node)?.Record.LeaseId != lease)
        {
            return (new PodOutcome(report.Uid!, "Fenced", "", "this lease is not the session of the node"), null);
        }
        if (storage.Find<Pod>(at, report.Namespace!, report.Name!) is not { } pod || pod.Value.Metadata.Uid != report.Uid)
        {
            return (new PodOutcome(report.Uid!, "Gone", ""), null);
        }
        if (pod.Value.Spec.NodeName != node)
        {
            return (new PodOutcome(report.Uid!, "Conflict", pod.Value.Metadata.ResourceVersion, "the pod is not bound to this node"), null);
        }
        return (null, pod);
    }

    private static Outcome<Pod> Next(Pod pod, ReportedPod report)
    {
        if (report.Status.ValueKind is not JsonValueKind.Object) return pod;
        Decoded<PodStatus> status = HiveJson.Read<PodStatus>(System.Text.Encoding.UTF8.GetBytes(report.Status.GetRawText()));
        if (!status.Ok) return StatusErrors.BadRequest(status.Error);
        PodStatus next = status.Value;
        // Keep what the drone does not know: conditions of others, the QoS class, the nominated node.
        HashSet<string> told = [.. next.Conditions.Select(condition => condition.Type)];
        // The drone leaves these out once a resize is complete.
        told.UnionWith([PodConditionType.PodResizePending, PodConditionType.PodResizeInProgress]);
        bool ended = PodStatuses.HasEnded(pod) && !PodStatuses.IsFinal(next.Phase);
        if (ended) return StatusErrors.BadRequest($"a pod that is {pod.Status.Phase} cannot become {next.Phase}");
        return pod with
        {
            Status = next with
            {
                QosClass = next.QosClass.Length > 0 ? next.QosClass : pod.Status.QosClass,
                NominatedNodeName = pod.Status.NominatedNodeName,
                Conditions = [.. pod.Status.Conditions.Where(known => !told.Contains(known.Type)), .. next.Conditions],
            },
        };
    }

    private async ValueTask<Outcome<Revision?>> CommitAsync(
        string node, LeaseId lease, Stored<Pod> pod, byte[]? encoded, CancellationToken cancellation)
    {
        byte[] key = KeySpace.Bytes(ObjectStorage.KeyOf(Pods, pod.Value.Metadata.Namespace, pod.Value.Metadata.Name));
        Operation write = encoded is null ? new DeleteOperation(key) : new PutOperation(key, encoded, pod.Kv.Lease);
        var transaction = new TxnOperation(
            [
                new Comparison(CompareTarget.Mod, CompareResult.Equal, key, Number: pod.ModifiedAt.Value),
                new Comparison(CompareTarget.Lease, CompareResult.Equal, Sessions.Key(node), Number: lease.Value),
            ],
            [write], []);
        // A deleted pod goes away only after its drone has reported its end.
        return ObjectWriter.Committed(await store.MutateAsync(new MutateCommand(transaction) { IsEssential = true }, cancellation));
    }
}
