using Hive.Journal;
using Hive.Raft;
using Hive.Store;
using Hive.Store.Transfer;

namespace Hive.Queen.Storage;

/// <summary>A member's files as it finds them: the newest valid snapshot, loaded into a store, and the open journal.</summary>
/// <param name="Newest">Null if no snapshot is valid.</param>
internal sealed record FoundFiles(SnapshotInfo? Newest, SnapshotMetadata? Metadata, KeyValueStore Store, JournalOpening Opening)
{
    public Journal.Journal Journal => Opening.Journal!;

    /// <summary>True if the snapshot reaches the start of the log, so that no entry between them is missing.</summary>
    public bool HasBase => Newest is not null && Journal.LogStart.Index <= Newest.Position.Index;

    public bool IsEndLost => Opening.EndsBeforeMark || Journal.Damage is { Promise.IsKnown: false };

    /// <summary>Reads the snapshot first, because opening the journal writes to it.</summary>
    /// <exception cref="QueenStartException">The journal belongs to another member or version, or the disk is full.</exception>
    /// <exception cref="UnknownFormatException">A later version wrote the snapshot.</exception>
    public static FoundFiles Open(QueenOptions options, SnapshotFiles snapshots, EndMark mark)
    {
        var damaged = new List<string>();
        SnapshotInfo? newest = snapshots.FindNewest(damaged);
        SnapshotMetadata? metadata = null;
        var store = new KeyValueStore();
        if (newest is not null)
        {
            if (!RaftCodec.TryReadSnapshotMetadata(newest.Header, out metadata)) throw new UnknownFormatException(newest.Path);
            if (newest.Position.Index > LogIndex.Zero) store.Install(Load(snapshots, newest));
        }
        JournalOpening opening = Hive.Journal.Journal.Open(options.Disk, options.Identity, options.JournalLimits, options.Faults, mark);
        if (opening.Journal is null)
        {
            string problem = $"the journal cannot be opened ({opening.Code}): {opening.Detail}";
            throw new QueenStartException(opening.Code == JournalOpenCode.WrongIdentity ? RebuildText.Unusable(problem) : problem,
                isForNow: opening.Code == JournalOpenCode.NoSpace);
        }
        foreach (string name in damaged) options.Log(QueenLogLevel.Error, $"snapshot {name} is damaged and is not used");
        Report(options, opening);
        return new FoundFiles(newest, metadata, store, opening);
    }

    /// <summary>The newest membership in the snapshot or the log. Reads the whole log.</summary>
    public Raft.Membership ReadMembership()
    {
        Raft.Membership newest = Metadata?.Membership ?? Raft.Membership.Empty;
        foreach (JournalEntry entry in Journal.ReadAll())
        {
            bool isNewer = entry.Kind == (byte)EntryKind.Membership && entry.Index > Store.AppliedIndex;
            if (isNewer && RaftCodec.TryReadMembership(entry.Data, out Raft.Membership membership)) newest = membership;
        }
        return newest;
    }

    /// <summary>All checksums are right, so a state that cannot be loaded is of another version.</summary>
    private static StateImport Load(SnapshotFiles snapshots, SnapshotInfo newest) =>
        QueenStorage.Read(snapshots, newest) ?? throw new UnknownFormatException(newest.Path);

    private static void Report(QueenOptions options, JournalOpening opening)
    {
        if (opening.EndsBeforeMark && opening.Existed)
        {
            options.Log(QueenLogLevel.Error, "journal: it ends before its last durable write; its end is damaged, or it is an old copy");
        }
        else if (opening.TornBytes > 0)
        {
            options.Log(QueenLogLevel.Information, $"journal: {opening.TornBytes} bytes of an unfinished write were removed from the end");
        }
        if (opening.Damage is not { } damage) return;
        options.Log(QueenLogLevel.Error,
            $"journal: entries {damage.From} to {damage.To} are damaged ({damage.Where}); " + (damage.Promise.IsKnown
                ? $"this member does not become leader until other members have sent them again. {RebuildText.WithoutCopy}"
                : "the position of the end of the log is lost too"));
    }
}
