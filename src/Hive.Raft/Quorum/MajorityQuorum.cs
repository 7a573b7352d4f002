using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>The state of a vote.</summary>
public enum VoteOutcome : byte { Pending = 0, Won, Lost }

/// <summary>
/// Majorities of one set of voters. An empty set always agrees: it stands for the missing outgoing
/// half of a simple membership.
/// </summary>
public sealed class MajorityQuorum(ImmutableArray<MemberId> voters)
{
    /// <summary>The voters, in id order.</summary>
    public ImmutableArray<MemberId> Voters => voters;

    /// <summary>The number of voters that form a quorum. It is larger than their majority while voters move.</summary>
    public int Size { get; internal init; } = voters.Length / 2 + 1;

    /// <summary>
    /// The highest value that a majority has reached. <see cref="ulong.MaxValue"/> for an empty
    /// set.
    /// </summary>
    /// <param name="reached">Returns the value that a voter has reached, such as an acknowledged
    /// index or a confirmed round.</param>
    public ulong Reached(Func<MemberId, ulong> reached)
    {
        if (voters.IsEmpty) return ulong.MaxValue;
        Span<ulong> values = stackalloc ulong[voters.Length];
        for (int i = 0; i < voters.Length; i++) values[i] = reached(voters[i]);
        values.Sort();
        return values[voters.Length - Size];
    }

    /// <summary>Counts a vote.</summary>
    /// <param name="vote">Returns the voter's answer, or null while it is missing.</param>
    public VoteOutcome Tally(Func<MemberId, bool?> vote)
    {
        if (voters.IsEmpty) return VoteOutcome.Won;
        int granted = 0, missing = 0;
        foreach (var voter in voters)
        {
            bool? answer = vote(voter);
            if (answer is null) missing++;
            else if (answer.Value) granted++;
        }
        if (granted >= Size) return VoteOutcome.Won;
        return granted + missing >= Size ? VoteOutcome.Pending : VoteOutcome.Lost;
    }
}

/// <summary>
/// Requires a majority in both halves of a membership (thesis §4.3). A simple membership has one
/// half only.
/// </summary>
public sealed class JointQuorum(MajorityQuorum incoming, MajorityQuorum outgoing)
{
    /// <summary>The half after the change.</summary>
    public MajorityQuorum Incoming => incoming;

    /// <summary>The half before the change. Empty in a simple membership.</summary>
    public MajorityQuorum Outgoing => outgoing;

    /// <inheritdoc cref="MajorityQuorum.Reached"/>
    public ulong Reached(Func<MemberId, ulong> reached) => Math.Min(incoming.Reached(reached), outgoing.Reached(reached));

    /// <inheritdoc cref="MajorityQuorum.Tally"/>
    public VoteOutcome Tally(Func<MemberId, bool?> vote)
    {
        var one = incoming.Tally(vote);
        var other = outgoing.Tally(vote);
        if (one == VoteOutcome.Lost || other == VoteOutcome.Lost) return VoteOutcome.Lost;
        return one == VoteOutcome.Won && other == VoteOutcome.Won ? VoteOutcome.Won : VoteOutcome.Pending;
    }
}
