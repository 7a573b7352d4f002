using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// A message between members. <see cref="Term"/> is the sender's term. It is zero for messages that
/// belong to no term, such as forwarded requests.
/// </summary>
public abstract record RaftMessage(MemberId From, MemberId To, Term Term)
{
    /// <summary>
    /// The only address to which the shell may send this. Null: the receiver's address in
    /// <see cref="RaftNode.Reach"/>. It is not encoded.
    /// </summary>
    public string? Destination { get; init; }

    /// <summary>In a request for a vote or a pre-vote: the candidate's address in its own log. The answer goes there.</summary>
    public string? ReturnAddress { get; init; }
}

/// <summary>
/// Asks whether the receiver would vote for the sender in <c>Term</c>, which is one above the
/// sender's own term. Changes nothing at the receiver (thesis §9.6).
/// </summary>
public sealed record PreVoteRequest(MemberId From, MemberId To, Term Term, LogIndex LastIndex, Term LastTerm) : RaftMessage(From, To, Term);

/// <summary>
/// Answer to <see cref="PreVoteRequest"/>. If granted, it carries the requested term; if not, the
/// receiver's own term.
/// </summary>
public sealed record PreVoteResponse(MemberId From, MemberId To, Term Term, bool Granted) : RaftMessage(From, To, Term);

/// <summary>RequestVote (thesis §3.4).</summary>
/// <param name="Transfer">The old leader requested this election, so voters do not protect that
/// leader (thesis §4.2.3).</param>
public sealed record VoteRequest(MemberId From, MemberId To, Term Term, LogIndex LastIndex, Term LastTerm, bool Transfer)
    : RaftMessage(From, To, Term);

/// <summary>Answer to <see cref="VoteRequest"/>. The vote is durable before the answer is sent.</summary>
public sealed record VoteResponse(MemberId From, MemberId To, Term Term, bool Granted) : RaftMessage(From, To, Term);

/// <summary>AppendEntries (thesis §3.5).</summary>
/// <param name="PreviousIndex">Index of the entry before the first of <paramref name="Entries"/>.</param>
/// <param name="PreviousTerm">Term of that entry at the leader.</param>
/// <param name="Entries">Consecutive entries. Empty for a probe, or if only the commit index is new.</param>
/// <param name="Commit">The leader's commit index.</param>
public sealed record AppendRequest(
    MemberId From, MemberId To, Term Term, LogIndex PreviousIndex, Term PreviousTerm, ImmutableArray<Entry> Entries, LogIndex Commit)
        : RaftMessage(From, To, Term);

/// <summary>Answer to <see cref="AppendRequest"/> and <see cref="InstallSnapshot"/>.</summary>
/// <param name="Index">If accepted: the log equals the leader's up to here, durably. If rejected:
/// the PreviousIndex that did not match.</param>
/// <param name="Rejected">The log does not hold the previous entry with that term.</param>
/// <param name="HintIndex">If rejected: an index at or below which the logs may match.</param>
/// <param name="HintTerm">If rejected: the follower's term at the hint.</param>
/// <param name="LostLog">The follower lost durable entries. The leader must forget what it
/// acknowledged before.</param>
public sealed record AppendResponse(
    MemberId From, MemberId To, Term Term, LogIndex Index, bool Rejected, LogIndex HintIndex, Term HintTerm, bool LostLog)
        : RaftMessage(From, To, Term);

/// <summary>
/// Tells followers that the sender leads. Carries no entries and is never delayed by flow control.
/// </summary>
/// <param name="Commit">Never higher than what the receiver is known to hold.</param>
/// <param name="Round">Number of the confirmation round for reads. It grows within the term, and
/// the answer repeats it (thesis §6.4). <see cref="NoRound"/>: this only tells the commit index, and
/// is not answered.</param>
public sealed record Heartbeat(MemberId From, MemberId To, Term Term, LogIndex Commit, ulong Round) : RaftMessage(From, To, Term)
{
    public const ulong NoRound = 0;
}

/// <summary>Answer to <see cref="Heartbeat"/>, with its round.</summary>
/// <param name="Promise">For this time after it received the heartbeat, the sender neither starts
/// an election nor votes for another candidate (<see cref="RaftOptions.VoterLease"/>). Zero: no
/// promise.</param>
public sealed record HeartbeatResponse(MemberId From, MemberId To, Term Term, ulong Round, TimeSpan Promise = default)
    : RaftMessage(From, To, Term);

/// <summary>
/// InstallSnapshot (thesis §5). The shell streams the snapshot's data separately. It gives this
/// message to the receiver only after all data has arrived and passed its checks. With term zero,
/// the snapshot does not come from a leader but was requested by
/// <see cref="CopyRequest.OrSnapshot"/>.
/// </summary>
public sealed record InstallSnapshot(MemberId From, MemberId To, Term Term, SnapshotMetadata Snapshot) : RaftMessage(From, To, Term);

/// <summary>
/// Tells the receiver to start an election at once, because leadership is transferred to it (thesis
/// §3.10).
/// </summary>
public sealed record TimeoutNow(MemberId From, MemberId To, Term Term) : RaftMessage(From, To, Term);

/// <summary>A proposal forwarded to the leader. Term is zero.</summary>
/// <param name="Incarnation">The start of the sender to which <paramref name="Tag"/> belongs.</param>
/// <param name="Tag">The sender's number and term, repeated in <see cref="ProposeRefused"/>. See <see cref="ProposalTag"/>.</param>
public sealed record ProposeRequest(MemberId From, MemberId To, ulong Incarnation, ulong Tag, ReadOnlyMemory<byte> Payload)
    : RaftMessage(From, To, Term.Zero);

/// <summary>The proposal was not appended and never will be. Term is zero.</summary>
public sealed record ProposeRefused(MemberId From, MemberId To, ulong Incarnation, ulong Tag) : RaftMessage(From, To, Term.Zero);

/// <summary>A read forwarded to the leader. Term is zero.</summary>
public sealed record ReadIndexRequest(MemberId From, MemberId To, ReadContext Context) : RaftMessage(From, To, Term.Zero);

/// <summary>
/// The index of a forwarded read, or a refusal. Term is zero, because the index stays valid in
/// later terms.
/// </summary>
public sealed record ReadIndexResponse(MemberId From, MemberId To, ReadContext Context, LogIndex Index, bool Refused)
    : RaftMessage(From, To, Term.Zero);

/// <summary>
/// Asks all members for the terms of the entries before this one. Sent by a member that lost part
/// of its log (<see cref="LogRepair"/>). Term is zero.
/// </summary>
public sealed record LineageRequest(MemberId From, MemberId To, EntryId Entry) : RaftMessage(From, To, Term.Zero);

/// <summary>
/// Answer to <see cref="LineageRequest"/> from a member that holds the entry. Term is zero, because
/// the answer is true for every log that holds the entry.
/// </summary>
/// <param name="Runs">Runs of entries with the same term, from the requested entry downward. Each
/// run is named by its lowest entry.</param>
public sealed record LineageResponse(MemberId From, MemberId To, EntryId Entry, ImmutableArray<EntryId> Runs)
    : RaftMessage(From, To, Term.Zero);

/// <summary>
/// Asks for a copy of this entry and of those after it, up to <paramref name="Last"/>. Term is
/// zero.
/// </summary>
/// <param name="OrSnapshot">If the entry has been compacted, send the snapshot instead, as an
/// <see cref="InstallSnapshot"/> of term zero.</param>
public sealed record CopyRequest(MemberId From, MemberId To, EntryId First, LogIndex Last, bool OrSnapshot)
    : RaftMessage(From, To, Term.Zero);

/// <summary>
/// Copies of consecutive entries, starting with the requested one. The receiver checks the identity
/// of the others itself. Term is zero.
/// </summary>
public sealed record CopyResponse(MemberId From, MemberId To, ImmutableArray<Entry> Entries) : RaftMessage(From, To, Term.Zero);

/// <summary>
/// Asks a member for its term and the end of its log. Sent by a member that may have forgotten its
/// own (<see cref="Rebuild"/>). Term is zero.
/// </summary>
public sealed record RecallRequest(MemberId From, MemberId To, ulong Incarnation) : RaftMessage(From, To, Term.Zero);

/// <summary>Answer to <see cref="RecallRequest"/>. Term is zero.</summary>
/// <param name="Incarnation">The start of the asking member to which this answer belongs.</param>
/// <param name="Promised">The most up-to-date end that the sender may have acknowledged. Beyond
/// <paramref name="LogEnd"/> while its own log is repaired.</param>
public sealed record RecallResponse(
    MemberId From, MemberId To, ulong Incarnation, MemberMemory Memory, Term MemberTerm, MemberId Leader, EntryId LogEnd, EntryId Promised,
    Membership Membership) : RaftMessage(From, To, Term.Zero)
{
    /// <summary>True if the sender is a voter, or was one before a change that it does not know to be committed.</summary>
    public bool MayLead { get; init; }
}

/// <summary>A request for leadership transfer, forwarded to the leader. Term is zero.</summary>
public sealed record TransferRequest(MemberId From, MemberId To, MemberId Target) : RaftMessage(From, To, Term.Zero);
