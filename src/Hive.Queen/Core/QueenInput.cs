using System.Collections.Immutable;
using Hive.Histories;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>An input of a queen's core. Only the thread that owns the core handles inputs.</summary>
public abstract record QueenInput
{
    /// <summary>A message arrived from another member.</summary>
    /// <param name="Origin">Where the sender says that it listens.</param>
    public sealed record Message(RaftMessage Content, string? Origin = null) : QueenInput;

    /// <summary>
    /// A caller proposes a command. <paramref name="Payload"/> begins with the
    /// <see cref="ProposalHeader"/> that contains the number.
    /// </summary>
    /// <param name="LeaderOnly">Refuse the proposal if this member does not lead, instead of
    /// forwarding it. Used for control batches.</param>
    public sealed record Propose(ulong Number, ReadOnlyMemory<byte> Payload, bool LeaderOnly) : QueenInput;

    /// <summary>A caller requests a read barrier.</summary>
    public sealed record Read(ulong Number) : QueenInput;

    /// <summary>A caller renews a lease.</summary>
    /// <param name="IsSession">The lease is that of a drone or a queen.</param>
    public sealed record Renew(ulong Number, LeaseId Lease, bool IsSession = false) : QueenInput;

    /// <summary>A caller asks how long a client session still lasts.</summary>
    public sealed record TimeLeft(ulong Number, LeaseId Lease) : QueenInput;

    /// <summary>
    /// A caller requests a leadership transfer. Without a target, the voter with the most complete
    /// log becomes leader.
    /// </summary>
    public sealed record Transfer(ulong Number, MemberId Target) : QueenInput;

    /// <summary>Whether drones can send renewals to this member. Without this input they can.</summary>
    public sealed record ApiChanged(bool IsOpen) : QueenInput;

    /// <summary>A caller changes the membership.</summary>
    public sealed record ChangeMembership(ulong Number, MembershipChange Change) : QueenInput;

    /// <summary>All writes up to this ticket are durable.</summary>
    public sealed record Persisted(PersistTicket Ticket) : QueenInput;

    /// <summary>A received snapshot is durable and installed in the state machine.</summary>
    public sealed record Installed(SnapshotMetadata Snapshot, LogTime? NextDeadline, StoredSessions Sessions) : QueenInput;

    /// <summary>Entries were applied.</summary>
    public sealed record Applied(AppliedBatch Batch) : QueenInput;

    /// <summary>
    /// The state was captured after this entry was applied. Answers
    /// <see cref="CoreReady.CaptureState"/>.
    /// </summary>
    public sealed record StateCaptured(LogIndex Index) : QueenInput;

    /// <summary>
    /// The snapshot requested by <see cref="CoreReady.WriteSnapshot"/> is durable. Null if it
    /// failed.
    /// </summary>
    public sealed record SnapshotTaken(SnapshotMetadata? Snapshot) : QueenInput;

    /// <summary>The transfer of a snapshot to another member has ended.</summary>
    public sealed record SnapshotSent(MemberId To, bool Delivered) : QueenInput;

    /// <summary>The connection to a member broke.</summary>
    public sealed record PeerLost(MemberId Peer) : QueenInput;

    /// <inheritdoc cref="RaftNode.Supersede"/>
    public sealed record Superseded(string Address, ClusterEpoch Epoch) : QueenInput;
}

/// <summary>The result of applying a run of entries.</summary>
/// <param name="Index">The last applied entry.</param>
/// <param name="Bytes">Size of the run, for the snapshot policy.</param>
/// <param name="Own">Results of proposals that this start of this member made, by number.</param>
/// <param name="FirstsOfTerm">The first entries of terms within the run, with the store's revision
/// after each.</param>
/// <param name="NextDeadline">When the store next has something due.</param>
public sealed record AppliedBatch(
    LogIndex Index, long Bytes, ImmutableArray<(ulong Number, ApplyResult Result)> Own,
    ImmutableArray<(Term Term, Revision Revision)> FirstsOfTerm, LogTime? NextDeadline)
{
    public StoredSessions Sessions { get; init; } = StoredSessions.None;
}

/// <summary>The core's answer to the caller with this number.</summary>
/// <param name="Applied">Set for proposals that were applied, otherwise null.</param>
/// <param name="TimeToLiveSeconds">Result of a lease renewal.</param>
/// <param name="Membership">Why a membership change was refused.</param>
public readonly record struct CoreAnswer(
    ulong Number, QueenCode Code, ApplyResult? Applied = null, long TimeToLiveSeconds = 0,
    MembershipOutcome Membership = MembershipOutcome.Ok)
{
    /// <summary>Within the core: a batch was not proposed, because a member joined that cannot apply batches. It is taken apart.</summary>
    internal bool IsUnknownToMembers { get; init; }
}

/// <summary>Leadership began (the revision is set) or ended (the revision is null).</summary>
public readonly record struct ScopeChange(Term Term, Revision? FirstOfTerm);

/// <summary>Work for the shell.</summary>
/// <param name="Raft">Work from consensus; see <see cref="Ready"/>.</param>
/// <param name="Answers">Answers to callers.</param>
/// <param name="Scopes">Changes of leadership, in order.</param>
/// <param name="CaptureState">Capture the current state and report its index.</param>
/// <param name="WriteSnapshot">If not null: write the captured state to a snapshot file with this
/// metadata.</param>
/// <param name="CompactThrough">If not null: the log may now begin after this entry.</param>
public sealed record CoreReady(
    Ready? Raft, ImmutableArray<CoreAnswer> Answers, ImmutableArray<ScopeChange> Scopes, bool CaptureState, SnapshotMetadata? WriteSnapshot,
    LogIndex? CompactThrough);
