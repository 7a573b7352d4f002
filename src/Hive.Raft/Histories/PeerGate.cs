using System.Collections.Immutable;
using Hive.Histories;

namespace Hive.Raft;

/// <summary>
/// Lets the request of a leader or a candidate pass only after this member has compared their histories
/// (<see cref="StandingRules"/>). So a machine from the past raises no term here, and gets no vote.
/// </summary>
/// <remarks>
/// A candidate sends its report ahead of its requests, so an election takes no further round trip. A
/// request without a report is held, and the peer is asked. Releases below format level 7 send no
/// reports, so the gate is open while the membership has such a member.
/// </remarks>
internal sealed class PeerGate(RaftCore core)
{
    /// <summary>These limits are in election time-outs.</summary>
    private const int PatienceTimeouts = 2, LongestPauseTimeouts = 8, LastingTimeouts = 12, MemoryTimeouts = 2400;

    private readonly SortedDictionary<MemberId, PeerRecord> _peers = [];
    private readonly LogSummarizer _summarizer = new(core);
    private long _now;

    /// <summary>Once this is set, the member takes no more messages.</summary>
    public Dismissal? Dismissal { get; private set; }

    /// <summary>Set if the leader's history replaces that of this member: the time of the last common entry, or zero.</summary>
    public WallTime? ReplacedAfter { get; private set; }

    /// <summary>The peers that keep being refused, and those of an earlier epoch that have called lately.</summary>
    public ImmutableArray<RefusedPeer> Refused { get; private set; } = [];

    /// <summary>A member that has lost its log still knows the epoch from its roster.</summary>
    public ClusterEpoch Epoch
    {
        get
        {
            ClusterEpoch remembered = core.IsWhole ? default : core.Options.Remembered?.Membership.Epoch ?? default;
            return remembered > core.Membership.Epoch ? remembered : core.Membership.Epoch;
        }
    }

    private int Timeout => core.Options.ElectionTimeoutTicks;

    private bool IsAlone => core.IsWhole && core.Membership.IsSoleVoter(core.Self) && (core.Leader.IsNone || core.Leader == core.Self);

    public void Tick()
    {
        _now++;
        _summarizer.Tick();
        if (Dismissal is null && IsRemovalCommitted()) Dismiss(new Dismissal(LaterEpoch: null, HasOwnWrites: false));
        if (_peers.Count == 0 || _now % core.Options.HeartbeatTicks != 0) return;
        PeerRecord? silent = _peers.Values.FirstOrDefault(peer => _now - peer.LastHeard > MemoryTimeouts * Timeout);
        if (silent is not null) _peers.Remove(silent.Id);
        Refused = [.. _peers.Values.Where(IsWorthReporting).Select(Describe)];
    }

    /// <summary>Tells all members this member's history. Call it before the first request of an election.</summary>
    public void Announce()
    {
        if (!core.Addresses.AllCompareHistories || _summarizer.Summarize() is not { } own) return;
        foreach (Member member in core.Membership.Members)
        {
            if (member.Id != core.Self) core.Outbox.Send(new HistoryReport(core.Self, member.Id, own, WantsAnswer: false));
        }
    }

    /// <summary>Returns false if the message must not be handled.</summary>
    public bool Admit(RaftMessage message, string? origin)
    {
        if (Dismissal is not null || ReplacedAfter is not null) return false;
        if (message is RecallResponse recalled) return !IsOfEarlierEpoch(recalled);
        bool isOfOurLeader = message.From == core.Leader && message.Term <= core.Term;
        if (message.Term == Term.Zero || isOfOurLeader || !ExpectsReportFrom(message.From)) return true;
        if (!IsRequest(message)) return AdmitsAnswer(message);

        PeerRecord peer = Hear(message.From, origin);
        if (AdmitsRequest(peer, message)) return true;
        peer.Held = message;
        long refusedSince = HasCalledLately(peer) ? peer.Refused!.Value.First : _now;
        peer.Refused = (First: refusedSince, Last: _now);
        if (peer.TryAsk(_now, core.Options.HeartbeatTicks, LongestPauseTimeouts * Timeout)) Send(peer, wantsAnswer: true);
        return false;
    }

    /// <summary>Judges a report. Returns the request that has waited for it, if that may now be handled.</summary>
    public RaftMessage? Take(HistoryReport report, string? origin)
    {
        if (_summarizer.Summarize() is not { } own) return null;
        PeerRecord peer = Hear(report.From, origin);
        PeerStanding standing = Judge(own, report);
        peer.Take(report.Log, standing, standing == PeerStanding.Compatible ? default : FindParting(own, report.Log));
        if (report.WantsAnswer) Send(peer, wantsAnswer: false);
        if (standing == PeerStanding.Replaces) ReplacedAfter = peer.PartedAt;
        if (standing == PeerStanding.Excludes) Dismiss(own, report.Log);

        RaftMessage? held = peer.Held;
        peer.Held = null;
        return held is not null && AdmitsRequest(peer, held) ? held : null;
    }

    /// <summary>Ends the part of this member. It acknowledges nothing from now on.</summary>
    public void Dismiss(Dismissal dismissal)
    {
        Dismissal ??= dismissal;
        core.BecomeFollower(core.Term, MemberId.None);
    }

    /// <summary>A member that has lost its data names no epoch, so only an intact one can be known to be earlier.</summary>
    private bool IsOfEarlierEpoch(RecallResponse answer) => answer.Memory == MemberMemory.Intact && answer.Membership.Epoch < Epoch;

    private static bool IsRequest(RaftMessage message) =>
        message is AppendRequest or Heartbeat or InstallSnapshot or TimeoutNow or VoteRequest or PreVoteRequest;

    private bool IsRemovalCommitted() =>
        core.Membership.Find(core.Self) is null && core.Log.Memberships.WasRemovedBy(_summarizer.FindCommitted(), core.Self);

    /// <summary>False if the sender may be a rightful leader of an earlier release, which sends no report.</summary>
    private bool ExpectsReportFrom(MemberId sender)
    {
        if (core.Is(RaftMutant.HistoriesAreNotCompared)) return false;
        bool isMember = core.Membership.Find(sender) is not null;
        bool replaysEarlierEpoch = Epoch > core.Membership.Epoch;
        if (isMember) return core.Addresses.AllCompareHistories || replaysEarlierEpoch;

        bool isUpgraded = core.Addresses.NoneIsOlder || Epoch != default;
        return isUpgraded || IsAlone;
    }

    /// <summary>A member that was just removed may still answer, but a stranger must not raise the term.</summary>
    private bool AdmitsAnswer(RaftMessage answer) => answer.Term <= core.Term || core.Membership.Find(answer.From) is not null;

    private bool AdmitsRequest(PeerRecord peer, RaftMessage request) => peer.StandingIn(request.Term) switch
    {
        PeerStanding.Compatible => true,
        // The refusal of such a request tells its sender that it is deposed.
        PeerStanding.Forked => IsRefusedByTerm(request),
        PeerStanding.Untold => IsSilentVoter(peer),
        _ => false,
    };

    private bool IsRefusedByTerm(RaftMessage request) => request.Term < core.Term || (request.Term == core.Term && !core.Leader.IsNone);

    /// <summary>A voter's link may carry messages in one direction only. The cluster must still work then.</summary>
    private bool IsSilentVoter(PeerRecord peer)
    {
        bool isSilent = _now - peer.UnansweredSince > PatienceTimeouts * Timeout;
        bool wasRefused = peer.Standing is not (PeerStanding.Untold or PeerStanding.Compatible);
        return isSilent && !wasRefused && core.Membership.IsVoter(peer.Id) && Epoch == core.Membership.Epoch;
    }

    private PeerStanding Judge(LogSummary own, HistoryReport report)
    {
        if (core.Is(RaftMutant.HistoriesAreNotCompared)) return PeerStanding.Compatible;
        if (report.Log.Epoch < Epoch) return PeerStanding.Outdated;
        bool hasChangeAfterCommit = core.Log.Memberships.SameMembersSince(own.End) > own.Committed;
        PeerStanding standing = StandingRules.Judge(core.Self, own, IsAlone, hasChangeAfterCommit, report.From, report.Log);
        if (standing == PeerStanding.Replaces && IsAlone && core.Is(RaftMutant.SoleVoterNeverYields)) return PeerStanding.Outdated;
        // A member that rebuilds itself replays old memberships, which say nothing about its place today.
        return standing == PeerStanding.Excludes && !core.IsWhole ? PeerStanding.Compatible : standing;
    }

    private void Dismiss(LogSummary own, LogSummary theirs)
    {
        ClusterEpoch? later = theirs.Epoch > own.Epoch ? theirs.Epoch : null;
        Dismiss(new Dismissal(later, HasOwnWrites: theirs.Lacks(own, own.Committed)));
    }

    private WallTime FindParting(LogSummary own, LogSummary theirs)
    {
        if (theirs.Compare(theirs.End, own, own.End).Shared is not (> 0 and long shared)) return default;
        return core.Log.TimeAt(new LogIndex((ulong)shared));
    }

    private PeerRecord Hear(MemberId member, string? origin)
    {
        if (!_peers.TryGetValue(member, out PeerRecord? peer)) _peers[member] = peer = new PeerRecord(member);
        peer.LastHeard = _now;
        peer.Origin = origin;
        return peer;
    }

    /// <summary>The peer may have moved in a part of the log that this member lacks, so its own address gets a copy.</summary>
    private void Send(PeerRecord peer, bool wantsAnswer)
    {
        if (_summarizer.Summarize() is not { } own) return;
        var report = new HistoryReport(core.Self, peer.Id, own, wantsAnswer);
        string? recorded = core.Router.AddressOf(peer.Id);
        if (recorded is not null || peer.Origin is null) core.Outbox.Send(report);
        if (peer.Origin is not null && peer.Origin != recorded) core.Outbox.Send(report with { Destination = peer.Origin });
    }

    private bool HasCalledLately(PeerRecord peer) => peer.Refused is { } refused && _now - refused.Last <= LastingTimeouts * Timeout;

    /// <summary>A member that merely lags is refused for a moment too, and so is a candidate that cannot hear its leader.</summary>
    private bool IsWorthReporting(PeerRecord peer)
    {
        if (peer.Refused is not var (first, last)) return false;
        bool isStranger = core.Membership.Find(peer.Id) is null;
        if (isStranger && peer.Log?.Epoch < Epoch) return !HasJoinedAgain(peer);
        bool isLasting = HasCalledLately(peer) && last - first >= LastingTimeouts * Timeout;
        bool hasOwnWrites = peer.Standing is PeerStanding.Forked or PeerStanding.Rival;
        bool leads = peer.Log?.Leader == peer.Id;
        return isLasting && (isStranger || hasOwnWrites || leads);
    }

    /// <summary>A machine that joins again gets a new id, and keeps its address.</summary>
    private bool HasJoinedAgain(PeerRecord peer) =>
        peer.Origin is not null && core.Membership.Members.Any(member => core.Addresses.PlaceOf(member.Id).Address == peer.Origin);

    private RefusedPeer Describe(PeerRecord peer) => new(
        peer.Id, peer.Log?.Members.Find(peer.Id), peer.Origin, peer.Standing, peer.Log?.Epoch < Epoch, peer.PartedAt);
}
