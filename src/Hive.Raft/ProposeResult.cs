namespace Hive.Raft;

/// <summary>The immediate outcome of a proposal on this member.</summary>
public enum ProposeOutcome : byte
{
    /// <summary>
    /// Appended to the leader's log at (term, index). The result is known when that index is
    /// applied: if the applied entry has the same term, the proposal took effect; otherwise it did
    /// not.
    /// </summary>
    Appended = 0,
    /// <summary>
    /// Sent to the leader. It is later applied, or reported in
    /// <see cref="Ready.RefusedProposals"/>, or lost without a report.
    /// </summary>
    Forwarded,
    /// <summary>No leader is known. Nothing was proposed.</summary>
    NoLeader,
    /// <summary>
    /// Too many bytes are uncommitted (<see cref="RaftLimits.UncommittedBytes"/>). Nothing was
    /// proposed.
    /// </summary>
    TooManyUncommitted,
    /// <summary>Leadership is being transferred. Nothing was proposed. Try again shortly.</summary>
    Transferring,
    /// <summary>
    /// For membership changes: an earlier change is not finished, or this leader has not yet
    /// committed an entry of its own term.
    /// </summary>
    ChangePending,
    /// <summary>
    /// For membership changes: this member is not the leader. Membership changes are not forwarded.
    /// </summary>
    NotLeader,
    /// <summary>
    /// For membership changes: the change is invalid; see <see cref="ProposeResult.Error"/>.
    /// </summary>
    InvalidChange,
}

/// <summary>Outcome of a proposal, with its place in the log if it was appended.</summary>
public readonly record struct ProposeResult(
    ProposeOutcome Outcome, Term Term = default, LogIndex Index = default, MembershipError Error = default);

/// <summary>The state of one follower's log, as the leader sees it.</summary>
public readonly record struct PeerStatus(
    MemberId Member, LogIndex Match, LogIndex Next, ReplicationState State, bool RecentlyActive, bool IsRebuilding = false);

/// <summary>How a leader sends entries to a follower.</summary>
public enum ReplicationState : byte
{
    /// <summary>The leader looks for the last matching entry and sends one message at a time.</summary>
    Probe = 0,
    /// <summary>The logs match. Messages are pipelined within the window.</summary>
    Replicate,
    /// <summary>A snapshot is being sent. No entries are sent.</summary>
    Snapshot,
}
