using System.Collections.Immutable;

namespace Hive.Store;

/// <summary>A key and its value at <see cref="ModRevision"/>.</summary>
/// <param name="Version">Number of puts since the key was created. The first put has 1.</param>
public sealed record KeyValue(
    ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value, Revision CreateRevision, Revision ModRevision, long Version, LeaseId Lease);

/// <summary>
/// Why the state machine refused a command. The etcd server has one gRPC code and text for each.
/// </summary>
public enum StoreError : byte
{
    None = 0,
    EmptyKey,
    KeyNotFound,
    ValueProvided,
    LeaseProvided,
    TooManyOperations,
    DuplicateKey,
    InvalidSortOption,
    Compacted,
    FutureRevision,
    LeaseNotFound,
    LeaseExists,
    LeaseTimeToLiveTooLarge,
    NoSpace,
    /// <summary>
    /// The term of a control batch differs from the term of its log entry: its author no longer
    /// leads.
    /// </summary>
    Fenced,
    /// <summary>The entry does not contain a command that this version knows.</summary>
    Malformed,
    /// <summary>The range of a restore was changed after the revision that the caller saw.</summary>
    RangeChanged,
    /// <summary>
    /// A restore would examine or change more than <see cref="StoreLimits"/> allows in one entry.
    /// </summary>
    RangeTooLarge,
    /// <summary>
    /// The guard of a <see cref="GuardedCommand"/> did not hold when the command was applied.
    /// </summary>
    GuardFailed,
}

/// <summary>The result of one <see cref="Operation"/>.</summary>
public abstract record OperationResult;

/// <param name="Count">Number of keys in the range, without the limit.</param>
/// <param name="More">True if the limit removed keys from the answer.</param>
public sealed record RangeResult(ImmutableArray<KeyValue> Kvs, bool More, long Count) : OperationResult;

public sealed record PutResult(KeyValue? Previous) : OperationResult
{
    internal static readonly PutResult NothingBefore = new((KeyValue?)null);
}

public sealed record DeleteResult(long Deleted, ImmutableArray<KeyValue> Previous) : OperationResult;

/// <param name="Responses">The result of each step of the executed branch, with the store's
/// revision at that step.</param>
public sealed record TxnResult(bool Succeeded, ImmutableArray<(OperationResult Result, Revision Revision)> Responses) : OperationResult;

/// <summary>Answer of grant and revoke.</summary>
public sealed record LeaseResult(LeaseId Lease, long TimeToLiveSeconds) : OperationResult;

/// <summary>
/// The result of a renewal: for each lease, in order, its granted TTL in seconds, or 0 if it is
/// unknown or has ended.
/// </summary>
public sealed record LeaseRenewResult(ImmutableArray<long> TimeToLiveSeconds) : OperationResult
{
    /// <summary>Stands in place of the TTL of a session. Only the leader can renew a session.</summary>
    public const long AskLeader = -1;
}

/// <summary>The result of <see cref="SetRecordCommand"/>.</summary>
/// <param name="Taken">False if the record had another version; then nothing changed.</param>
/// <param name="Version">The record's version after the command.</param>
public sealed record RecordResult(bool Taken, long Version) : OperationResult;

/// <summary>The result of <see cref="RestoreCommand"/>.</summary>
/// <param name="Put">Number of keys written with their old content.</param>
/// <param name="Deleted">Number of keys that did not exist at the old revision.</param>
/// <param name="LeftAlone">Number of keys that differ but were not restored, because their lease
/// has ended.</param>
public sealed record RestoreResult(long Put, long Deleted, long LeftAlone) : OperationResult;

/// <summary>The outcome of one transaction in a control batch.</summary>
public enum DecisionOutcome : byte { Committed, Conflict, Fenced, Refused }

public sealed record ControlBatchResult(ImmutableArray<DecisionOutcome> Outcomes) : OperationResult;

/// <summary>The result of a <see cref="BatchCommand"/>: the results of its commands, in order.</summary>
public sealed record CommandResults(ImmutableArray<ApplyResult> Results) : OperationResult;

/// <summary>The result of applying one log entry.</summary>
/// <param name="Revision">The store's revision after the entry.</param>
public sealed record ApplyResult(LogIndex Index, Term Term, Revision Revision, StoreError Error, OperationResult? Result);
