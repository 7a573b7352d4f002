namespace Hive.Histories;

/// <summary>How the data of a holder relates to a history.</summary>
public enum HistoryRelation : byte
{
    /// <summary>The holder is older than the kept branches, or one side has no branches.</summary>
    Unknown,

    /// <summary>Both have the same writes.</summary>
    Same,

    /// <summary>The history has all writes of the holder, and later ones.</summary>
    Behind,

    /// <summary>The holder has writes that the history lacks. A position beyond the end of its branch is such a write.</summary>
    Forked,
}

/// <summary>The result of <see cref="BranchHistory.Compare"/>.</summary>
/// <param name="Shared">The last position that both have. Null if they list no common branch.</param>
public readonly record struct HistoryComparison(HistoryRelation Relation, long? Shared)
{
    /// <summary>True if the history is known to have all writes of the holder.</summary>
    public bool IsContained => Relation is HistoryRelation.Same or HistoryRelation.Behind;
}
