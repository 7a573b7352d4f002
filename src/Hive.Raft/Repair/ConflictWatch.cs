namespace Hive.Raft;

/// <summary>
/// Notices a leader that lacks an entry which this member knows to be committed. Raft excludes that,
/// unless another member went back in time. This log may then be the only one with acknowledged writes.
/// </summary>
internal sealed class ConflictWatch(RaftCore core)
{
    private Term _settledTerm;
    private WallTime _settledTermBegan;

    /// <summary>The newest committed entry that the leader lacks. Once it is set, the member takes no more messages.</summary>
    public EntryId? Contradicted { get; private set; }

    /// <summary>Returns false if the message must not be handled.</summary>
    public bool Admit(RaftMessage message)
    {
        if (Contradicted is not null) return false;
        if (message is not (AppendRequest or InstallSnapshot) || !core.IsWhole) return true;
        EntryId settled = NewestCommitted;
        bool contradicts = message switch
        {
            AppendRequest append => Contradicts(append, settled),
            InstallSnapshot install => Contradicts(install.Snapshot, settled),
            _ => false,
        };
        if (contradicts) Contradicted = settled;
        return !contradicts;
    }

    /// <summary>The newest entry that this member knows to be committed. Zero while its own log is in doubt.</summary>
    public SettledEntry Settled
    {
        get
        {
            EntryId newest = NewestCommitted;
            if (newest.Term != _settledTerm) _settledTermBegan = TermHistory.FindBegin(core.Log, newest);
            _settledTerm = newest.Term;
            return new SettledEntry(newest, _settledTermBegan);
        }
    }

    private EntryId NewestCommitted
    {
        get
        {
            if (!core.IsWhole) return default;
            LogIndex commit = core.Log.Commit;
            if (core.Options.AppliedBefore.Index > commit) return core.Options.AppliedBefore;
            return core.Log.TermAt(commit) is { } term ? new EntryId(commit, term) : default;
        }
    }

    private bool Contradicts(AppendRequest append, EntryId settled)
    {
        if (Contradicts(append.PreviousIndex, append.PreviousTerm, settled)) return true;
        foreach (Entry entry in append.Entries)
        {
            if (entry.Index > settled.Index) return false;
            if (Contradicts(entry.Index, entry.Term, settled)) return true;
        }
        return false;
    }

    private bool Contradicts(SnapshotMetadata snapshot, EntryId settled) =>
        snapshot.Replaces(Settled) || Contradicts(snapshot.Index, snapshot.Term, settled);

    /// <summary>Terms never decrease along a log, so an entry can also contradict a compacted one.</summary>
    private bool Contradicts(LogIndex index, Term term, EntryId settled)
    {
        if (index > settled.Index) return term < settled.Term;
        return core.Log.TermAt(index) is { } own ? own != term : term > settled.Term;
    }
}
