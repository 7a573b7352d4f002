using System.Collections.Immutable;

namespace Hive.Histories;

/// <summary>The writes that one leader of the store, or one writable copy of a volume, has made.</summary>
/// <param name="Id">No other branch has it, also if a machine goes back and repeats its counters.</param>
/// <param name="Base">The last position that the branch shares with the branch before it.</param>
public readonly record struct HistoryBranch(ulong Id, long Base);

/// <summary>
/// What some data descends from: its recent branches, and the position that it has reached in the last
/// one. A position is a log index, a revision or the number of a snapshot. Immutable.
/// </summary>
/// <remarks>
/// A larger position does not make data newer, because a restored machine counts its positions again.
/// Only <see cref="Compare"/> tells whether one holder has the writes of another.
/// </remarks>
public sealed class BranchHistory
{
    /// <param name="branches">Oldest first. Older branches may be left out. A holder may know only its last one.</param>
    /// <param name="end">The last position of the last branch.</param>
    public BranchHistory(ImmutableArray<HistoryBranch> branches, long end)
    {
        Invariant.Check(IsOrdered(branches, end), $"the branches of a history that ends at {end} are out of order");
        Branches = branches;
        End = end;
    }

    public ImmutableArray<HistoryBranch> Branches { get; }

    public long End { get; }

    /// <summary>Returns true if these values form a history. Check values from a file or a peer with it.</summary>
    public static bool IsOrdered(ImmutableArray<HistoryBranch> branches, long end)
    {
        long reached = long.MinValue;
        foreach (HistoryBranch branch in branches)
        {
            if (branch.Base < reached) return false;
            reached = branch.Base;
        }
        return reached <= end;
    }

    /// <summary>Returns the history that the data had at an earlier position.</summary>
    public BranchHistory Through(long position)
    {
        Invariant.Check(position <= End, $"{position} is beyond the end {End}");
        return new BranchHistory([.. Branches.Where(branch => branch.Base < position)], position);
    }

    /// <summary>Tells whether this history has all writes of a holder.</summary>
    public HistoryComparison Compare(BranchHistory holder)
    {
        if (FindLastShared(holder) is not { } shared) return CompareUnrelated(holder);
        if (shared < holder.End) return new HistoryComparison(HistoryRelation.Forked, shared);
        return new HistoryComparison(shared == End ? HistoryRelation.Same : HistoryRelation.Behind, shared);
    }

    /// <summary>Finds the last position of the newest branch that both have. Returns null if they list no common branch.</summary>
    private long? FindLastShared(BranchHistory holder)
    {
        for (int theirs = holder.Branches.Length - 1; theirs >= 0; theirs--)
        {
            int ours = IndexOf(holder.Branches[theirs].Id);
            if (ours >= 0) return Math.Min(EndOfBranch(ours), holder.EndOfBranch(theirs));
        }
        return null;
    }

    /// <summary>A holder whose branch is missing has forked, unless that branch may be older than the kept ones.</summary>
    private HistoryComparison CompareUnrelated(BranchHistory holder)
    {
        bool cannotTell = Branches.IsEmpty || holder.Branches.IsEmpty || holder.End <= Branches[0].Base;
        return new HistoryComparison(cannotTell ? HistoryRelation.Unknown : HistoryRelation.Forked, Shared: null);
    }

    private int IndexOf(ulong id)
    {
        for (int index = Branches.Length - 1; index >= 0; index--)
        {
            if (Branches[index].Id == id) return index;
        }
        return -1;
    }

    private long EndOfBranch(int index) => index + 1 < Branches.Length ? Branches[index + 1].Base : End;
}
