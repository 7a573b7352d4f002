using System.Collections.Immutable;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// The part of a <see cref="SessionLeader"/> that serves client sessions, under the same promise. It also
/// says how long a session still lasts, and that a lease is no session.
/// </summary>
internal sealed class ClientSessionLeader(
    RaftNode raft, SessionClock clock, ClientSessionTable table, OwnProposals own, Action<RenewalMessage> send)
{
    private readonly Dictionary<ulong, LeaseRequest> _unconfirmed = [];
    private readonly Queue<(LogIndex Needed, LeaseRequest Request)> _awaitingStore = new();
    private readonly Dictionary<ulong, ClientSessionEndCommand> _ends = [];
    private readonly List<ClientSessionEndCommand> _failedEnds = [];

    public bool IsEmpty => table.IsEmpty;

    public void Follow(StoredSessions stored) => table.Follow(stored, clock.Elapsed);

    public void Take(LeaseRequest request)
    {
        // Otherwise a session could expire during the read round.
        if (request.Renews)
        {
            foreach (LeaseId lease in request.Sessions) _ = table.TryRenew(lease, clock.Elapsed);
        }
        ulong round = own.NextNumber();
        _unconfirmed.Add(round, request);
        raft.ReadIndex(round);
    }

    /// <inheritdoc cref="SessionLeader.TryTake"/>
    public bool TryTake(ReadState round)
    {
        if (!_unconfirmed.Remove(round.Number, out LeaseRequest? request)) return false;
        if (!round.Refused) Answer(request, round.Index);
        return true;
    }

    /// <summary>Takes the result of a proposal.</summary>
    public void Take(CoreAnswer answer)
    {
        bool isOwn = _ends.Remove(answer.Number, out ClientSessionEndCommand? end);
        if (isOwn && answer.Code != QueenCode.Ok) _failedEnds.Add(end!);
    }

    public void Flush()
    {
        while (_awaitingStore.TryPeek(out var waiting) && waiting.Needed <= raft.AppliedIndex)
        {
            _awaitingStore.Dequeue();
            Answer(waiting.Request, waiting.Needed);
        }
        while (_ends.Count + _failedEnds.Count < SessionLimits.EndsInFlight && table.TakeExpired(clock.Elapsed) is { } end) Propose(end);
    }

    public void RepeatFailedEnds()
    {
        ClientSessionEndCommand[] open = [.. _failedEnds.Where(end => table.Has(end.Lease, end.Opened))];
        _failedEnds.Clear();
        foreach (ClientSessionEndCommand end in open) Propose(end);
    }

    private void Propose(ClientSessionEndCommand end)
    {
        ulong number = own.NextNumber();
        _ends.Add(number, end);
        own.ProposeAsLeader(number, end);
    }

    /// <summary>Known sessions wait for no disk. An unknown one may be in an entry that this member has not applied yet.</summary>
    /// <param name="committed">The commit index of the request's read round.</param>
    private void Answer(LeaseRequest request, LogIndex committed)
    {
        bool isCurrent = raft.AppliedIndex >= committed;
        var leases = ImmutableArray.CreateBuilder<LeaseId>();
        var seconds = ImmutableArray.CreateBuilder<long>();
        var unknown = ImmutableArray.CreateBuilder<LeaseId>();
        foreach (LeaseId lease in request.Sessions)
        {
            bool isRefused = request.Renews && !table.TryRenew(lease, clock.Elapsed);
            TimeSpan? left = table.TimeLeft(lease, clock.Elapsed);
            // The renewal of an expired session is repeated until its end is applied, because the next leader may keep it.
            if (isRefused && left is not null) continue;
            if (left is null && !isCurrent)
            {
                unknown.Add(lease);
                continue;
            }
            leases.Add(lease);
            seconds.Add(left is { } known ? known.Ticks / TimeSpan.TicksPerSecond : LeaseResponse.NoSession);
        }
        bool waits = unknown.Count > 0 && _awaitingStore.Count < SessionLimits.RequestsAwaitingStore;
        if (waits) _awaitingStore.Enqueue((committed, request with { Sessions = unknown.DrainToImmutable() }));
        if (leases.Count == 0) return;
        send(new LeaseResponse(raft.Self, request.From, request.Batch, leases.DrainToImmutable(), seconds.DrainToImmutable()));
    }
}
