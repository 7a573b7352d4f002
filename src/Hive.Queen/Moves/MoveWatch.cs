using System.Collections.Immutable;
using Hive.Raft;

namespace Hive.Queen.Moves;

/// <summary>A second machine calls in the name of this member's leader, or of one of its followers.</summary>
internal sealed record CopySighting(MemberId Member, string Original, string Copy);

/// <summary>What a member has to report about addresses. Immutable.</summary>
internal sealed record MoveReport(ImmutableArray<CopySighting> Copies, MoveWait? Wait)
{
    public static MoveReport None { get; } = new([], null);
}

/// <summary>
/// Decides when to try a change of addresses. A leader moves a member that is silent at its address
/// and answers at another one. Consensus makes each such change safe, so a wrong guess loses nothing.
/// Pure.
/// </summary>
internal sealed class MoveWatch
{
    private readonly RaftNode _raft;
    private readonly MoveLimits _limits;
    private readonly Callers _callers = new();

    /// <summary>When each member last answered a heartbeat. Heartbeats go only to the address in the membership.</summary>
    private readonly SortedDictionary<MemberId, long> _followed = [];

    /// <summary>Null if only an operator changes addresses.</summary>
    private readonly LeaderSearch? _search;
    private long _now;
    private long _leaderHeard;
    private long _leadsSince;

    /// <param name="configured"><see cref="QueenOptions.PeerAddresses"/>.</param>
    public MoveWatch(RaftNode raft, MoveLimits limits, IReadOnlyDictionary<MemberId, string>? configured, QueenMutant mutant)
    {
        (_raft, _limits) = (raft, limits);
        if (configured?.ContainsKey(raft.Self) != true) return;
        var normalized = configured.ToImmutableSortedDictionary(pair => pair.Key, pair => PeerAddressCodec.Normalize(pair.Value));
        _search = new LeaderSearch(raft, limits, _callers, normalized, mutant);
    }

    public MoveReport Report { get; private set; } = MoveReport.None;

    private bool Leads => _raft.Role == RaftRole.Leader;

    /// <summary>Called for every message. Returns true for a probe, which consensus must not get.</summary>
    public bool TryTake(RaftMessage message, string? origin)
    {
        Caller? caller = origin is null ? null : _callers.Hear(message.From, origin, _now);
        if (message is Heartbeat && message.Term >= _raft.Term) _leaderHeard = _now;
        if (message is HeartbeatResponse && message.Term == _raft.Term) _followed[message.From] = _now;
        bool isBetweenLeaderAndFollower = message is Heartbeat or HeartbeatResponse && message.Term == _raft.Term;
        if (isBetweenLeaderAndFollower) caller?.LastCounted = _now;
        if (AddressProbe.Read(message) is not { } probe) return false;
        if (caller is not null) Take(probe, caller);
        return true;
    }

    public void Tick()
    {
        _now++;
        if (Leads) _leaderHeard = _now;
        else _leadsSince = _now;
        if (_now % _limits.ProbeTicks != 0) return;

        _callers.ForgetSilentSince(_now - _limits.CallerTicks);
        _search?.Step(_now, silence: _now - _leaderHeard);
        foreach (Caller caller in _callers.All)
        {
            bool needsProof = MayTakeOver(caller) || IsUnrecordedLeader(caller);
            if (needsProof) new AddressProbe(AddressProbe.NoPlan).Send(_raft, caller.Member, caller.Origin);
        }
        ImmutableArray<CopySighting> copies = [.. _callers.All.Select(FindOriginal).OfType<CopySighting>()];
        Report = copies.IsEmpty && _search?.Wait is null ? MoveReport.None : new MoveReport(copies, _search?.Wait);
    }

    private void Take(AddressProbe probe, Caller caller)
    {
        if (!probe.IsAnswer)
        {
            bool consents = _search?.ConsentsTo(probe.Plan) == true;
            new AddressProbe(probe.Plan, IsAnswer: true, consents).Send(_raft, caller.Member, caller.Origin);
        }
        else if (probe.Plan != AddressProbe.NoPlan)
        {
            caller.Consent = probe.Consents ? (probe.Plan, _now) : default;
            if (!probe.Consents) caller.LastObjection = _now;
        }
        else if (MayTakeOver(caller))
        {
            Move(caller);
        }
        else if (IsUnrecordedLeader(caller))
        {
            _raft.LeaderAnswersAt(caller.Origin);
        }
    }

    /// <summary>True if the caller leads with an older version, at another address than the membership has.</summary>
    private bool IsUnrecordedLeader(Caller caller)
    {
        bool leads = caller.Member == _raft.Leader && _now - caller.LastCounted <= _limits.RecentTicks;
        if (_search is null || !leads || _raft.Membership.Find(caller.Member) is not { } leader) return false;
        MemberPlace place = PeerAddressCodec.Instance.Read(leader);
        return !place.ReadsReturnAddress && place.Address != caller.Origin;
    }

    /// <summary>If consensus refuses the change, the next probe tries again.</summary>
    private void Move(Caller caller)
    {
        Member moved = PeerAddressCodec.Instance.WithAddress(_raft.Membership.Find(caller.Member)!, caller.Origin);
        ProposeResult result = _raft.ProposeMembership(MembershipChange.Of(new SetAttributes(moved.Id, moved.Attributes)));
        if (result.Outcome == ProposeOutcome.Appended) _followed[moved.Id] = _now;
    }

    private bool MayTakeOver(Caller caller)
    {
        if (_search is null || !Leads) return false;
        long followed = _followed.GetValueOrDefault(caller.Member);
        bool hasRunBesideMember = followed > caller.FirstHeard;
        long silence = _now - Math.Max(_leadsSince, Math.Max(followed, caller.FirstHeard));
        if (silence < (hasRunBesideMember ? _limits.CopySilenceTicks : _limits.SilenceTicks)) return false;
        return _raft.Membership.Find(caller.Member) is { } member && PeerAddressCodec.AddressOf(member) != caller.Origin;
    }

    /// <summary>Finds the machine that counts as the member while this caller runs too. Returns null if there is none.</summary>
    private CopySighting? FindOriginal(Caller caller)
    {
        Caller? original = _callers.Of(caller.Member).Where(other => other.LastCounted is not null).MaxBy(other => other.LastCounted);
        if (original is null || original == caller) return null;
        bool overlap = original.LastCounted > caller.FirstHeard && caller.LastHeard > original.FirstHeard;
        return overlap ? new CopySighting(caller.Member, original.Origin, caller.Origin) : null;
    }
}
