using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Operations;
using Hive.Queen;
using Hive.Store;

namespace Hive.Features.Operations;

/// <summary>Begins and cancels operations, on any queen. A claim has at most one operation.</summary>
internal sealed class OperationDesk(IQueen queen, StoreClient store, OperationStore records)
{
    private const int Attempts = 20;

    private static readonly StatusError Busy = new(409, "Conflict", "the operations are changing; repeat this command");

    private static readonly StatusError TooMany = new(409, "Conflict", "too many operations run; `hive operation list` shows yours");

    /// <summary>The time of the log, which all queens share. It stands still while there is no leader.</summary>
    public TimeSpan Now => TimeSpan.FromTicks(queen.Now.Log.Ticks);

    /// <summary>Returns the new operation, or a running one with the same goal.</summary>
    /// <param name="maySee">Tells whether the caller may follow an operation.</param>
    public async Task<Outcome<OperationEntry>> BeginAsync(
        OperationRequest request, OperationCreator creator, Func<OperationEntry, bool> maySee, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            OperationEntry[] running = [.. records.List(at).Where(entry => !entry.Record.HasEnded)];
            OperationEntry[] rivals = [.. running.Where(entry => AreRivals(entry.Record.Workflow, request.Workflow))];
            if (rivals is [var only] && CanJoin(request, only) && maySee(only)) return only;
            if (rivals.FirstOrDefault(rival => !CanReplace(request, rival)) is { } kept) return Refusal(kept);
            if (IsFull([.. running.Except(rivals)], creator)) return TooMany;

            var record = new OperationRecord(request.Workflow, Now) { IsCancelling = request.Cancels };
            OperationEntry created = NewEntry(at, record, creator);
            OperationEntry[] replaced = [.. rivals.Select(rival => Replaced(rival, created))];
            Outcome<Revision?> written = await records.CreateAsync(at, created, request.Attachment, replaced, term: null, cancellation);
            if (!written.TryGet(out Revision? revision, out error)) return error;
            if (revision is not null) return created;
        }
        return Busy;
    }

    /// <summary>Begins work in the cluster's own name, unless an operation has its claims or has begun since this state.</summary>
    public async Task<StatusError?> AdoptAsync(StoreSnapshot at, Workflow workflow, Term term, CancellationToken cancellation)
    {
        OperationEntry[] running = [.. records.List(at).Where(entry => !entry.Record.HasEnded)];
        bool isTaken = running.Any(entry => AreRivals(entry.Record.Workflow, workflow));
        if (isTaken || running.Length >= OperationLimits.Running) return null;

        OperationEntry created = NewEntry(at, new OperationRecord(workflow, Now) { IsAdopted = true }, Creators.Cluster);
        return (await records.CreateAsync(at, created, attachment: null, replaced: [], term, cancellation)).Error;
    }

    /// <summary>Lists the other running operations with the same goal. A repeated drain has them.</summary>
    public OperationEntry[] ListTwins(StoreSnapshot at, OperationEntry entry)
    {
        var same = new OperationRequest(entry.Record.Workflow);
        return [.. records.List(at).Where(other => other.Id != entry.Id && !other.Record.HasEnded && HasSameGoal(same, other))];
    }

    /// <summary>A cancellation keeps the creator's rights, because the creator has written the workflow whose steps it runs.</summary>
    public async Task<Outcome<OperationEntry>> CancelAsync(long id, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < Attempts; attempt++)
        {
            if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            if (records.List(at).FirstOrDefault(entry => entry.Id == id) is not { } present) return NotFound($"{id}");
            if (FindCancelRefusal(present.Record) is { } reason)
            {
                return new StatusError(409, "Conflict", $"operation {id} cannot be cancelled: {reason}");
            }
            OperationRecord record = present.Record.Working(progress: null) with { IsCancelling = true, HinderedSince = null };
            StoredOperation stored = present.Stored with { Record = record, Generation = present.Stored.Generation + 1 };
            OperationEntry cancelled = present with { Stored = stored };
            if (!(await records.ReplaceAsync(cancelled, term: null, cancellation)).TryGet(out Revision? revision, out error)) return error;
            if (revision is not null) return cancelled;
        }
        return Busy;
    }

    public static StatusError NotFound(string id) => new(404, "NotFound", $"there is no operation {id}; `hive operation list` shows yours");

    private static string? FindCancelRefusal(OperationRecord record) =>
        record.HasEnded ? "it has ended" : record.Workflow.FindCancelRefusal();

    private static bool IsFull(OperationEntry[] running, OperationCreator creator) => running.Length >= OperationLimits.Running
        || running.Count(entry => entry.Stored.Creator.User.Name == creator.User.Name) >= OperationLimits.RunningOfUser;

    private static bool AreRivals(Workflow one, Workflow other) => HasClaimOf(one, other) || HasClaimOf(other, one);

    private static bool HasClaimOf(Workflow holder, Workflow other)
    {
        HashSet<string> held = [.. holder.ListClaims()];
        return other.ListClaims().Any(claim => held.Contains(claim) || held.Contains($"{claim.Split('/')[0]}/*"));
    }

    private static bool HasSameGoal(OperationRequest request, OperationEntry running)
    {
        Workflow present = running.Record.Workflow;
        return present.GetType() == request.Workflow.GetType() && present.Describe() == request.Workflow.Describe();
    }

    /// <summary>True if the request may follow the running operation. One with a plan of objects may not, because plans differ.</summary>
    private static bool CanJoin(OperationRequest request, OperationEntry running)
    {
        bool isSound = running.Record is { State: OperationState.Underway, IsAdopted: false, IsCancelling: false };
        return isSound && request is { Cancels: false, Attachment: null } && HasSameGoal(request, running);
    }

    /// <summary>Each workflow finds its next step in the objects, so a new one goes on where the replaced one has stopped.</summary>
    private static bool CanReplace(OperationRequest request, OperationEntry running)
    {
        if (!HasSameGoal(request, running)) return request.Workflow.Supersedes(running.Record.Workflow);
        return request.Cancels || running.Record is { State: OperationState.Hindered } or { IsAdopted: true } or { IsCancelling: true };
    }

    private static StatusError Refusal(OperationEntry rival)
    {
        string cancel = ShellCommand.Cite($"hive operation cancel {rival.Id}");
        string follow = ShellCommand.Cite($"hive operation follow {rival.Id}");
        string work = $"another command has begun to {rival.Record.Workflow.Describe()}";
        return new StatusError(409, "Conflict", $"{work}; {follow} waits for that, and {cancel} ends it");
    }

    private OperationEntry NewEntry(StoreSnapshot at, OperationRecord record, OperationCreator creator) =>
        new(OperationStore.NextId(at), new StoredOperation(record, creator, queen.Status.Epoch.Value), Revision.Zero);

    private OperationEntry Replaced(OperationEntry rival, OperationEntry successor)
    {
        var line = new OperationLine(LineKind.Error, $"another command has taken over, as operation {successor.Id}");
        return rival.With(rival.Record.Told([line]).Ended(OperationState.Cancelled, Now));
    }
}
