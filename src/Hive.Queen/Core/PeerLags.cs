using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Compares this member with the other voters. It asks them only while its own work is late, so a
/// healthy cluster sends no reports. All times are in ticks.
/// </summary>
internal sealed class PeerLags(RaftNode raft, QueenLimits limits, ClusterLevel cluster)
{
    /// <summary>The lag of a member that cannot serve at all.</summary>
    public const long Endless = int.MaxValue;

    private readonly Dictionary<MemberId, (long Lag, long Heard)> _reports = [];
    private long _now;
    private long _nextQuestion;
    private long _own = Endless;

    /// <summary>True if the members with a known lag are a majority together with this one.</summary>
    public bool KnowsQuorum =>
        raft.Membership.Quorum.Tally(id => id == raft.Self || LagOf(id) is not null) == VoteOutcome.Won;

    private bool AllReport => cluster.Level >= FormatLevel.Sessions;

    /// <param name="own">The lag that this member reports.</param>
    /// <param name="isLate">True if this member needs the reports of the others.</param>
    public void Tick(long own, bool isLate)
    {
        Invariant.Check(own >= 0);
        _now++;
        _own = own;
        if (!isLate || _now < _nextQuestion || !AllReport) return;
        _nextQuestion = _now + limits.LagQuestionTicks;
        foreach (MemberId voter in raft.Membership.Voters)
        {
            if (voter != raft.Self) raft.ReportLag(voter, (ulong)own, wantsAnswer: true);
        }
    }

    public void Take(LagReport report)
    {
        if (raft.IsRebuilding || raft.Membership.Find(report.From) is null) return;
        // Only answers count, because a question may come from a copy of a member.
        if (report.WantsAnswer) raft.ReportLag(report.From, (ulong)_own, wantsAnswer: false);
        else _reports[report.From] = ((long)Math.Min(report.Ticks, Endless), _now);
    }

    /// <summary>
    /// Returns the lag of another member, or null if it has not reported recently. Earlier versions
    /// cannot report, so beside them each member is assumed to be just short of slow.
    /// </summary>
    public long? LagOf(MemberId member)
    {
        if (member == raft.Self) return null;
        if (!AllReport) return limits.SlowWriteTicks;
        if (!_reports.TryGetValue(member, out (long Lag, long Heard) report)) return null;
        return _now - report.Heard <= limits.StallTicks / 2 ? report.Lag : null;
    }

    public bool IsBetter(MemberId member, long ownLag) => LagOf(member) * limits.BetterFactor < ownLag;

    public bool IsAnyBetter(long ownLag) => raft.Membership.Voters.Any(voter => IsBetter(voter, ownLag));
}
