using System.Text;
using Hive.Api.Http;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// The sessions of drones. Each node name has at most one live drone, and it stays alive as long as
/// its lease. If two machines have the same name, for example because of a cloned disk, their boot
/// ids differ. The second machine is refused until the first one's lease has ended.
/// </summary>
public sealed class Sessions(IQueen queen, ObjectStorage storage, StoreClient store, ApiLimits limits)
{
    /// <summary>The session of a node, or null.</summary>
    public static (SessionRecord Record, Revision At)? Find(StoreSnapshot at, string node)
    {
        KeyValue? kv = at.Get(Key(node));
        if (kv is null || !EndpointJson.Read<SessionRecord>(kv.Value.Span).TryGet(out SessionRecord? record, out _)) return null;
        return (record, kv.ModRevision);
    }

    /// <summary>The session of the node's live drone. Null if there is none.</summary>
    public async ValueTask<Outcome<SessionRecord?>> FindLiveAsync(string node, CancellationToken cancellation)
    {
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        SessionRecord? present = Find(at, node)?.Record;
        return new Outcome<SessionRecord?>(present is not null && at.FindLease(present.LeaseId) is not null ? present : null);
    }

    public static byte[] Key(string node) => Encoding.UTF8.GetBytes(HiveKeys.Session(node));

    public async ValueTask<Outcome<SessionAnswer>> OpenAsync(string node, SessionRequest request, CancellationToken cancellation)
    {
        if (string.IsNullOrEmpty(request.NodeUid) || string.IsNullOrEmpty(request.BootId))
        {
            return StatusErrors.BadRequest("nodeUid and bootId are required");
        }
        for (int attempt = 0; attempt < limits.ConflictRetries; attempt++)
        {
            Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
            if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            if (storage.Find<Node>(at, "", node) is not { } known) return StatusErrors.NotFound("nodes", "", node);
            if (known.Value.Metadata.Uid != request.NodeUid)
            {
                return Conflict(node, $"the Node has another uid ({known.Value.Metadata.Uid}): it was deleted and registered again");
            }
            (SessionRecord Record, Revision At)? present = Find(at, node);
            if (present is { } live && at.FindLease(live.Record.LeaseId) is { } lease)
            {
                if (live.Record.BootId == request.BootId && live.Record.NodeUid == request.NodeUid)
                {
                    return new SessionAnswer(live.Record.Lease, lease.GrantedSeconds);
                }
                // The same drone returns after its node was deleted and registered again, so it may replace its own session.
                if (live.Record.BootId != request.BootId)
                {
                    return Conflict(node,
                        $"a drone with boot id {live.Record.BootId} is running with this name; it must stop before another drone can use the name");
                }
            }
            Outcome<SessionAnswer?> opened = await GrantAsync(node, request, present?.At ?? Revision.Zero, SecondsAt(at), cancellation);
            if (!opened.TryGet(out SessionAnswer? answer, out error)) return error;
            if (answer is not null) return answer;
        }
        return StatusErrors.Unavailable("too many drones open a session with this name at the same time");
    }

    private static long SecondsAt(StoreSnapshot at) => StoredSettings.Read(at).Get(SettingTable.NodeTimeout);

    /// <summary>Null if another drone was faster.</summary>
    private async ValueTask<Outcome<SessionAnswer?>> GrantAsync(
        string node, SessionRequest request, Revision expected, long seconds, CancellationToken cancellation)
    {
        LeaseId lease = store.Identifiers.Lease();
        Outcome<ApplyResult> granted = await store.GrantAsync(
            new LeaseGrantCommand(lease, seconds) { IsEssential = true }, cancellation);
        if (!granted.TryGet(out _, out StatusError? error)) return error;
        byte[] key = Key(node);
        byte[] value = EndpointJson.Write(new SessionRecord(request.NodeUid!, request.BootId!, lease.ToString()));
        var put = new TxnOperation(
            [new Comparison(CompareTarget.Mod, CompareResult.Equal, key, Number: expected.Value)],
            [new PutOperation(key, value, lease)], []);
        Outcome<ApplyResult> applied = await store.MutateAsync(new MutateCommand(put) { IsEssential = true }, cancellation);
        if (!applied.TryGet(out ApplyResult? result, out error)) return error;
        if (result.Result is TxnResult { Succeeded: true }) return new SessionAnswer(lease.ToString(), seconds);
        // The lease is not needed after the conflict. It would expire by itself, but ending it now saves space.
        await store.ProposeAsync(new LeaseRevokeCommand(lease), repeatable: false, cancellation);
        return new Outcome<SessionAnswer?>((SessionAnswer?)null);
    }

    /// <summary>Renews a session. Zero seconds mean that the session has ended.</summary>
    /// <param name="spread">The advice for <see cref="RenewAnswer.SpreadMilliseconds"/>.</param>
    public async ValueTask<Outcome<RenewAnswer>> RenewAsync(
        string node, RenewRequest request, TimeSpan spread, CancellationToken cancellation)
    {
        if (request.Lease is null || !SessionRecord.TryParseLease(request.Lease, out LeaseId lease))
        {
            return StatusErrors.BadRequest("lease must be the hexadecimal id of the session");
        }
        if (!await HoldsAsync(node, lease, cancellation)) return new RenewAnswer(request.Sequence, 0);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        waiting.CancelAfter(limits.RenewalTimeout);
        try
        {
            (QueenCode code, long seconds) = await queen.RenewLeaseAsync(lease, waiting.Token);
            return code switch
            {
                QueenCode.Ok => new RenewAnswer(request.Sequence, seconds) { SpreadMilliseconds = (int)spread.TotalMilliseconds },
                QueenCode.TooManyRequests => StatusErrors.Overloaded,
                _ => StatusErrors.Unavailable($"the lease could not be renewed: {code}"),
            };
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return StatusErrors.Unavailable("the lease could not be renewed in time; the cluster may have no leader");
        }
    }

    /// <summary>
    /// True if the lease belongs to the node's session, and the node is still the one for which the
    /// session was opened. The drone of a deleted node must be told, even if a new node has the
    /// same name. If this queen is behind, it checks a fresh state before it returns false.
    /// </summary>
    private async ValueTask<bool> HoldsAsync(string node, LeaseId lease, CancellationToken cancellation)
    {
        if (Holds(queen.Store.Snapshot(), node, lease)) return true;
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
        return fresh.TryGet(out StoreSnapshot? at, out _) && Holds(at, node, lease);
    }

    private bool Holds(StoreSnapshot at, string node, LeaseId lease) =>
        Find(at, node)?.Record is { } session && session.LeaseId == lease
            && storage.Find<Node>(at, "", node)?.Value.Metadata.Uid == session.NodeUid;

    private static StatusError Conflict(string node, string why) => StatusErrors.Conflict("nodes/session", "", node, why);
}
