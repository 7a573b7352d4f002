using System.Collections.Immutable;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>How a part of the core proposes commands.</summary>
/// <param name="NextNumber">Returns an unused number for a proposal or a read round.</param>
/// <param name="ProposeAsLeader">Appends the command in the present term, or never.</param>
internal sealed record OwnProposals(Func<ulong> NextNumber, Action<ulong, Command> Propose, Action<ulong, Command> ProposeAsLeader);

/// <summary>
/// Renews sessions in the leader's memory. The renewal of any other lease goes through the log, and makes
/// it a session if the format level allows. A session stays one when the level falls, because a member
/// that cannot keep sessions cannot read a state that has one either.
/// </summary>
internal sealed class RenewalRouter
{
    private readonly RaftNode _raft;
    private readonly QueenLimits _limits;
    private readonly ClusterLevel _cluster;
    private readonly OwnProposals _own;
    private readonly Action<CoreAnswer> _answer;
    private readonly LeaseRenewals _memberAdoptions;
    private readonly LeaseRenewals _clientAdoptions;
    private readonly RenewalForwarder _memberRenewals;
    private readonly RenewalForwarder _clientRenewals;
    private readonly RenewalForwarder _questions;
    private readonly RenewalForwarder[] _forwarders;
    private StoredSessions _stored = StoredSessions.None;
    private SessionLeader? _leader;
    private TimeSpan _now;

    public RenewalRouter(
        RaftNode raft, QueenLimits limits, ClusterLevel cluster, ulong incarnation, OwnProposals own, Action<CoreAnswer> answer)
    {
        (_raft, _limits, _cluster, _own, _answer) = (raft, limits, cluster, own, answer);
        _memberAdoptions = new LeaseRenewals(limits, own, AdoptionForMembers, AnswerFromLog);
        _clientAdoptions = new LeaseRenewals(limits, own, AdoptionForClients, AnswerFromLog);
        _memberRenewals = Forwarder((batch, leases) => new RenewalRequest(raft.Self, raft.Leader, batch, leases), Pass);
        _clientRenewals = Forwarder((batch, leases) => new LeaseRequest(raft.Self, raft.Leader, batch, leases, true), AnswerFromLeader);
        _questions = Forwarder((batch, leases) => new LeaseRequest(raft.Self, raft.Leader, batch, leases, false), Pass);
        _forwarders = [_memberRenewals, _clientRenewals, _questions];

        void Pass(LeaseId _, CoreAnswer result) => answer(result);
        RenewalForwarder Forwarder(Func<ReadContext, ImmutableArray<LeaseId>, RenewalMessage> request, Action<LeaseId, CoreAnswer> take) =>
            new(raft, limits, () => new ReadContext(incarnation, own.NextNumber()), (batch, leases) => Send(request(batch, leases)), take);
    }

    /// <inheritdoc cref="QueenInput.ApiChanged"/>
    public bool IsApiOpen { get; set; } = true;

    private SessionLeader? Leader => _leader is { Leads: true } ? _leader : null;

    private bool OpensClientSessions => _cluster.Level >= ClientSession.Level && _limits.Mutant != QueenMutant.LeasesAreRenewedByLog;

    public void Observe(TimeSpan now)
    {
        _now = now;
        if (_leader is { Leads: false }) _leader = null;
        _leader?.Observe(now, IsApiOpen);
    }

    /// <summary>This member leads, and has applied the first entry of its term.</summary>
    public void Lead() => _leader = new SessionLeader(_raft, _limits, _now, _stored, _own, Send);

    /// <inheritdoc cref="RenewalForwarder.RepeatSoon"/>
    public void RepeatSoon()
    {
        foreach (RenewalForwarder forwarder in _forwarders) forwarder.RepeatSoon();
    }

    /// <summary>Takes the sessions of the store after a change of the state.</summary>
    public void Follow(StoredSessions stored)
    {
        bool haveMembersChanged = !ReferenceEquals(stored.OfMembers, _stored.OfMembers);
        _stored = stored;
        if (haveMembersChanged) _memberRenewals.Follow(stored.OfMembers, _now);
        Leader?.Follow(stored);
    }

    public void Renew(QueenInput.Renew renew)
    {
        // This member's disk may be behind, so only the leader can say that a lease is no client session.
        bool mayBeClientSession = OpensClientSessions || _stored.OfClients.ContainsKey(renew.Lease);
        if (_stored.OfMembers.ContainsKey(renew.Lease)) _memberRenewals.Add(renew.Number, renew.Lease);
        else if (renew.IsSession) _memberAdoptions.Renew(renew.Number, renew.Lease);
        else if (mayBeClientSession) _clientRenewals.Add(renew.Number, renew.Lease);
        else _clientAdoptions.Renew(renew.Number, renew.Lease);
    }

    public void Ask(QueenInput.TimeLeft question) => _questions.Add(question.Number, question.Lease);

    public void Take(RaftMessage message)
    {
        if (message.To != _raft.Self) return;
        switch (message)
        {
            case HeartbeatResponse: Leader?.Heard(message.From); break;
            case RenewalRequest request: Leader?.Renew(request); break;
            case LeaseRequest request: Leader?.Clients.Take(request); break;
            case RenewalResponse response: TakeResponse(response); break;
            case LeaseResponse response: TakeResponse(response); break;
        }
    }

    /// <inheritdoc cref="SessionLeader.TryTake"/>
    public bool TryTake(ReadState round) => _leader?.TryTake(round) == true;

    /// <summary>Takes the result of one of the core's own proposals.</summary>
    public void Take(CoreAnswer answer)
    {
        if (_memberAdoptions.TryTake(answer) || _clientAdoptions.TryTake(answer)) return;
        Leader?.Take(answer);
    }

    public void Flush()
    {
        _memberAdoptions.Flush(_now);
        _clientAdoptions.Flush(_now);
        foreach (RenewalForwarder forwarder in _forwarders) forwarder.Flush(_now);
        Leader?.Sweep(_now);
    }

    private Command AdoptionForMembers(ImmutableArray<LeaseId> leases) =>
        _cluster.Level >= FormatLevel.Sessions ? new SessionAdoptCommand(leases) : new LeaseRenewCommand(leases);

    private Command AdoptionForClients(ImmutableArray<LeaseId> leases) =>
        OpensClientSessions ? new ClientSessionAdoptCommand(leases) : new LeaseRenewCommand(leases);

    private void TakeResponse(RenewalResponse response)
    {
        HashSet<LeaseId> renewed = [.. response.Sessions];
        _memberRenewals.Take(response.Batch, lease => renewed.Contains(lease) ? _stored.OfMembers.GetValueOrDefault(lease) : null);
    }

    private void TakeResponse(LeaseResponse response)
    {
        Dictionary<LeaseId, long?> seconds = [];
        for (int i = 0; i < response.Sessions.Length; i++) seconds[response.Sessions[i]] = response.Seconds[i];
        _clientRenewals.Take(response.Batch, seconds.GetValueOrDefault);
        _questions.Take(response.Batch, seconds.GetValueOrDefault);
    }

    private void AnswerFromLeader(LeaseId lease, CoreAnswer answer)
    {
        if (answer.TimeToLiveSeconds == LeaseResponse.NoSession) _clientAdoptions.Renew(answer.Number, lease);
        else _answer(answer);
    }

    private void AnswerFromLog(LeaseId lease, CoreAnswer answer)
    {
        if (answer.TimeToLiveSeconds != LeaseRenewResult.AskLeader) _answer(answer);
        else if (_stored.OfMembers.ContainsKey(lease)) _memberRenewals.Add(answer.Number, lease);
        else if (_stored.OfClients.ContainsKey(lease)) _clientRenewals.Add(answer.Number, lease);
        else _answer(answer with { TimeToLiveSeconds = 0 });
    }

    private void Send(RenewalMessage message)
    {
        if (message.To == _raft.Self) Take(message);
        else _raft.Send(message);
    }
}
