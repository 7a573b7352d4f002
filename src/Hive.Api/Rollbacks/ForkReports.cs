using Hive.Api.Documents;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Histories;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Rollbacks;

/// <summary>
/// Takes the report of a drone that has seen writes which the cluster lacks. It writes the
/// <see cref="RollbackNote"/>, and raises the revision, so that no client sees a revision twice.
/// Each step is decided from a fresh state, so any queen can continue after any failure.
/// </summary>
internal sealed class ForkReports(IQueen queen, ObjectStorage storage, StoreClient store, ApiLimits limits)
{
    /// <summary>
    /// A drone's revision raises a jump by at most this. It covers a thousand jumps that were lost
    /// themselves. The store jumps once in a term, so a drone cannot use up the revisions.
    /// </summary>
    public const long LargestLead = 1000 * RevisionAdvance.AtLeast;

    public static readonly StatusError NoBranchYet = StatusErrors.Unavailable("the leader has not begun its branch of the history yet");

    private const int Steps = 3, LongestName = 253;

    public async ValueTask<Outcome<ForkAnswer>> TakeAsync(string node, ForkReport report, CancellationToken cancellation)
    {
        ClusterEpoch epoch = queen.Status.Epoch;
        HeldPod[] pods = report.Pods ?? [];
        HistoryMark? parsed = HistoryMark.Parse(report.Seen);
        if (parsed is not { } seen) return StatusErrors.BadRequest($"seen must be a value of {HistoryMark.Header}");
        if (!pods.All(IsComplete)) return StatusErrors.BadRequest("each pod needs a valid namespace and name, and a uid");
        if (seen.Epoch != epoch) return StatusErrors.Conflict("nodes/fork", "", node, "the mark is of another epoch");
        for (int attempt = 0; attempt < Steps + limits.ConflictRetries; attempt++)
        {
            Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
            if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            var history = StoreHistory.Read(at);
            if (!history.HasBranchOf(at.AppliedTerm)) return NoBranchYet;

            Command? step = FindNextStep(at, history, node, seen, pods);
            if (step is null) return new ForkAnswer(history.MarkOf(at, epoch).ToString());
            Outcome<ApplyResult> applied = await store.ProposeAsync(step, repeatable: true, cancellation);
            if (!applied.TryGet(out _, out error)) return error;
        }
        return StatusErrors.Unavailable("too many drones report at the same time");
    }

    /// <summary>The steps are the note, the plan of a jump, and the jump. Returns null if the state shows all three as done.</summary>
    private Command? FindNextStep(StoreSnapshot at, StoreHistory history, string node, HistoryMark seen, HeldPod[] pods)
    {
        bool isFork = history.Compare(at, seen).Relation == HistoryRelation.Forked;
        if (isFork && WriteNote(at, history, node, seen, pods) is { } note) return note;
        if (isFork && PlanJump(at, history, seen) is { } plan) return plan;
        return Jump(at, history);
    }

    /// <summary>Returns null if the note has all that the report says.</summary>
    private MutateCommand? WriteNote(StoreSnapshot at, StoreHistory history, string node, HistoryMark seen, HeldPod[] pods)
    {
        string[] stopped = [.. pods.Where(pod => IsForgotten(at, node, pod)).Select(pod => $"{pod.Namespace}/{pod.Name}")];
        RollbackFacts? known = RollbackNote.Find(storage, at, seen.Epoch);
        // The owner has ended the trouble, and a late drone has nothing to add.
        if (known is null && history.IsKnownLoss(seen) && stopped.Length == 0) return null;

        var news = new RollbackFacts(TimeOf(history.FindForkTime(at, seen)), TimeOf(seen.WrittenAt), [node], stopped);
        StringMap data = RollbackNote.DataOf(RollbackNote.Merge(known, news), seen.Epoch);
        Stored<ConfigMap>? stored = RollbackNote.FindStored(storage, at);
        if (stored is { } present && present.Value.Data.SequenceEqual(data)) return null;

        KindDefinition kind = KindOf<ConfigMap>.Definition;
        string key = ObjectStorage.KeyOf(kind, RollbackFacts.Namespace, RollbackFacts.Name);
        ConfigMap note = (stored?.Value ?? NewNote(at)) with { Data = data };
        var put = new PutOperation(KeySpace.Bytes(key), storage.Encode(kind, note));
        Operation[] endsOfExpiry = history.IsKnownLoss(seen) ? [] : DeletedVolumeRecords.Removals(storage, at);
        var write = new TxnOperation([ObjectStorage.Unchanged(key, stored?.ModifiedAt ?? Revision.Zero)], [put, .. endsOfExpiry], []);
        return new MutateCommand(write) { IsEssential = true };
    }

    /// <summary>Records the target of a jump in a new branch. Returns null if no jump is needed or allowed.</summary>
    private SetRecordCommand? PlanJump(StoreSnapshot at, StoreHistory history, HistoryMark seen)
    {
        if (seen.Revision < history.JumpTo || history.HasJumpedIn(at.AppliedTerm)) return null;
        long present = at.Revision.Value;
        long highest = Math.Clamp(seen.Revision, present, present + LargestLead);
        long target = Math.Min(highest + RevisionAdvance.AtLeast, StoreLimits.HighestAdvance);
        return history.Begin(at, seen.Epoch, queen.Status.Leader, store.Identifiers.Branch(), at.Revision, target);
    }

    private static AdvanceRevisionCommand? Jump(StoreSnapshot at, StoreHistory history) =>
        at.Revision.Value < history.JumpTo ? new AdvanceRevisionCommand(new Revision(history.JumpTo)) { IsEssential = true } : null;

    private bool IsForgotten(StoreSnapshot at, string node, HeldPod held)
    {
        Pod? stored = storage.Find<Pod>(at, held.Namespace!, held.Name!)?.Value;
        return stored is null || stored.Metadata.Uid != held.Uid || stored.Spec.NodeName != node;
    }

    private ConfigMap NewNote(StoreSnapshot at) => new()
    {
        Metadata = new ObjectMeta
        {
            Namespace = RollbackFacts.Namespace,
            Name = RollbackFacts.Name,
            Uid = store.Identifiers.Uid(),
            CreationTimestamp = NodeObservations.TimeOf(at),
        },
    };

    private static bool IsComplete(HeldPod? pod) => pod is { Uid.Length: > 0 } && IsName(pod.Namespace) && IsName(pod.Name);

    private static bool IsName(string? text) =>
        text is { Length: > 0 and <= LongestName } && text.All(one => char.IsAsciiLetterOrDigit(one) || one is '-' or '.');

    private static Time? TimeOf(WallTime time) => time == default ? null : Time.From(new DateTimeOffset(time.Ticks, TimeSpan.Zero));
}
