using System.Buffers;
using System.Collections.Immutable;
using Hive.Histories;
using Hive.Journal;
using Hive.Primitives;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Store;
using Hive.Store.Transfer;

namespace Hive.Queen.Storage;

/// <summary>
/// The state that a member finds on its disk at start. The newest snapshot is loaded into the
/// store, and the journal begins at a valid position.
/// </summary>
internal sealed class QueenStorage : IDisposable
{
    /// <summary>The name of the mark if the options give it no place outside the folder.</summary>
    private const string OwnMark = "mark";

    private readonly FolderLevel _level;
    private readonly EntryId _appliedBefore;
    private KnownMembers? _remembered;

    private QueenStorage(FoundFiles files, SnapshotFiles snapshots, EndMark mark, Roster roster, FolderLevel level, MemberMemory memory)
    {
        (Journal, Newest, Metadata, Store) = (files.Journal, files.Newest!, files.Metadata!, files.Store);
        (Snapshots, Mark, Roster, _level, Memory) = (snapshots, mark, roster, level, memory);
        LogPosition applied = mark.Applied;
        bool isOfThisLog = memory == MemberMemory.Intact && Journal.TermAt(applied.Index) == applied.Term;
        _appliedBefore = isOfThisLog ? new EntryId(applied.Index, applied.Term) : default;
        if (!isOfThisLog) mark.Applied = default;
        Restart = RestartBarrier.Of(LogEnd, Journal.Damage);
    }

    public Journal.Journal Journal { get; }
    public SnapshotFiles Snapshots { get; }
    public SnapshotInfo Newest { get; }
    public SnapshotMetadata Metadata { get; }
    public KeyValueStore Store { get; }
    public EndMark Mark { get; }
    public Roster Roster { get; }
    public RestartBarrier Restart { get; }

    /// <summary>The level that the folder states. It only rises, so any thread may read it.</summary>
    public FormatLevel Level => _level.Level ?? FormatLevel.First;

    /// <summary>The members of its roster, if that was newer than its log at the start.</summary>
    public Raft.Membership LaterMembers { get; private set; } = Raft.Membership.Empty;

    /// <summary>The epoch of its roster at the start.</summary>
    public ClusterEpoch RememberedEpoch => _remembered?.Membership.Epoch ?? default;

    /// <summary>What the member remembered at its start.</summary>
    public MemberMemory Memory { get; }

    /// <summary>Opens the files, or creates them, as <see cref="StartDecision"/> says.</summary>
    /// <exception cref="QueenStartException">The state belongs to another member or a later version,
    /// or something is lost that no other member can have.</exception>
    /// <exception cref="QueenDismissedException">The cluster has gone on without this member.</exception>
    public static QueenStorage Open(QueenOptions options, Raft.Membership genesis) => Open(options, genesis, facts =>
        DismissalFile.Read(options.Disk) is { } dismissal
            ? throw new QueenDismissedException(dismissal, options)
            : StartDecision.Of(facts, options.Limits.Mutant));

    /// <summary>Opens whatever is left, for an operator who accepts the loss. Discards nothing.</summary>
    public static QueenStorage OpenRemains(QueenOptions options) => Open(options, Raft.Membership.Empty, facts => facts.HasBase
        ? StartDecision.Of(facts with { IsCondemned = false, CanHavePeers = true })
        : throw new QueenStartException("no complete snapshot reaches the start of its log: recover another queen, or restore a backup"));

    /// <summary>Adds to the options what consensus must know about lost or damaged data.</summary>
    public RaftOptions WithDamage(RaftOptions options)
    {
        byte[] marker = new ProposalHeader(options.Self, options.Incarnation, Number: 0).Encode(new TickCommand());
        options = options with { Memory = Memory, Marker = marker, Remembered = _remembered, AppliedBefore = _appliedBefore };
        return Journal.Damage is { Promise: { IsKnown: true, End: var end } }
            ? options with { PromisedEnd = new EntryId(end.Index, end.Term), Acquaintances = FindAcquaintances() }
            : options;
    }

    /// <summary>
    /// Makes durable what must be so before a batch: that the member has got everything back, a new
    /// membership's copy, and the format level of the entries that may follow it.
    /// </summary>
    public DiskStatus Prepare(Ready? ready, bool isRepaired)
    {
        if (isRepaired && Mark.Memory != MemberMemory.Intact && Mark.Set(MemberMemory.Intact) != DiskStatus.Ok) return DiskStatus.NoSpace;
        if (isRepaired) Roster.Continue(LogEnd);
        if (ready is null) return DiskStatus.Ok;
        if (ready.Snapshot is { } snapshot && Allow(snapshot.Membership, snapshot.Index, snapshot.Term) != DiskStatus.Ok)
        {
            return DiskStatus.NoSpace;
        }
        foreach (Entry entry in ready.Entries)
        {
            if (entry.Kind != EntryKind.Membership || !RaftCodec.TryReadMembership(entry.Payload, out Raft.Membership members)) continue;
            if (Allow(members, entry.Index, entry.Term) != DiskStatus.Ok) return DiskStatus.NoSpace;
        }
        return DiskStatus.Ok;
    }

    /// <summary>Lets the mark's next write state how far this member has applied its log.</summary>
    public void NoteApplied()
    {
        LogIndex applied = Store.AppliedIndex;
        // An entry of an older term is safe from every later leader only with an entry of the term that committed it.
        Term term = Journal.HardState.Term;
        if (applied > Mark.Applied.Index && Journal.TermAt(applied) == term) Mark.Applied = new LogPosition(applied, term);
    }

    /// <summary>States durably the format level that a log with this membership needs.</summary>
    public DiskStatus AllowLevelOf(Raft.Membership membership) => _level.Raise(LevelOf(membership));

    private static FormatLevel LevelOf(Raft.Membership membership) =>
        membership.Epoch == default ? MemberAttributes.LevelOf(membership) : FormatLevel.Histories;

    private EntryId LogEnd => new(Journal.LastIndex, Journal.TermAt(Journal.LastIndex) ?? Metadata.Term);

    private DiskStatus Allow(Raft.Membership membership, LogIndex index, Term term) =>
        AllowLevelOf(membership) == DiskStatus.Ok
            ? Roster.Advance(new KnownMembers(new EntryId(index, term), membership))
            : DiskStatus.NoSpace;

    /// <summary>Replaces a missing or damaged roster: from the log if that is whole, otherwise from another member's.</summary>
    private void OpenRoster(KnownMembers? own, FoundFiles files, QueenOptions options)
    {
        bool isWhole = Memory == MemberMemory.Intact && Journal.Damage is null;
        _remembered = own ?? (isWhole ? new KnownMembers(LogEnd, files.ReadMembership()) : Roster.ReadAny());
        if (_remembered is not null && Roster.Advance(_remembered) != DiskStatus.Ok)
        {
            options.Log(QueenLogLevel.Warning, $"no space for the list of members beside {options.MarkPath}: make room on that disk");
        }
        if (isWhole) Roster.Continue(LogEnd);
        else if (_remembered?.At.IsBeyond(LogEnd) == true) LaterMembers = _remembered.Membership;
    }

    private static QueenStorage Open(QueenOptions options, Raft.Membership genesis, Func<StartFacts, StartDecision> decide)
    {
        EndMark? mark = null;
        FoundFiles? files = null;
        try
        {
            var level = FolderLevel.Read(options.Disk, options.Cluster);
            (IDisk outside, string markName) = (options.Mark?.Disk ?? options.Disk, options.Mark?.Name ?? OwnMark);
            var roster = new Roster(outside, markName, options.Cluster);
            KnownMembers? remembered = roster.ReadOwn();
            mark = EndMark.Open(outside, markName, options.Identity);
            var snapshots = new SnapshotFiles(options.Disk, options.Identity, options.JournalLimits, options.Faults);
            files = FoundFiles.Open(options, snapshots, mark);
            var facts = new StartFacts(files.Opening.Existed, snapshots.Files.Any(), files.HasBase,
                HadMark: mark.Exists || level.IsStated || files.Opening.WasMarked, mark.Memory, files.IsEndLost, mark.IsCondemned,
                CanHavePeers: options.PeerListen is not null);
            StartDecision decision = decide(facts);
            if (decision.Action == StartAction.Refuse) throw new QueenStartException(RebuildText.Refusal(facts, options));
            Need(snapshots.Prepare());
            if (decision.Action != StartAction.Resume)
            {
                files.Journal.Dispose();
                Begin(options, genesis, decision, snapshots, mark);
                files = FoundFiles.Open(options, snapshots, mark);
            }
            if (mark.Memory != decision.Memory) Need(mark.Set(decision.Memory));
            if (decision.Memory is MemberMemory.Lost or MemberMemory.Blank) Need(mark.BeginGeneration(options.Disk, options.NextRandom()));
            if (decision.Memory != MemberMemory.Intact) RebuildText.Start(facts, decision, options);
            Need(level.Raise(level.Level ?? FirstLevelOf(files)));
            Need(level.Raise(LevelOf(files.Metadata!.Membership)));
            FinishInstall(files.Journal, files.Newest!.Position);
            var storage = new QueenStorage(files, snapshots, mark, roster, level, decision.Memory);
            storage.OpenRoster(remembered, files, options);
            return storage;
        }
        catch (Exception failure)
        {
            files?.Journal.Dispose();
            mark?.Dispose();
            if (failure is UnknownFormatException) throw new QueenStartException(failure.Message);
            if (failure is IOException or UnauthorizedAccessException) throw new QueenStartException(RebuildText.Unusable(failure.Message));
            throw;
        }
    }

    /// <summary>
    /// The level of a folder that states none. The first release must not open it again: it would
    /// leave this member's announced level standing, and skip the entries that this allows.
    /// </summary>
    private static FormatLevel FirstLevelOf(FoundFiles files) =>
        MemberAttributes.LevelOf(files.ReadMembership()) is > FormatLevel.First and var level ? level : FormatLevel.Rebuild;

    /// <summary>The mark comes first. Otherwise a crash would leave files that seem to hold the member's whole past.</summary>
    private static void Begin(QueenOptions options, Raft.Membership genesis, StartDecision decision, SnapshotFiles snapshots, EndMark mark)
    {
        if (decision.Action == StartAction.Discard && mark.IsCondemned) Need(DivergedFiles.Keep(options.Disk, snapshots, mark));
        else if (decision.Action == StartAction.Discard) Need(SetAside.Move(options.Disk, snapshots, mark));
        else if (decision.Memory == MemberMemory.Lost) Need(mark.SetCondemned(false));
        else Need(mark.Set(MemberMemory.Blank));
        WriteBirth(snapshots, genesis);
    }

    private static void Need(DiskStatus status)
    {
        if (status != DiskStatus.Ok) throw new QueenStartException("no space on the disk to start", isForNow: true);
    }

    /// <summary>All members that any readable record names. Each has the data of the newest record.</summary>
    private ImmutableArray<Member> FindAcquaintances()
    {
        var found = new SortedDictionary<MemberId, Member>();
        foreach (JournalEntry entry in Journal.ReadCopies((byte)EntryKind.Membership))
        {
            if (!RaftCodec.TryReadMembership(entry.Data, out Raft.Membership membership)) continue;
            foreach (Member member in membership.Members) found[member.Id] = member;
        }
        return [.. found.Values];
    }

    public void Dispose()
    {
        Journal.Dispose();
        Mark.Dispose();
    }

    /// <summary>
    /// Reads a snapshot file into a state that a store can install. Null if the file is invalid.
    /// </summary>
    public static StateImport? Read(SnapshotFiles snapshots, SnapshotInfo snapshot)
    {
        using SnapshotReader? reader = snapshots.Open(snapshot.Path);
        if (reader is null) return null;
        var import = new StateImport();
        while (reader.Next() is { } chunk)
        {
            if (!import.Add(chunk)) return null;
        }
        return reader.IsComplete && import.IsComplete ? import : null;
    }

    public static byte[] EncodeHeader(SnapshotMetadata metadata)
    {
        var header = new ArrayBufferWriter<byte>();
        RaftCodec.WriteSnapshotMetadata(metadata, header);
        return header.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Finishes an interrupted installation. A received snapshot becomes durable before the journal
    /// records it, and there may have been a crash in between.
    /// </summary>
    private static void FinishInstall(Journal.Journal journal, LogPosition snapshot)
    {
        bool held = journal.TermAt(snapshot.Index) is { } term ? term == snapshot.Term : snapshot.Index <= journal.LogStart.Index;
        if (held) return;
        var batch = new JournalBatch();
        batch.Reset(snapshot);
        // The snapshot may be durable although the leader's term is not. This member has not voted in that term, so it can
        // adopt it.
        if (snapshot.Term > journal.HardState.Term) batch.SetHardState(new Journal.HardState(snapshot.Term, MemberId.None));
        if (journal.Write(batch) != DiskStatus.Ok) throw new QueenStartException("no space on the disk to start", isForNow: true);
    }

    private static SnapshotInfo WriteBirth(SnapshotFiles snapshots, Raft.Membership genesis)
    {
        using SnapshotWriter writer = snapshots.Begin(default, EncodeHeader(SnapshotMetadata.Genesis(genesis)))
            ?? throw new QueenStartException("no space on the disk to start", isForNow: true);
        return writer.Finish() ?? throw new QueenStartException("no space on the disk to start", isForNow: true);
    }
}
