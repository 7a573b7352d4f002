namespace Hive.Journal;

/// <summary>
/// The cluster and member to which a journal belongs. Written at the start of every segment and
/// every snapshot. A file with another identity is refused.
/// </summary>
public readonly record struct JournalIdentity(ClusterId Cluster, MemberId Member);

/// <summary>The term and the vote that a member must not forget (Raft, thesis figure 3.1).</summary>
public readonly record struct HardState(Term Term, MemberId Vote);

/// <summary>The last log position that is covered by a snapshot. The log begins after it.</summary>
public readonly record struct LogPosition(LogIndex Index, Term Term);

/// <summary>
/// The end of the log that this member may have acknowledged. Without damage, this is the end of
/// the current log. With damage that is not yet repaired, it is the end before the damage or the
/// current end, whichever is more up-to-date in an election.
/// </summary>
/// <param name="IsKnown">False if the end of the log was lost. Then the index is an upper bound,
/// and the term has no meaning.</param>
public readonly record struct Promise(LogPosition End, bool IsKnown)
{
    /// <summary>
    /// Combines this promise with the current end of the log, while the damage is not yet repaired.
    /// </summary>
    public Promise And(LogPosition end)
    {
        bool beyond = end.Term > End.Term || (end.Term == End.Term && end.Index > End.Index);
        return IsKnown && beyond ? this with { End = end } : this;
    }
}

/// <summary>
/// One entry of the log. The journal does not interpret <see cref="Kind"/> and <see cref="Data"/>.
/// </summary>
public readonly record struct JournalEntry(LogIndex Index, Term Term, byte Kind, Stamp Stamp, ReadOnlyMemory<byte> Data);

/// <summary>A part of the log that was durable once and can no longer be read.</summary>
/// <param name="From">First lost index. No entry from here on was loaded, not even readable ones.</param>
/// <param name="Promise">The last entry that this member may have acknowledged, or an upper bound.
/// If it is not known, the newest term and vote may be lost, too.</param>
/// <param name="Where">Files and offsets, for the log message.</param>
public sealed record JournalDamage(LogIndex From, Promise Promise, string Where)
{
    /// <summary>Highest index that can be lost.</summary>
    public LogIndex To => Promise.End.Index;
}

/// <summary>Why a journal could not be opened.</summary>
public enum JournalOpenCode : byte
{
    Ok = 0,

    /// <summary>The files belong to another cluster or member.</summary>
    WrongIdentity,

    /// <summary>There is not enough disk space to start.</summary>
    NoSpace,

    /// <summary>The files were written by a newer version of Hive.</summary>
    UnknownVersion,
}

/// <summary>The result of opening a journal.</summary>
/// <param name="Existed">False if there was no journal; an empty one has been created.</param>
/// <param name="TornBytes">Bytes of an unfinished write that were removed from the end. They were
/// never acknowledged.</param>
/// <param name="Damage">Not null if durable content is lost; see <see cref="JournalDamage"/>.</param>
public sealed record JournalOpening(
    JournalOpenCode Code, Journal? Journal, bool Existed, long TornBytes, JournalDamage? Damage, string Detail)
{
    /// <summary>True if the journal ends before its <see cref="EndMark"/>: its end is lost, or it is an old copy.</summary>
    public bool EndsBeforeMark { get; init; }

    /// <summary>True if a record states that its writer kept a mark.</summary>
    public bool WasMarked { get; init; }
}
