namespace Hive.Raft;

/// <summary>
/// Makes the <see cref="LogSummary"/> of this member. It keeps the terms of the committed entries, so
/// that an election reads nothing from the disk.
/// </summary>
internal sealed class LogSummarizer(RaftCore core)
{
    private TermHistory? _committedTerms;
    private LogIndex _through;

    /// <summary>Notes a newly committed term while its first entry is still in memory.</summary>
    public void Tick()
    {
        if (core.Log.IsInstalling) return;
        if (core.Log.TermAt(core.Log.Commit) != _committedTerms?.LastTerm) Advance();
    }

    /// <summary>Returns null while a snapshot replaces the log.</summary>
    public LogSummary? Summarize()
    {
        RaftLog log = core.Log;
        if (log.IsInstalling) return null;
        TermHistory branches = Advance().Continue(log, _through, log.LastIndex);
        LogIndex committed = FindCommitted();
        Membership members = log.Memberships.At(committed);
        LogIndex membersSince = log.Memberships.SameMembersSince(committed);
        return new LogSummary(core.Term, core.Leader, branches, log.LastIndex, committed, members, membersSince);
    }

    private TermHistory Advance()
    {
        RaftLog log = core.Log;
        if (_committedTerms is null || _through < log.Snapshot.Index)
        {
            _committedTerms = TermHistory.Of(log.Snapshot);
            _through = log.Snapshot.Index;
        }
        _committedTerms = _committedTerms.Continue(log, _through, log.Commit);
        _through = log.Commit;
        return _committedTerms;
    }

    /// <summary>The last entry that is known to be committed. The entry that begins an epoch is, because it needs no quorum.</summary>
    public LogIndex FindCommitted()
    {
        RaftLog log = core.Log;
        LogIndex committed = log.Commit;
        LogIndex applied = core.Options.AppliedBefore.Index;
        if (core.IsWhole && applied > committed && log.Matches(applied, core.Options.AppliedBefore.Term)) committed = applied;
        LogIndex epochBegan = log.Memberships.EpochSince;
        return epochBegan > committed ? epochBegan : committed;
    }
}
