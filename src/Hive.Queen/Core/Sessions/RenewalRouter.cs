using System.Collections.Immutable;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>How a part of the core proposes commands.</summary>
/// <param name="NextNumber">Returns an unused number for a proposal or a read round.</param>
/// <param name="ProposeAsLeader">Appends the command in the present term, or never.</param>
internal sealed record OwnProposals(Func<ulong> NextNumber, Action<ulong, Command> Propose, Action<ulong, Command> ProposeAsLeader);

/// <summary>
/// Renews ordinary leases by the log, and sessions in the leader's memory. The format level only decides
/// whether a lease may become a session. A session stays one when the level falls, because a member that
/// cannot keep sessions cannot read a state that has one either.
/// </summary>
internal sealed class RenewalRouter
{
    private readonly RaftNode _raft;
    private readonly QueenLimits _limits;
    private readonly OwnProposals _own;
    private readonly Action<CoreAnswer> _answer;
    private readonly LeaseRenewals _leases;
    private readonly LeaseRenewals _adoptions;
    private readonly RenewalForwarder _forwarder;
    private ImmutableSortedDictionary<LeaseId, long> _sessions = ImmutableSortedDictionary<LeaseId, long>.Empty;
    private SessionLeader? _leader;
    private TimeSpan _now;

    public RenewalRouter(RaftNode raft, QueenLimits limits, ulong incarnation, OwnProposals own, Action<CoreAnswer> answer)
    {
        (_raft, _limits, _own, _answer) = (raft, limits, own, answer);
        _leases = new LeaseRenewals(limits, own, leases => new LeaseRenewCommand(leases), AnswerFromLog);
        _adoptions = new LeaseRenewals(limits, own, leases => new SessionAdoptCommand(leases), AnswerFromLog);
        _forwarder = new RenewalForwarder(raft, limits, incarnation, Send, answer);
    }

    /// <inheritdoc cref="QueenInput.ApiChanged"/>
    public bool IsApiOpen { get; set; } = true;

    private SessionLeader? Leader => _leader is { Leads: true } ? _leader : null;

    public void Observe(TimeSpan now)
    {
        _now = now;
        if (_leader is { Leads: false }) _leader = null;
        _leader?.Observe(now, IsApiOpen);
    }

    /// <summary>This member leads, and has applied the first entry of its term.</summary>
    public void Lead()
    {
        _leader = new SessionLeader(_raft, _limits, _now, _own, Send);
        _leader.Follow(_sessions);
    }

    /// <inheritdoc cref="RenewalForwarder.RepeatSoon"/>
    public void RepeatSoon() => _forwarder.RepeatSoon();

    /// <summary>Takes the sessions of the store after a change of the state.</summary>
    public void Follow(ImmutableSortedDictionary<LeaseId, long> sessions)
    {
        if (ReferenceEquals(sessions, _sessions)) return;
        _sessions = sessions;
        _forwarder.Follow(sessions, _now);
        Leader?.Follow(sessions);
    }

    public void Renew(QueenInput.Renew renew, FormatLevel level)
    {
        bool adopts = renew.IsSession && level >= FormatLevel.Sessions;
        if (_sessions.TryGetValue(renew.Lease, out long seconds)) _forwarder.Renew(renew.Number, renew.Lease, seconds);
        else if (adopts) _adoptions.Renew(renew.Number, renew.Lease);
        else _leases.Renew(renew.Number, renew.Lease);
    }

    public void Take(RaftMessage message)
    {
        if (message.To != _raft.Self) return;
        switch (message)
        {
            case HeartbeatResponse: Leader?.Heard(message.From); break;
            case RenewalRequest request: Leader?.Renew(request); break;
            case RenewalResponse response: _forwarder.Take(response); break;
        }
    }

    /// <inheritdoc cref="SessionLeader.TryTake"/>
    public bool TryTake(ReadState round) => _leader?.TryTake(round) == true;

    /// <summary>Takes the result of one of the core's own proposals.</summary>
    public void Take(CoreAnswer answer)
    {
        if (_leases.TryTake(answer) || _adoptions.TryTake(answer)) return;
        Leader?.Take(answer);
    }

    public void Flush()
    {
        _leases.Flush(_now);
        _adoptions.Flush(_now);
        _forwarder.Flush(_now);
        Leader?.Sweep(_now);
    }

    private void AnswerFromLog(LeaseId lease, CoreAnswer answer)
    {
        if (answer.TimeToLiveSeconds != LeaseRenewResult.AskLeader) _answer(answer);
        else if (_sessions.TryGetValue(lease, out long seconds)) _forwarder.Renew(answer.Number, lease, seconds);
        else _answer(answer with { TimeToLiveSeconds = 0 });
    }

    private void Send(RenewalMessage message)
    {
        if (message.To == _raft.Self) Take(message);
        else _raft.Send(message);
    }
}
