using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Hive.Histories;
using Hive.Objects.Contracts;
using Hive.Store;

namespace Hive.Api.Documents;

/// <summary>The writes of one leader, or those since a rollback was noticed.</summary>
/// <param name="Base">The last revision that the branch shares with the one before it.</param>
/// <param name="BaseTicks">The wall time of that revision. Zero if it is not known.</param>
/// <param name="JumpTo">The revision to which the store jumps because of a rollback. Zero for a leader's first branch.</param>
/// <param name="Epoch">The value of its <see cref="ClusterEpoch"/>.</param>
/// <param name="Leader">The value of the leader's <see cref="MemberId"/>. Zero if it is not known, or a queen has moved since.</param>
internal sealed record StoreBranchEntry(ulong Id, long Base, long BaseTicks, ulong Term, long JumpTo = 0, long Epoch = 0, ulong Leader = 0);

/// <summary>The recent branches of the store, oldest first. They are a side record, so writing them makes no revision.</summary>
internal sealed record StoreHistory(ImmutableArray<StoreBranchEntry> Branches)
{
    /// <summary>A drone that was away for more elections than this is no witness.</summary>
    public const int KeptBranches = 256;

    public static readonly StoreHistory Empty = new([]);

    public static ReadOnlyMemory<byte> RecordName { get; } = "history/branches"u8.ToArray();

    /// <summary>Where the queens were when the last term began. Null if it is not known.</summary>
    public QueenPlaces? Places { get; init; }

    /// <summary>The version of the side record. Zero if there is none.</summary>
    [JsonIgnore]
    public long Version { get; private init; }

    /// <summary>The target of the last jump. Zero if there was none.</summary>
    [JsonIgnore]
    public long JumpTo => Branches.LastOrDefault(branch => branch.JumpTo > 0)?.JumpTo ?? 0;

    /// <summary>A record that does not fit its store counts as empty, and the next leader replaces it.</summary>
    public static StoreHistory Read(StoreSnapshot at)
    {
        if (at.Record(RecordName) is not var (version, value)) return Empty;
        bool isRead = EndpointJson.Read<StoreHistory>(value.Span).TryGet(out StoreHistory? stored, out _);
        bool fits = isRead && !stored!.Branches.IsDefault && BranchHistory.IsOrdered(stored.Outline(), at.Revision.Value);
        return (fits ? stored! : Empty) with { Version = version };
    }

    /// <summary>False between the first entry of a term and the record of its branch. New revisions then seem to be older ones.</summary>
    public bool HasBranchOf(Term term) => Branches is [.., var last] && last.Term == term.Value;

    /// <summary>True from a recovery or restore until its first leader has begun a branch.</summary>
    public bool IsBefore(ClusterEpoch epoch) => (Branches.LastOrDefault()?.Epoch ?? 0) < epoch.Value;

    public bool HasJumpedIn(Term term) => HasBranchOf(term) && Branches[^1].JumpTo > 0;

    /// <summary>
    /// True if the last jump was the answer to the rollback that has lost this forked mark. The mark's
    /// branch proves nothing, because a leader that resumes with its memory keeps its branch.
    /// </summary>
    public bool IsKnownLoss(HistoryMark seen)
    {
        if (Branches.LastOrDefault(branch => branch.JumpTo > 0) is not { } jump || seen.Revision >= jump.JumpTo) return false;
        return seen.WrittenAt.Ticks <= jump.BaseTicks;
    }

    /// <summary>Returns the store's mark. It has no position while the branch of the present term is missing.</summary>
    public HistoryMark MarkOf(StoreSnapshot at, ClusterEpoch epoch) => HasBranchOf(at.AppliedTerm)
        ? new HistoryMark(epoch, Branches[^1].Id, at.Revision.Value, TimeOf(at, at.Revision.Value))
        : new HistoryMark(epoch);

    /// <summary>Tells whether the store has all writes up to a mark of its own epoch.</summary>
    public HistoryComparison Compare(StoreSnapshot at, HistoryMark seen)
    {
        if (!seen.HasPosition) return new HistoryComparison(HistoryRelation.Unknown, Shared: null);
        var holder = new BranchHistory([new HistoryBranch(seen.Branch, Base: 0)], seen.Revision);
        HistoryComparison comparison = new BranchHistory(Outline(), at.Revision.Value).Compare(holder);
        // A leader that resumes with its memory keeps its branch, and makes the same revisions again at other times.
        WallTime written = TimeOf(at, seen.Revision);
        bool isRewritten = written != default && seen.WrittenAt != default && written != seen.WrittenAt;
        return comparison.IsContained && isRewritten ? new HistoryComparison(HistoryRelation.Forked, Shared: null) : comparison;
    }

    /// <summary>Returns the time of the last write that the store shares with a forked mark, or an earlier one. Default: unknown.</summary>
    public WallTime FindForkTime(StoreSnapshot at, HistoryMark seen)
    {
        long shared = Compare(at, seen).Shared ?? long.MaxValue;
        bool isKept = at.RevisionAt(seen.WrittenAt, out Revision before) == StoreError.None;
        WallTime exact = isKept ? TimeOf(at, Math.Min(before.Value, shared)) : default;
        if (exact != default) return exact;
        StoreBranchEntry? next = Branches.LastOrDefault(branch => branch.Base <= shared && branch.BaseTicks <= seen.WrittenAt.Ticks);
        return new WallTime(next?.BaseTicks ?? 0);
    }

    /// <summary>
    /// Returns the history with the queens' present addresses. After a move it forgets the former leaders,
    /// because this may be a copy of the cluster, which must not call the drones of the original.
    /// </summary>
    public StoreHistory SeenFrom(QueenPlaces present)
    {
        if (!present.HasMovedSince(Places)) return this with { Places = present };
        return this with { Places = present, Branches = [.. Branches.Select(branch => branch with { Leader = 0 })] };
    }

    /// <summary>Finds the ended branches whose leaders are not among the running members.</summary>
    public GoneLeaderBranch[] FindBranchesOfGoneLeaders(IReadOnlyCollection<MemberId> running)
    {
        List<GoneLeaderBranch> found = [];
        foreach ((StoreBranchEntry branch, StoreBranchEntry next) in Branches.Zip(Branches.Skip(1)))
        {
            var leader = new MemberId(branch.Leader);
            if (leader.IsNone || running.Contains(leader)) continue;
            found.Add(new GoneLeaderBranch(branch.Id, LastRevision: next.Base));
        }
        return [.. found];
    }

    /// <summary>Returns the command that adds a branch of the store's term. It has no effect if the record has changed.</summary>
    public SetRecordCommand Begin(StoreSnapshot at, ClusterEpoch epoch, MemberId leader, ulong id, Revision after, long jumpTo = 0)
    {
        Invariant.Check(id != 0 && after <= at.Revision);
        long start = Math.Max(after.Value, Branches.LastOrDefault()?.Base ?? 0);
        var branch = new StoreBranchEntry(id, start, TimeOf(at, start).Ticks, at.AppliedTerm.Value, jumpTo, epoch.Value, leader.Value);
        StoreHistory next = this with { Branches = [.. Branches.TakeLast(KeptBranches - 1), branch] };
        return new SetRecordCommand(RecordName, Version, EndpointJson.Write(next)) { IsEssential = true };
    }

    private static WallTime TimeOf(StoreSnapshot at, long revision) => at.StampOf(new Revision(revision))?.Wall ?? default;

    private ImmutableArray<HistoryBranch> Outline() => [.. Branches.Select(branch => new HistoryBranch(branch.Id, branch.Base))];
}
