using System.Collections.Immutable;
using Hive.Histories;

namespace Hive.Raft;

/// <summary>The role of a member in a membership. During a change, its role in the incoming half.</summary>
public enum MemberKind : byte
{
    /// <summary>A member with a vote.</summary>
    Voter = 0,

    /// <summary>Receives the log without a vote.</summary>
    Learner = 1,

    /// <summary>A learner that the leader makes a voter by itself once it has caught up (thesis §4.2.1).</summary>
    JoiningVoter = 2,

    /// <summary>
    /// A member that is being removed. Occurs only in a joint membership, where the member still
    /// votes in the outgoing half.
    /// </summary>
    Leaving = 3,
}

/// <summary>One member, as the log describes it.</summary>
/// <param name="Id">Its identity.</param>
/// <param name="Kind">Its role in the incoming half.</param>
/// <param name="Outgoing">True if it votes in the outgoing half of a joint membership.</param>
/// <param name="Attributes">What other members must know about it, such as name and addresses.
/// Consensus reads only the address (<see cref="IAddressCodec"/>).</param>
public sealed record Member(MemberId Id, MemberKind Kind, bool Outgoing, ReadOnlyMemory<byte> Attributes)
{
    /// <summary>True if it votes in at least one half.</summary>
    public bool Votes => Kind == MemberKind.Voter || Outgoing;
}

/// <summary>
/// The members at one place of the log. Either simple (one set of voters) or joint (an incoming and
/// an outgoing set, and a majority of each must agree: thesis §4.3). Immutable. Members are sorted
/// by id.
/// </summary>
public sealed class Membership
{
    /// <summary>
    /// Maximum number of members in one group, including learners and members that are leaving.
    /// Bounds message sizes and the cost of counting quorums.
    /// </summary>
    public const int MaxMembers = 64;

    /// <summary>The empty membership. A member starts with it until it learns of its cluster.</summary>
    public static readonly Membership Empty = new([]);

    private Membership(ImmutableArray<Member> members, ClusterEpoch epoch = default)
    {
        Members = members;
        Epoch = epoch;
        Voters = [.. members.Where(m => m.Kind == MemberKind.Voter).Select(m => m.Id)];
        OutgoingVoters = [.. members.Where(m => m.Outgoing).Select(m => m.Id)];
        Quorum = new JointQuorum(new MajorityQuorum(Voters), new MajorityQuorum(OutgoingVoters));
    }

    /// <summary>All members, in id order.</summary>
    public ImmutableArray<Member> Members { get; }

    /// <summary>Each change keeps the epoch. Only a recovery or a restore begins another one.</summary>
    public ClusterEpoch Epoch { get; }

    /// <summary>Voters of the incoming half, by id. In a simple membership, all voters.</summary>
    public ImmutableArray<MemberId> Voters { get; }

    /// <summary>Voters of the outgoing half, by id. Empty in a simple membership.</summary>
    public ImmutableArray<MemberId> OutgoingVoters { get; }

    /// <summary>True if both halves must agree.</summary>
    public bool IsJoint => OutgoingVoters.Length > 0;

    /// <summary>The majorities of the voters. While one moves, <see cref="AddressBook.Quorum"/> needs more.</summary>
    public JointQuorum Quorum { get; }

    /// <summary>Makes a simple membership of voters without attributes.</summary>
    public static Membership Of(params ReadOnlySpan<ulong> voters)
    {
        var members = new List<Member>();
        foreach (ulong voter in voters) members.Add(new Member(new MemberId(voter), MemberKind.Voter, false, default));
        return TryCreate(members, out var membership) ? membership : throw Invariant.Fail("not a membership");
    }

    /// <summary>
    /// Makes a membership. Returns false if it would be invalid: a missing or repeated id, too many
    /// members, a joint membership without voters, or a leaving member in a simple one.
    /// </summary>
    public static bool TryCreate(IEnumerable<Member> members, out Membership membership)
    {
        ImmutableArray<Member> ordered = [.. members.OrderBy(m => m.Id)];
        membership = Empty;
        if (ordered.Length > MaxMembers) return false;
        for (int i = 0; i < ordered.Length; i++)
        {
            var member = ordered[i];
            if (member.Id.IsNone || (i > 0 && ordered[i - 1].Id == member.Id)) return false;
            if (member.Kind > MemberKind.Leaving || (member.Kind == MemberKind.Leaving && !member.Outgoing)) return false;
        }
        if (ordered.Length > 0 && !ordered.Any(m => m.Kind == MemberKind.Voter)) return false;
        membership = ordered.Length == 0 ? Empty : new Membership(ordered);
        return true;
    }

    /// <summary>The same members in another epoch.</summary>
    public Membership InEpoch(ClusterEpoch epoch) => epoch == Epoch ? this : new Membership(Members, epoch);

    /// <summary>True if both have the same members with the same votes. Their attributes may differ.</summary>
    public bool HasSameMembers(Membership other) =>
        Members.Select(member => (member.Id, member.Votes)).SequenceEqual(other.Members.Select(member => (member.Id, member.Votes)));

    /// <summary>Returns the member, or null if it is not in the membership.</summary>
    public Member? Find(MemberId id)
    {
        foreach (var member in Members)
            if (member.Id == id) return member;
        return null;
    }

    /// <summary>True if the member votes in at least one half.</summary>
    public bool IsVoter(MemberId id) => Find(id) is { Votes: true };

    /// <summary>True if this member is the only voter.</summary>
    public bool IsSoleVoter(MemberId id) => !IsJoint && Voters.Length == 1 && Voters[0] == id;

    /// <summary>True if the member takes part without a vote.</summary>
    public bool IsLearner(MemberId id) => Find(id) is { Votes: false };

    /// <summary>The simple membership that follows this joint one.</summary>
    public Membership LeaveJoint()
    {
        Invariant.Check(IsJoint);
        return new Membership([.. Members.Where(m => m.Kind != MemberKind.Leaving).Select(m => m with { Outgoing = false })], Epoch);
    }

    public override string ToString()
    {
        string text = $"voters=({string.Join(' ', Voters)})";
        if (IsJoint) text += $"&&({string.Join(' ', OutgoingVoters)})";
        var learners = Members.Where(m => m.Kind is MemberKind.Learner or MemberKind.JoiningVoter).Select(m => m.Id).ToArray();
        return learners.Length == 0 ? text : $"{text} learners=({string.Join(' ', learners)})";
    }
}
