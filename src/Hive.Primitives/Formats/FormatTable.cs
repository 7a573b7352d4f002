using System.Collections.Immutable;

namespace Hive;

/// <summary>A set of things that one byte tells apart in a stored or transmitted format.</summary>
public enum FormatFamily : byte { Command, Guard, Operation, Entry, JournalRecord, StateItem, Message, PeerFrame }

/// <summary>One kind of a family, and the first level that can read it.</summary>
public readonly record struct FormatRow(FormatFamily Family, byte Kind, string Name, FormatLevel Level);

/// <summary>
/// The level of every kind of command, guard, operation, record and message. Readers treat a kind
/// without a row as unknown. A new kind gets a row with a level that has not been released. A new
/// field or option of an existing kind needs a new kind, because older readers would misread it.
/// </summary>
public static class FormatTable
{
    /// <summary>The level of this program.</summary>
    public const FormatLevel Newest = FormatLevel.Histories;

    public static ImmutableArray<FormatRow> Rows { get; } =
    [
        .. Of(FormatFamily.Command, FormatLevel.First, 1, "Mutate", "Compact", "LeaseGrant", "LeaseRevoke", "LeaseRenew", "Tick",
            "ControlBatch", "SetRetention", "SetRecord", "Restore", "AdvanceRevision", "Guarded", "SetBoundedRetention"),
        .. Of(FormatFamily.Command, FormatLevel.Batches, 14, "Batch"),
        .. Of(FormatFamily.Command, FormatLevel.Authors, 15, "AuthoredMutate"),
        .. Of(FormatFamily.Command, FormatLevel.Sessions, 16, "SessionOpen", "SessionAdopt"),
        .. Of(FormatFamily.Command, FormatLevel.Histories, 18, "ClientSessionGrant", "ClientSessionAdopt", "ClientSessionEnd"),
        .. Of(FormatFamily.Guard, FormatLevel.First, 1, "Unchanged", "Incarnation", "Hidden", "Lease", "Record"),
        .. Of(FormatFamily.Guard, FormatLevel.Batches, 6, "Comparison"),
        .. Of(FormatFamily.Guard, FormatLevel.Sessions, 7, "Term"),
        .. Of(FormatFamily.Operation, FormatLevel.First, 1, "Put", "Delete", "Range", "Txn"),
        .. Of(FormatFamily.Entry, FormatLevel.First, 0, "Normal", "Membership", "Empty"),
        .. Of(FormatFamily.JournalRecord, FormatLevel.First, 1, "SegmentStart", "Entry", "HardState", "LogStart", "Damage", "Repaired"),
        .. Of(FormatFamily.StateItem, FormatLevel.First, 1, "Header", "Live", "Past", "Stamp", "Nothing", "Lease", "Hidden", "Request",
            "Trailer", "Record"),
        .. Of(FormatFamily.StateItem, FormatLevel.Sessions, 11, "Session"),
        .. Of(FormatFamily.StateItem, FormatLevel.Histories, 12, "ClientSession"),
        .. Of(FormatFamily.Message, FormatLevel.First, 1, "PreVoteRequest", "PreVoteResponse", "VoteRequest", "VoteResponse",
            "AppendRequest", "AppendResponse", "Heartbeat", "HeartbeatResponse", "InstallSnapshot", "TimeoutNow", "ProposeRequest",
            "ProposeRefused", "ReadIndexRequest", "ReadIndexResponse", "TransferRequest", "LineageRequest", "LineageResponse",
            "CopyRequest", "CopyResponse", "HeartbeatPromise"),
        .. Of(FormatFamily.Message, FormatLevel.Rebuild, 21, "RecallRequest", "RecallResponse"),
        .. Of(FormatFamily.Message, FormatLevel.Sessions, 23, "LagReport", "AddressedPreVoteRequest", "AddressedVoteRequest"),
        .. Of(FormatFamily.Message, FormatLevel.Sessions, 26, "RenewalRequest", "RenewalResponse", "InstallSnapshotWithTerms"),
        .. Of(FormatFamily.Message, FormatLevel.Histories, 29, "LeaseRequest", "LeaseResponse", "HistoryReport"),
        .. Of(FormatFamily.PeerFrame, FormatLevel.First, 1, "Hello", "Welcome", "Message", "SnapshotBegin", "SnapshotChunk",
            "SnapshotEnd", "Request", "Response", "Digest"),
        .. Of(FormatFamily.PeerFrame, FormatLevel.Histories, 10, "Successor"),
    ];

    private static readonly FormatLevel?[] Levels = Index();

    /// <summary>The highest level that a command can need. A cluster at this level needs no check of its commands.</summary>
    public static FormatLevel NewestInCommands { get; } =
        Rows.Where(row => row.Family is FormatFamily.Command or FormatFamily.Guard or FormatFamily.Operation).Max(row => row.Level);

    /// <summary>Null for a kind that this program does not know.</summary>
    public static FormatLevel? LevelOf(FormatFamily family, byte kind) => Levels[((int)family << 8) | kind];

    public static bool Knows(FormatFamily family, byte kind) => LevelOf(family, kind) is not null;

    private static IEnumerable<FormatRow> Of(FormatFamily family, FormatLevel level, byte first, params string[] names) =>
        names.Select((name, i) => new FormatRow(family, (byte)(first + i), name, level));

    private static FormatLevel?[] Index()
    {
        var levels = new FormatLevel?[((int)Rows.Max(row => row.Family) + 1) << 8];
        foreach (FormatRow row in Rows) levels[((int)row.Family << 8) | row.Kind] = row.Level;
        return levels;
    }
}
