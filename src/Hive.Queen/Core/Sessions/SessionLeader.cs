using System.Collections.Immutable;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// Renews and ends sessions during one term, once the term's first entry is applied. An answer promises
/// that the session lasts for its full time from the arrival of the request. This leader keeps the
/// promise by its table. A later leader keeps it because it starts its own table after that arrival,
/// which a read round proves before the answer is sent.
/// </summary>
internal sealed class SessionLeader
{
    private readonly RaftNode _raft;
    private readonly QueenMutant _mutant;
    private readonly OwnProposals _own;
    private readonly Action<RenewalMessage> _send;
    private readonly Term _term;
    private readonly SessionClock _clock;
    private readonly SessionTable _table;
    private readonly Dictionary<ulong, RenewalResponse> _unconfirmed = [];
    private readonly Dictionary<ulong, LeaseId> _revocations = [];
    private readonly List<LeaseId> _unrevoked = [];
    private (LogIndex Index, TimeSpan Since) _logEnd;
    private TimeSpan _nextSweep;

    public SessionLeader(
        RaftNode raft, QueenLimits limits, TimeSpan start, StoredSessions stored, OwnProposals own, Action<RenewalMessage> send)
    {
        (_raft, _mutant, _own, _send, _term) = (raft, limits.Mutant, own, send, raft.Term);
        _clock = new SessionClock(raft, limits, start);
        _table = new SessionTable(limits.Mutant);
        _table.Follow(stored.OfMembers, _clock.Elapsed);
        Clients = new ClientSessionLeader(raft, _clock, new ClientSessionTable(stored.OfClients, limits.Mutant), own, send);
    }

    public ClientSessionLeader Clients { get; }

    public bool Leads => _raft.Role == RaftRole.Leader && _raft.Term == _term;

    public void Follow(StoredSessions stored)
    {
        _table.Follow(stored.OfMembers, _clock.Elapsed);
        Clients.Follow(stored);
    }

    public void Heard(MemberId member) => _clock.Heard(member);

    public void Observe(TimeSpan now, bool isApiOpen)
    {
        bool wasInterrupted = _clock.IsInterrupted;
        _clock.Observe(now, isApiOpen);
        if (_clock.IsInterrupted && !wasInterrupted) _table.Extend(_clock.Elapsed);
    }

    public void Renew(RenewalRequest request)
    {
        Invariant.Check(Leads);
        var renewed = ImmutableArray.CreateBuilder<LeaseId>();
        foreach (LeaseId lease in request.Sessions)
        {
            if (_table.TryRenew(lease, _clock.Elapsed)) renewed.Add(lease);
        }
        if (renewed.Count == 0) return;
        var response = new RenewalResponse(_raft.Self, request.From, request.Batch, renewed.DrainToImmutable());
        if (_mutant == QueenMutant.DeposedLeaderRenewsSessions)
        {
            _send(response);
            return;
        }
        ulong round = _own.NextNumber();
        _unconfirmed.Add(round, response);
        _raft.ReadIndex(round);
    }

    /// <summary>Takes the result of a read round. Returns false if the round is not one of this class.</summary>
    public bool TryTake(ReadState round)
    {
        if (!_unconfirmed.Remove(round.Number, out RenewalResponse? response)) return Clients.TryTake(round);
        if (!round.Refused) _send(response);
        return true;
    }

    /// <summary>Takes the result of a proposal. A revocation that may have failed is repeated.</summary>
    public void Take(CoreAnswer answer)
    {
        Clients.Take(answer);
        if (!_revocations.Remove(answer.Number, out LeaseId lease)) return;
        if (answer.Code != QueenCode.Ok) _unrevoked.Add(lease);
    }

    public void Sweep(TimeSpan now)
    {
        Invariant.Check(Leads);
        Clients.Flush();
        if ((_table.IsEmpty && Clients.IsEmpty) || now < _nextSweep) return;
        _nextSweep = now + SessionLimits.SweepEvery;
        _clock.CheckContact();
        Clients.RepeatFailedEnds();
        if (_table.IsEmpty) return;
        List<LeaseId> expired = _table.Expire(_clock.Elapsed);
        expired.AddRange(_unrevoked.Where(_table.HasExpired));
        _unrevoked.Clear();
        foreach (LeaseId lease in expired)
        {
            ulong number = _own.NextNumber();
            _revocations.Add(number, lease);
            _own.ProposeAsLeader(number, new LeaseRevokeCommand(lease));
        }
        RecordTime(now);
    }

    /// <summary>Ends a long pause of the log by a renewal of nothing, which the journal does not seal.</summary>
    private void RecordTime(TimeSpan now)
    {
        if (_logEnd.Index != _raft.LastIndex) _logEnd = (_raft.LastIndex, now);
        if (now - _logEnd.Since < SessionLimits.LongestLogPause) return;
        if (_raft.CommitIndex < _raft.LastIndex) return;
        _own.ProposeAsLeader(_own.NextNumber(), new LeaseRenewCommand([]));
    }
}
