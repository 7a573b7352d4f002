using System.Collections.Immutable;
using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;
using Hive.Etcd.Services.Auth;
using Hive.Etcd.Services.Maintenance;
using Hive.Queen;
using Hive.Store;

namespace Hive.Etcd.Services;

/// <summary>Checks whether the caller may execute the request, with the current users and roles.</summary>
internal delegate RpcStatus AccessCheck<in TRequest>(AuthGate auth, RpcContext context, TRequest request);

/// <summary>
/// The services' access to the queen. Adds etcd's headers to answers, and converts errors to those
/// of etcd.
/// </summary>
internal sealed class QueenGate(IQueen queen, AuthGate auth, AlarmBook alarms, EtcdLimits limits, LargeResponseScheduler turns)
{
    /// <summary>Maximum number of steps of a brief transaction, in each branch.</summary>
    private const int BriefSteps = 4;

    // These values never change while a queen runs. Its status object is created for each request, so read them only once.
    private readonly ulong _cluster = queen.Status.Cluster.Value;
    private readonly ulong _self = queen.Status.Self.Value;

    public IQueen Queen => queen;

    public EtcdLimits Limits => limits;

    /// <summary>Schedules answers that are created and sent in parts.</summary>
    public LargeResponseScheduler Turns => turns;

    /// <summary>A header for the answer to a write.</summary>
    public ResponseHeader Header(ApplyResult applied) => Header(applied.Revision, applied.Term);

    /// <summary>A header for an answer that was read from a snapshot.</summary>
    public ResponseHeader Header(StoreSnapshot snapshot) => Header(snapshot.Revision, snapshot.AppliedTerm);

    /// <summary>A header for an answer made at this revision.</summary>
    public ResponseHeader Header(Revision revision) => Header(revision, queen.Store.AppliedTerm);

    /// <summary>A header without a revision, for answers that do not depend on the store's data.</summary>
    public ResponseHeader HeaderWithoutRevision() => Header(Revision.Zero, queen.Status.Term);

    /// <summary>
    /// The term is that of the newest applied entry. A new leader's first entry is applied before
    /// any read in its term.
    /// </summary>
    private ResponseHeader Header(Revision revision, Term term) =>
        new() { ClusterId = _cluster, MemberId = _self, Revision = revision.Value, RaftTerm = term.Value };

    /// <summary>
    /// Proposes a request that the caller may execute. The write takes effect only if users and
    /// roles have not changed since the check. So a permission that was revoked earlier, on any
    /// member, prevents the write. If they changed but the caller still has permission, the request
    /// is proposed again.
    /// </summary>
    /// <returns>The applied result, which may be an error of the store.</returns>
    public ValueTask<RpcResult<ApplyResult>> ApplyAsync<TRequest>(
        RpcContext context, TRequest request, AccessCheck<TRequest> check, Command command, CancellationToken cancellation) =>
        ProposeAsync(context, request, check, command, isErrorStatus: false, cancellation);

    /// <summary>Like <see cref="ApplyAsync"/>, but errors of the store are returned as a status.</summary>
    public ValueTask<RpcResult<ApplyResult>> ProposeAsync<TRequest>(
        RpcContext context, TRequest request, AccessCheck<TRequest> check, Command command, CancellationToken cancellation) =>
        ProposeAsync(context, request, check, command, isErrorStatus: true, cancellation);

    private async ValueTask<RpcResult<ApplyResult>> ProposeAsync<TRequest>(
        RpcContext context, TRequest request, AccessCheck<TRequest> check, Command command, bool isErrorStatus,
        CancellationToken cancellation)
    {
        var isBrief = command is MutateCommand mutate && IsBrief(mutate.Operation);
        while (true)
        {
            // Read the version before the check, which may see a later state. In that case the guard fails, and the check is
            // repeated.
            var allowedBy = auth.Current.Version;
            if (check(auth, context, request) is { IsOk: false } forbidden) return forbidden;
            if (alarms.Check(command) is { IsOk: false } refused) return refused;
            var guarded = new GuardedCommand(new Guard.RecordIs(AuthGate.RecordName, allowedBy), command);
            var (code, applied) = await queen.ProposeAsync(guarded, cancellation, isBrief);
            if (code != QueenCode.Ok) return EtcdErrors.Of(code);
            Invariant.Check(applied is not null);
            if (applied.Error == StoreError.GuardFailed) continue;
            return applied.Error == StoreError.None || !isErrorStatus ? applied : EtcdErrors.Of(applied.Error);
        }
    }

    /// <summary>
    /// True if the operation reads and writes a few single keys. Its answer is then made in
    /// microseconds, on a thread that must not be held up.
    /// </summary>
    public static bool IsBrief(Operation operation) => operation switch
    {
        PutOperation => true,
        DeleteOperation delete => delete.RangeEnd.IsEmpty,
        RangeOperation range => range.Query.RangeEnd.IsEmpty,
        TxnOperation txn => txn.Compare.Length <= BriefSteps && AreBrief(txn.Success) && AreBrief(txn.Failure)
            && txn.Compare.All(comparison => comparison.RangeEnd.IsEmpty),
        _ => false,
    };

    private static bool AreBrief(ImmutableArray<Operation> steps)
    {
        if (steps.Length > BriefSteps) return false;
        foreach (var step in steps)
            if (step is TxnOperation || !IsBrief(step)) return false;
        return true;
    }

    /// <summary>
    /// Proposes a command that needs no permission, and waits. Errors of the store are returned as
    /// a status.
    /// </summary>
    public async ValueTask<RpcResult<ApplyResult>> ProposeAsync(Command command, CancellationToken cancellation)
    {
        if (alarms.Check(command) is { IsOk: false } refused) return refused;
        var (code, applied) = await queen.ProposeAsync(command, cancellation);
        if (code != QueenCode.Ok) return EtcdErrors.Of(code);
        Invariant.Check(applied is not null);
        return applied.Error == StoreError.None ? applied : EtcdErrors.Of(applied.Error);
    }

    /// <summary>Proposes a user's write with the idempotency id of the call.</summary>
    public ValueTask<RpcResult<ApplyResult>> MutateAsync<TRequest>(
        RpcContext context, TRequest request, AccessCheck<TRequest> check, Operation operation, CancellationToken cancellation) =>
        context.TryGetRequestId(out var requestId)
            ? ProposeAsync(context, request, check,
                new MutateCommand(operation, requestId, ImmutableArray<ReadOnlyMemory<byte>>.Empty), cancellation)
            : new(EtcdErrors.BadRequestId);

    /// <summary>
    /// Checks whether the caller may administer the cluster, after a read barrier. So a permission
    /// that was revoked on any member before the call began no longer counts. For operations that
    /// do not go through the store (members, leadership), where a guard is not possible.
    /// </summary>
    public async ValueTask<RpcStatus> CheckAdminAsync(RpcContext context, CancellationToken cancellation)
    {
        var read = await ReadAsync(serializable: false, cancellation);
        return read.Succeeded(out _, out var status) ? auth.CheckAdmin(context) : status;
    }

    /// <summary>
    /// Returns a state to read from. A linearizable read waits for a read barrier; a serializable
    /// one does not.
    /// </summary>
    /// <param name="isBrief">See <see cref="IQueen.ReadAsync"/>.</param>
    public async ValueTask<RpcResult<StoreSnapshot>> ReadAsync(bool serializable, CancellationToken cancellation, bool isBrief = false)
    {
        if (serializable) return await RestartWait.MayServeAsync(queen, cancellation) ? queen.Store.Snapshot() : EtcdErrors.BehindLastRun;
#if HIVE_FAULTS
        if (KnownFault.Is(KnownFault.ReadWithoutBarrier)) return queen.Store.Snapshot();
#endif
        var (code, snapshot) = await queen.ReadAsync(cancellation, isBrief);
        if (code != QueenCode.Ok) return EtcdErrors.Of(code);
        Invariant.Check(snapshot is not null);
        return snapshot;
    }
}
