namespace Hive.Queen.Storage;

/// <summary>What a member finds at its start.</summary>
/// <param name="HasJournal">There is at least one segment.</param>
/// <param name="HasSnapshots">There is at least one snapshot file, valid or not.</param>
/// <param name="HasBase">A valid snapshot reaches the start of the log.</param>
/// <param name="HadMark">There is a mark of this member, valid or not, or its files show that it had one.</param>
/// <param name="Marked">What the mark says. Null if it is missing or damaged.</param>
/// <param name="IsEndLost">The journal ends before the mark, or damage hides where it ended.</param>
/// <param name="IsCondemned">The mark forbids the use of the files, because their state differed from that of the majority.</param>
/// <param name="CanHavePeers">The member has a port for other members.</param>
internal readonly record struct StartFacts(
    bool HasJournal, bool HasSnapshots, bool HasBase, bool HadMark, MemberMemory? Marked, bool IsEndLost, bool IsCondemned,
    bool CanHavePeers)
{
    public bool IsEmpty => !HasJournal && !HasSnapshots;
}

/// <summary>How a member begins.</summary>
internal enum StartAction : byte
{
    /// <summary>Create an empty state.</summary>
    Begin,

    /// <summary>Continue with the files.</summary>
    Resume,

    /// <summary>Move the files away, and begin with an empty state.</summary>
    Discard,

    /// <summary>Do not start, because no other member can have what is lost.</summary>
    Refuse,
}

/// <summary>
/// Decides from a member's files and its mark how it starts, and whether it may trust its past. If
/// it may not, consensus decides from the answers of the others whether the cluster is new or the
/// member must rebuild (<see cref="Raft.RaftOptions.Memory"/>).
/// </summary>
internal readonly record struct StartDecision(StartAction Action, MemberMemory Memory)
{
    public static StartDecision Of(in StartFacts facts, QueenMutant mutant = QueenMutant.None)
    {
        if (mutant == QueenMutant.EmptyFolderFounds && facts.IsEmpty) return new(StartAction.Begin, MemberMemory.Intact);
        StartAction action = facts.IsEmpty ? StartAction.Begin
            : facts.HasBase && !facts.IsCondemned ? StartAction.Resume : StartAction.Discard;
        MemberMemory memory = action == StartAction.Discard ? MemberMemory.Lost : MemoryOf(facts);
        if (mutant == QueenMutant.MissingMarkTrusted && memory == MemberMemory.Unconfirmed) memory = MemberMemory.Intact;
        if (facts.CanHavePeers) return new(action, memory);
        return memory == MemberMemory.Lost ? new(StartAction.Refuse, memory) : new(action, MemberMemory.Intact);
    }

    private static MemberMemory MemoryOf(in StartFacts facts)
    {
        if (facts.IsEndLost) return MemberMemory.Lost;
        if (facts.IsEmpty)
        {
            bool hasRun = facts.Marked is { } marked ? marked != MemberMemory.Blank : facts.HadMark;
            return hasRun ? MemberMemory.Lost : MemberMemory.Blank;
        }
        if (facts.Marked is { } known) return known;
        // The journal may have been the only file that named the other members.
        if (facts is { HasJournal: false, HadMark: true }) return MemberMemory.Lost;
        // Earlier releases kept no mark, and neither does a folder that was restored from a backup.
        bool neverMarked = facts is { HasJournal: true, HadMark: false };
        return neverMarked ? MemberMemory.Intact : MemberMemory.Unconfirmed;
    }
}
