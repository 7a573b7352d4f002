using System.Net;
using System.Text;
using Hive.Api.Documents;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Drones;

/// <summary>
/// The sessions of drones. Each node name has at most one live drone, and it stays alive as long as
/// its lease. <see cref="NameClaims"/> decides between two machines with the same name.
/// </summary>
public sealed class Sessions(IQueen queen, ObjectStorage storage, StoreClient store, ApiLimits limits)
{
    private const int LongestId = 256;

    private readonly ClaimFence _fence = new();

    /// <summary>Gets each task for which no answer waits.</summary>
    public Action<Task> Observe { get; init; } = static _ => { };

    /// <summary>Lets features add their news to the answer of a renewal.</summary>
    public Func<RenewAnswer, RenewAnswer> AddNews { get; init; } = static answer => answer;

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
        bool isTooLong = request.BootId.Length > LongestId || request.Hardware?.Length > LongestId;
        if (isTooLong || (request.Address is not null && !IPAddress.TryParse(request.Address, out _)))
        {
            return StatusErrors.BadRequest($"address must be an IP address, and bootId and hardware have at most {LongestId} characters");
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
            var lease = present is { } found ? at.FindLease(found.Record.LeaseId) : null;
            SessionRecord? live = lease is null ? null : present?.Record;
            Time now = NodeObservations.TimeOf(at);
            switch (NameClaims.Judge(known.Value, live, request, now, () => HasVolumes(at, node)))
            {
                case ClaimVerdict.Refused:
                    return await RefuseAsync(known, NameClaims.Dispute(known.Value, live, request, now), now, cancellation);
                case ClaimVerdict.Waits when live is null:
                    return Conflict(node, $"the drone at {NodeDispute.HolderOf(known.Value)} has announced that it comes back; "
                        + $"if the node has moved, run {ShellCommand.Cite($"hive node keep {node} {request.Address}")}");
                case ClaimVerdict.Waits:
                    SessionRecord? noted = NameClaims.WithClaim(live, request);
                    if (noted is not null) await PutAsync(node, noted, present!.Value.At, cancellation);
                    StatusError taken = Conflict(node,
                        $"a drone with boot id {live.BootId} is running with this name; it must stop before another can use the name");
                    return NameClaims.IsReboot(live, request) ? taken with { Reason = SessionRequest.EarlierBoot } : taken;
            }
            if (live is null && !_fence.IsClear(known.Value, request, at, at.Stamp) && HasFencedPods(at, node))
            {
                return Conflict(node, $"the machine at {NodeDispute.HolderOf(known.Value)} may still run fenced pods; "
                    + $"wait, or if it is off, run {ShellCommand.Cite($"hive node keep {node} {request.Address}")}");
            }
            // If the node was deleted and registered again, its drone replaces its own session.
            if (lease is { } running && live?.NodeUid == request.NodeUid)
            {
                SessionRecord current = live with { Address = request.Address, Hardware = request.Hardware };
                if (current != live) await PutAsync(node, current, present!.Value.At, cancellation);
                return new SessionAnswer(live.Lease, running.GrantedSeconds);
            }
            Outcome<SessionAnswer?> opened = await GrantAsync(node, request, present?.At ?? Revision.Zero, SecondsAt(at), cancellation);
            if (!opened.TryGet(out SessionAnswer? answer, out error)) return error;
            if (answer is null) continue;
            _fence.Forget(node);
            return answer;
        }
        return StatusErrors.Unavailable("too many drones open a session with this name at the same time");
    }

    private async ValueTask<StatusError> RefuseAsync(Stored<Node> node, NodeCondition dispute, Time now, CancellationToken cancellation)
    {
        bool isShown = NodeDispute.Of(node.Value)?.LastHeartbeatTime is { } last
            && Math.Abs(now.UnixSeconds - last.UnixSeconds) < NodeDispute.HeartbeatSeconds;
        if (!isShown) await new NodeObservations(storage, store).TryWriteAsync(node, dispute, now, cancellation);
        return new StatusError(409, NodeDispute.Type, dispute.Message);
    }

    private ValueTask<Outcome<ApplyResult>> PutAsync(
        string node, SessionRecord record, Revision expected, CancellationToken cancellation) =>
        store.MutateAsync(new MutateCommand(Put(node, record, expected)) { IsEssential = true }, cancellation);

    private static TxnOperation Put(string node, SessionRecord session, Revision expected) => new(
        [new Comparison(CompareTarget.Mod, CompareResult.Equal, Key(node), Number: expected.Value)],
        [new PutOperation(Key(node), EndpointJson.Write(session), session.LeaseId)], []);

    private bool HasVolumes(StoreSnapshot at, string node) =>
        storage.Scan<PersistentVolume>(at, "").Any(volume => HasDataOn(volume, node));

    /// <summary>A standby counts too, because an old copy of its machine could be promoted.</summary>
    private static bool HasDataOn(PersistentVolume volume, string node) =>
        LocalStorage.NodeOf(volume) == node || StandbyStorage.RecordOf(volume)?.Nodes.Contains(node) == true;

    private bool HasFencedPods(StoreSnapshot at, string node) =>
        storage.Scan<Pod>(at, "").Any(pod => pod.Spec.NodeName == node && Fencing.IsFenced(pod));

    private static long SecondsAt(StoreSnapshot at) => StoredSettings.Read(at).Get(SettingTable.NodeTimeout);

    /// <summary>Null if another drone was faster.</summary>
    private async ValueTask<Outcome<SessionAnswer?>> GrantAsync(
        string node, SessionRequest request, Revision expected, long seconds, CancellationToken cancellation)
    {
        LeaseId lease = store.Identifiers.Lease();
        var session = new SessionRecord(request.NodeUid!, request.BootId!, lease.ToString())
        {
            Address = request.Address,
            Hardware = request.Hardware,
        };
        foreach (Command command in SessionOpening.Commands(queen.OpensSessions, lease, seconds, Put(node, session, expected)))
        {
            Outcome<ApplyResult> applied = command is MutateCommand mutate
                ? await store.MutateAsync(mutate, cancellation)
                : await store.ProposeAsync(command, repeatable: true, cancellation);
            if (!applied.TryGet(out ApplyResult? result, out StatusError? error)) return error;
            if (result.Result is TxnResult { Succeeded: false }) return new Outcome<SessionAnswer?>((SessionAnswer?)null);
            // The first renewal ends the additional time that the leader allows for an opening.
            if (command is SessionOpenCommand) RenewUnawaited(lease);
        }
        return new SessionAnswer(lease.ToString(), seconds);
    }

    private void RenewUnawaited(LeaseId lease) => Observe(queen.RenewSessionAsync(lease, CancellationToken.None).AsTask());

    /// <summary>Renews a session. Zero seconds mean that the session has ended.</summary>
    /// <param name="spread">The advice for <see cref="RenewAnswer.SpreadMilliseconds"/>.</param>
    public async ValueTask<Outcome<RenewAnswer>> RenewAsync(
        string node, RenewRequest request, TimeSpan spread, CancellationToken cancellation)
    {
        if (request.Lease is null || !SessionRecord.TryParseLease(request.Lease, out LeaseId lease))
        {
            return StatusErrors.BadRequest("lease must be the hexadecimal id of the session");
        }
        var held = FindHeld(queen.Store.Snapshot(), node, lease);
        if (held is null)
        {
            // This queen may be behind, so only a fresh state can tell that the session has ended.
            if (!(await store.FreshAsync(cancellation)).TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
            held = FindHeld(at, node, lease);
        }
        if (held is not var (session, writtenAt)) return new RenewAnswer(request.Sequence, 0);
        if (StatusErrors.Outdated(queen.Alarm.Stall) is { } refusal)
        {
            // The drone should take its watches to another queen. The leader still learns that it has called.
            RenewUnawaited(lease);
            return refusal;
        }
        (QueenCode code, long seconds) = await queen.RenewSessionAsync(lease, cancellation);
        if (code == QueenCode.Ok && seconds > 0 && session.Claims?.Count != session.Outlived)
        {
            // The answer does not wait for this write. If the write fails, the next renewal repeats it.
            Observe(PutAsync(node, session with { Outlived = session.Claims?.Count }, writtenAt, CancellationToken.None).AsTask());
        }
        return code switch
        {
            QueenCode.Ok => AddNews(new RenewAnswer(request.Sequence, seconds)
            {
                SpreadMilliseconds = (int)spread.TotalMilliseconds,
                HasSlowDisk = queen.HasSlowDisk,
                SettingsRevision = storage.Local.Get(StoredSettings.Key)?.ModRevision.Value ?? 0,
            }),
            QueenCode.TooManyRequests => StatusErrors.Overloaded,
            _ => StatusErrors.Unavailable($"the lease could not be renewed: {code}"),
        };
    }

    /// <summary>
    /// Finds the node's session if it has this lease, and the node is still the one for which the
    /// session was opened. The drone of a deleted node must be told, even if a new node has the
    /// same name.
    /// </summary>
    private (SessionRecord Record, Revision At)? FindHeld(StoreSnapshot at, string name, LeaseId lease)
    {
        if (Find(at, name) is not { } session || session.Record.LeaseId != lease) return null;
        if (storage.Find<Node>(at, "", name)?.Value is not { } node || node.Metadata.Uid != session.Record.NodeUid) return null;
        return NameClaims.IsPassedOver(node, session.Record.Address ?? NodeDispute.HolderOf(node)) ? null : session;
    }

    private static StatusError Conflict(string node, string why) => StatusErrors.Conflict("nodes/session", "", node, why);
}
