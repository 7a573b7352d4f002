using System.Collections.Immutable;

namespace Hive.Store;

/// <summary>
/// A command for the state machine, as stored in a log entry. Each kind has one codec
/// (<see cref="CommandCodec"/>) and one method in <c>CommandExecutor</c>.
/// </summary>
public abstract record Command
{
    /// <summary>True if the command may make the state larger (see <see cref="Operation.Grows"/>).</summary>
    public virtual bool Grows => false;

    /// <summary>
    /// True if the command is proposed even when the store is full, because it is a step of a
    /// deletion or keeps a session alive. Not part of the log entry.
    /// </summary>
    public bool IsEssential { get; init; }
}

/// <summary>A put, delete or transaction of a user.</summary>
/// <param name="RequestId">If not zero, a repeated request with the same id gets the first answer
/// and changes nothing, as long as the answer is remembered.</param>
/// <param name="Bumps">Hidden counters (node epochs, index buckets) that are set to the new
/// revision if the operation changes something.</param>
public sealed record MutateCommand(
    Operation Operation, UInt128 RequestId = default, ImmutableArray<ReadOnlyMemory<byte>> Bumps = default) : Command
{
    public override bool Grows => Operation.Grows;

    /// <summary>Null if unknown. Needs <see cref="Store.Author.Level"/>.</summary>
    public Author? Author { get; init; }
}

/// <summary>Removes history before <paramref name="At"/>.</summary>
public sealed record CompactCommand(Revision At) : Command;

/// <summary>
/// Grants a lease. The proposer chooses the id, because the state machine must not use random
/// numbers.
/// </summary>
public sealed record LeaseGrantCommand(LeaseId Lease, long TimeToLiveSeconds) : Command
{
    /// <summary>Whether the lease is a <see cref="ClientSession"/> from its beginning.</summary>
    public bool IsClientSession { get; init; }

    public override bool Grows => true;
}

/// <summary>Ends a lease and deletes its keys, in one revision.</summary>
public sealed record LeaseRevokeCommand(LeaseId Lease) : Command;

/// <summary>
/// Renews several leases at the entry's time. Members propose this only below <see cref="ClientSession.Level"/>.
/// </summary>
public sealed record LeaseRenewCommand(ImmutableArray<LeaseId> Leases) : Command;

/// <summary>
/// Advances log time, so that leases and upkeep can become due. A leader proposes it when a
/// deadline has passed.
/// </summary>
public sealed record TickCommand : Command;

/// <summary>
/// Writes a side record, such as users and roles or alarms. Side records have no revision, history
/// or watch. The write takes effect only if the record still has the expected version (0: absent),
/// so a read and a later write need no lock. An empty value removes the record.
/// </summary>
public sealed record SetRecordCommand(ReadOnlyMemory<byte> Name, long ExpectedVersion, ReadOnlyMemory<byte> Value) : Command;

/// <summary>
/// Restores the keys of a range to their state at a kept revision. All changes are one revision; if
/// the restore is refused, nothing changes. A key whose lease has ended since is not restored. The
/// log entry is small for any range, because each member finds the differences in its own history.
/// </summary>
/// <param name="RangeEnd">See <see cref="RangeQuery.RangeEnd"/>.</param>
/// <param name="To">The revision to restore.</param>
/// <param name="UnchangedSince">If not zero, the restore is refused if any key of the range changed
/// after this revision, which is the state that the caller saw. So a repeated restore does no
/// harm.</param>
public sealed record RestoreCommand(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> RangeEnd, Revision To, Revision UnchangedSince) : Command
{
    public override bool Grows => true;
}

/// <summary>
/// Raises the store's revision without changing a key, and forgets all history before it. Needed
/// when the state may lack revisions that clients have already seen: after a restore from a backup,
/// or if only a minority of the members was left. Then no client sees the same revision with other
/// content, and older watches are told that their revision is compacted. Does nothing if the
/// revision is not above the current one.
/// </summary>
public sealed record AdvanceRevisionCommand(Revision To) : Command;

/// <summary>Changes how much history is kept.</summary>
public sealed record SetRetentionCommand(Retention Retention) : Command;

/// <summary>
/// Decisions of the control plane. The whole batch is refused unless
/// <see cref="DecisionHeader.Leadership"/> equals the term of its log entry. Then each transaction
/// succeeds or fails separately, in order. All that commit share one revision.
/// </summary>
public sealed record ControlBatchCommand(DecisionHeader Header, ImmutableArray<GuardedTransaction> Transactions) : Command;

/// <summary>Who made a decision, from which state, and with which rules.</summary>
/// <param name="Sequence">Number of the batch within its term.</param>
/// <param name="ReadAt">The revision on which the decision is based.</param>
/// <param name="RulesVersion">Version of the scheduler's rules, so that <c>hive why</c> can repeat
/// the decision.</param>
public readonly record struct DecisionHeader(Term Leadership, long Sequence, Revision ReadAt, Stamp DecidedAt, uint RulesVersion);

/// <summary>One decision. Its writes are executed only if all guards hold.</summary>
public sealed record GuardedTransaction(
    ImmutableArray<Guard> Guards, ImmutableArray<Operation> Writes, ImmutableArray<ReadOnlyMemory<byte>> Bumps);

/// <summary>
/// A command that was allowed based on what the proposer knew. It is executed only if the guard
/// still holds. Otherwise it changes nothing and fails with <see cref="StoreError.GuardFailed"/>;
/// the proposer checks again and may repeat it.
/// </summary>
/// <param name="Inner">Any other kind of command.</param>
public sealed record GuardedCommand(Guard Guard, Command Inner) : Command
{
    public override bool Grows => Inner.Grows;
}

/// <summary>
/// Commands that arrived at a member together, as one log entry. So they are replicated and written
/// once. Each command takes effect separately and in order: it has its own revision and result, and
/// sees the effects of the earlier ones. They share only the index, the term and the time.
/// </summary>
/// <param name="Commands">At least one encoded command. A batch in a batch is malformed.</param>
public sealed record BatchCommand(ImmutableArray<ReadOnlyMemory<byte>> Commands) : Command
{
    public override bool Grows => true;
}

/// <summary>A condition on which a decision depends.</summary>
public abstract record Guard
{
    /// <summary>The key still has this mod revision. Zero means that it is absent.</summary>
    public sealed record Unchanged(ReadOnlyMemory<byte> Key, Revision ModifiedAt) : Guard;

    /// <summary>
    /// The key has not been deleted and created again: its create revision is the same. This
    /// corresponds to "same UID".
    /// </summary>
    public sealed record SameIncarnation(ReadOnlyMemory<byte> Key, Revision CreatedAt) : Guard;

    /// <summary>
    /// The hidden counter (node epoch, index bucket) was last changed at this revision. Zero means
    /// never.
    /// </summary>
    public sealed record HiddenUnchanged(ReadOnlyMemory<byte> Hidden, Revision BumpedAt) : Guard;

    /// <summary>
    /// A comparison of a transaction is true. For conditions about more than one key, such as
    /// "nothing in this range was written since".
    /// </summary>
    public sealed record Holds(Comparison Comparison) : Guard;

    /// <summary>The lease exists, or does not exist.</summary>
    public sealed record LeaseIs(LeaseId Lease, bool Alive) : Guard;

    /// <summary>The side record has this version. Zero means that it is absent.</summary>
    public sealed record RecordIs(ReadOnlyMemory<byte> Name, long Version) : Guard;

    /// <summary>The command's entry has this term. So a write of a deposed leader has no effect.</summary>
    public sealed record TermIs(Term Term) : Guard
    {
        public const FormatLevel Level = FormatLevel.Sessions;
    }
}
