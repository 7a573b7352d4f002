using System.Collections.Immutable;
using Hive.Histories;
using Hive.Journal;
using Hive.Primitives;
using Hive.Queen.Archive;
using Hive.Queen.Core;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen;

/// <summary>What a surviving member holds, and how its cluster would continue.</summary>
/// <param name="LastIndex">Its last log entry. Among several survivors, choose the one with the
/// highest <paramref name="LastTerm"/>, then the highest index.</param>
/// <param name="LastAt">When that entry was made. Default if the log is empty.</param>
/// <param name="Revision">The store's revision including all of its entries.</param>
/// <param name="GoesOnAt">New revisions will be above this one, so that no client sees the same
/// revision twice.</param>
/// <param name="Forgotten">Members that would be removed.</param>
/// <param name="Damage">What is missing in its own log. Null if the log is complete.</param>
public sealed record RecoveryPlan(
    LogIndex LastIndex, Term LastTerm, WallTime LastAt, Revision Revision, Revision GoesOnAt,
    ImmutableArray<QueenMember> Forgotten, string? Damage)
{
    /// <summary>False while an upgrade is unfinished. Members of the earlier release could not join a cluster with an epoch.</summary>
    public bool BeginsEpoch { get; init; }

    /// <summary>Where the cluster believes the survivor to be. A recovery does not change that.</summary>
    public ImmutableArray<string> PeerUrls { get; init; } = [];
}

/// <summary>
/// Recovery after most members were lost for ever. One survivor becomes the only member, with all
/// of its data. Writes that only the others acknowledged are lost. Writes that were never
/// acknowledged may become visible.
/// </summary>
public static class QueenRecovery
{
    /// <summary>
    /// Reports what would be kept and lost. Changes nothing that a normal start would not change.
    /// </summary>
    /// <param name="options">The options with which the member is started. It must not be running.</param>
    /// <exception cref="QueenStartException">Its directory holds no state, or none that can be
    /// opened.</exception>
    public static RecoveryPlan Inspect(QueenOptions options, WallTime now)
    {
        using QueenStorage storage = Open(options);
        return Survey(storage, options, now).Plan;
    }

    /// <summary>
    /// Makes this member the only one of its cluster, in one durable write. It must not be running.
    /// If that begins an epoch, the other members stop when they reach this one. Add new members
    /// afterwards.
    /// </summary>
    /// <exception cref="QueenStartException">Its directory holds no state, none that can be opened,
    /// or has no space for the recovery.</exception>
    public static RecoveryPlan KeepOnly(QueenOptions options, WallTime now)
    {
        using QueenStorage storage = Open(options);
        (RecoveryPlan plan, Member self, Stamp last, ClusterEpoch known) = Survey(storage, options, now);
        bool made = Raft.Membership.TryCreate([self with { Kind = MemberKind.Voter, Outgoing = false }], out Raft.Membership alone);
        Invariant.Check(made);
        if (plan.BeginsEpoch) alone = alone.InEpoch(known.Next(now));
        Journal.Journal journal = storage.Journal;
        // Use a new term. So an entry that a lost leader made at this index can never be mistaken for this one.
        Term term = journal.HardState.Term.Next;
        LogIndex membershipAt = journal.LastIndex.Next;
        var batch = new JournalBatch();
        batch.Append(new JournalEntry(membershipAt, term, (byte)EntryKind.Membership, last, RaftCodec.Encode(alone)));
        batch.Append(new JournalEntry(membershipAt.Next, term, (byte)EntryKind.Normal, last,
            RevisionAdvance.Encode(options.Self, plan.GoesOnAt)));
        batch.SetHardState(new Journal.HardState(term, options.Self));
        if (journal.Damage is not null) batch.MarkRepaired();
        // A roster from before a loss may be beyond this log, and must still get the epoch.
        storage.Roster.Continue(default);
        bool written = storage.AllowLevelOf(alone) == DiskStatus.Ok
            && journal.Write(batch) == DiskStatus.Ok && storage.Mark.SetCondemned(false) == DiskStatus.Ok
            && storage.Mark.Set(MemberMemory.Intact) == DiskStatus.Ok
            && storage.Roster.Advance(new KnownMembers(new EntryId(membershipAt, term), alone)) == DiskStatus.Ok;
        if (!written) throw new QueenStartException("no space on the disk for the recovery");
        DismissalFile.Delete(options.Disk);
        return plan;
    }

    private static QueenStorage Open(QueenOptions options)
    {
        options = options.FitToDisk();
        if (options.Disk.List("snapshots").Count == 0) throw new QueenStartException("this directory contains no data of a queen");
        return QueenStorage.OpenRemains(options);
    }

    private static (RecoveryPlan Plan, Member Self, Stamp Last, ClusterEpoch LatestEpoch) Survey(
        QueenStorage storage, QueenOptions options, WallTime now)
    {
        Journal.Journal journal = storage.Journal;
        Raft.Membership newest = storage.Metadata.Membership;
        Member? listed = newest.Find(options.Self);
        Stamp last = storage.Store.LastStamp;
        foreach (JournalEntry entry in journal.ReadAll())
        {
            if (entry.Kind == (byte)EntryKind.Membership && RaftCodec.TryReadMembership(entry.Data, out Raft.Membership? membership))
            {
                newest = membership!;
                listed = newest.Find(options.Self) ?? listed;
            }
            last = entry.Stamp;
            Apply(storage.Store, entry);
        }
        Revision revision = storage.Store.Revision;
        Member self = listed ?? new Member(options.Self, MemberKind.Voter, false, default);
        string? damage = journal.Damage is { } hole
            ? $"entries {hole.From} to {hole.To} of its log are damaged and cannot be restored"
            : storage.Mark.IsCondemned ? "its state differed from that of the other members"
            : storage.Memory == MemberMemory.Lost ? "it has lost data, so its log may lack writes that it had acknowledged" : null;
        Term lastTerm = journal.TermAt(journal.LastIndex) ?? storage.Metadata.Term;
        Raft.Membership known = storage.LaterMembers.Members.IsEmpty ? newest : storage.LaterMembers;
        var plan = new RecoveryPlan(
            journal.LastIndex, lastTerm, last.Wall, revision, RevisionAdvance.Past(revision, last.Wall, now),
            [.. MemberAttributes.Describe(known).Where(m => m.Id != options.Self)], damage);
        ClusterEpoch[] epochs = [newest.Epoch, storage.RememberedEpoch, DismissalFile.Read(options.Disk)?.LaterEpoch ?? default];
        bool hasHadEpoch = epochs.Max() != default;
        bool isPartlyUpgraded = known.Members.Any(IsOfEarlierRelease);
        bool beginsEpoch = hasHadEpoch || !isPartlyUpgraded;
        ImmutableArray<string> peerUrls = MemberAttributes.Decode(self.Attributes).PeerUrls;
        return (plan with { BeginsEpoch = beginsEpoch, PeerUrls = peerUrls }, self, last, epochs.Max());
    }

    /// <summary>A member that has not run yet has announced no level.</summary>
    private static bool IsOfEarlierRelease(Member member) =>
        MemberAttributes.Decode(member.Attributes).Entries is > 0 and < (byte)FormatLevel.Histories;

    /// <summary>
    /// Applies the entry in the same way as the member will when it starts. All of its entries
    /// become committed, because no other member is left.
    /// </summary>
    private static void Apply(KeyValueStore store, in JournalEntry entry)
    {
        if (entry.Index <= store.AppliedIndex) return;
        store.Apply(entry.Index, entry.Term, entry.Stamp, AppliedEntry.CommandOf((EntryKind)entry.Kind, entry.Data, out _));
    }
}
