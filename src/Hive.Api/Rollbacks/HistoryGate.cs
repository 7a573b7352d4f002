using Hive.Api.Documents;
using Hive.Api.Health;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Histories;
using Hive.Objects.Contracts;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Rollbacks;

/// <summary>What a queen answers to a drone's mark.</summary>
/// <param name="Own">Has a position only if the drone may give up its own for it.</param>
/// <param name="Refusal">Null if the call is served.</param>
internal readonly record struct HistoryVerdict(HistoryMark Own, StatusError? Refusal = null, bool IsFork = false);

/// <summary>
/// Compares the mark in each call of a drone with the store's history. It refuses a drone of a later
/// epoch, and one that has seen lost writes and has not sent its <see cref="ForkReport"/> yet.
/// Drones of earlier releases show no mark, and pass.
/// </summary>
internal sealed class HistoryGate(IQueen queen, StoreClient store, LaterEpochs laterEpochs)
{
    private static readonly StatusError WentBack =
        StatusErrors.Unavailable("the cluster went back to an earlier state; this drone reports that, and then follows it");

    private static readonly StatusError LeftBehind =
        StatusErrors.Unavailable("this queen is from before the recovery or restore that this drone follows; see 'hive why' on it");

    private volatile ParsedHistory? _parsed;

    /// <summary>Names the epoch in each answer to a drone, so that it can also ignore the refusals of an earlier one.</summary>
    public void Announce(ApiRequest request)
    {
        if (!request.Http.Request.Headers.ContainsKey(HistoryMark.Header)) return;
        request.Http.Response.Headers[HistoryMark.Header] = new HistoryMark(queen.Status.Epoch).ToString();
    }

    /// <summary>Returns null if the authenticated request may be served.</summary>
    public async ValueTask<StatusError?> AdmitAsync(ApiRequest request)
    {
        if (request.Authenticated?.NodeName is not { Length: > 0 } node) return null;
        if (HistoryMark.Parse(request.Http.Request.Headers[HistoryMark.Header]) is not { } seen) return null;
        bool isUrgent = DronePaths.IsRenewal(request.Path) || DronePaths.IsFork(request.Path) || HealthEndpoint.Handles(request.Path);
        HistoryVerdict verdict = await JudgeAsync(node, seen, isUrgent, request.Cancellation);
        request.Http.Response.Headers[HistoryMark.Header] = verdict.Own.ToString();
        if (verdict.IsFork) request.Http.Response.Headers[HistoryMark.ForkHeader] = "true";
        return verdict.Refusal;
    }

    /// <param name="isUrgent">True for a call that waits for no read barrier, and that is served in spite of a fork.</param>
    public async ValueTask<HistoryVerdict> JudgeAsync(string node, HistoryMark seen, bool isUrgent, CancellationToken cancellation)
    {
        ClusterEpoch epoch = queen.Status.Epoch;
        var noPosition = new HistoryMark(epoch);
        if (seen.Epoch > epoch)
        {
            if (!queen.IsRebuilding) laterEpochs.Hear(node, seen.Epoch);
            return new HistoryVerdict(noPosition, LeftBehind);
        }
        StoreSnapshot local = queen.Store.Snapshot();
        StoreHistory history = HistoryOf(local);
        bool isWitness = seen.Epoch == epoch && seen.HasPosition;
        if (!isWitness || history.Compare(local, seen).IsContained) return new HistoryVerdict(history.MarkOf(local, epoch));
        if (isUrgent || !BranchKeeper.IsInUse(queen)) return new HistoryVerdict(noPosition);

        // This queen may be behind, so only a fresh state can show a fork.
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return new HistoryVerdict(noPosition, error);
        history = HistoryOf(at);
        if (history.Branches.IsEmpty) return new HistoryVerdict(noPosition, ForkReports.NoBranchYet);
        bool isFork = history.Compare(at, seen).Relation == HistoryRelation.Forked;
        return isFork ? new HistoryVerdict(noPosition, WentBack, IsFork: true) : new HistoryVerdict(history.MarkOf(at, epoch));
    }

    /// <summary>Parses the record only when it has changed, because each renewal needs it.</summary>
    private StoreHistory HistoryOf(StoreSnapshot at)
    {
        ReadOnlyMemory<byte> stored = at.Record(StoreHistory.RecordName)?.Value ?? default;
        if (_parsed is { } known && known.Stored.Equals(stored)) return known.History;
        var history = StoreHistory.Read(at);
        _parsed = new ParsedHistory(stored, history);
        return history;
    }

    private sealed record ParsedHistory(ReadOnlyMemory<byte> Stored, StoreHistory History);
}
