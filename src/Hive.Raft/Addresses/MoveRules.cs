using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// Changes the address of a voter in two entries, like a joint membership. The machines at the two
/// addresses are different voters, although they have the same id: each may lack what the other
/// has promised.
/// </summary>
/// <remarks>
/// The first entry marks the voter as moving. Its quorums are majorities without that voter, so they
/// overlap the majorities of both machines. If too few voters stay for that, the only quorum is all
/// voters. The second entry removes the mark, once the first is committed.
/// </remarks>
internal sealed class MoveRules(IAddressCodec codec)
{
    public bool IsMoving(Member member) => codec.Read(member).IsMoving;

    /// <summary>Marks the voters of <paramref name="next"/> whose address differs from the current one.</summary>
    public Membership Begin(Membership current, Membership next) =>
        Map(next, member => HasMoved(current, member) ? codec.WithMoving(member, isMoving: true) : member);

    /// <summary>Gives the members new addresses, and marks the voters among them.</summary>
    public Membership Relocate(Membership current, IReadOnlyDictionary<MemberId, string> addresses)
    {
        Member Placed(Member member) =>
            addresses.TryGetValue(member.Id, out string? address) ? codec.WithAddress(member, address) : member;
        return Begin(current, Map(current, Placed));
    }

    public Membership Finish(Membership current) =>
        Map(current, member => IsMoving(member) ? codec.WithMoving(member, isMoving: false) : member);

    /// <summary>The quorum without the moving voters. Returns null if the others are too few.</summary>
    public JointQuorum? QuorumOfStaying(Membership membership)
    {
        MajorityQuorum? incoming = Staying(membership, membership.Quorum.Incoming);
        MajorityQuorum? outgoing = Staying(membership, membership.Quorum.Outgoing);
        return incoming is null || outgoing is null ? null : new JointQuorum(incoming, outgoing);
    }

    public static JointQuorum QuorumOfAll(Membership membership) =>
        new(All(membership.Voters), All(membership.OutgoingVoters));

    private static MajorityQuorum All(ImmutableArray<MemberId> voters) => new(voters) { Size = voters.Length };

    private MajorityQuorum? Staying(Membership membership, MajorityQuorum half)
    {
        if (half.Voters.IsEmpty) return half;
        ImmutableArray<MemberId> staying = half.Voters.RemoveAll(id => IsMoving(membership.Find(id)!));
        return staying.Length < half.Size ? null : new MajorityQuorum(staying) { Size = half.Size };
    }

    private bool HasMoved(Membership current, Member member)
    {
        if (!current.IsVoter(member.Id) || current.IsSoleVoter(member.Id)) return false;
        return codec.Read(current.Find(member.Id)!).Address != codec.Read(member).Address;
    }

    private static Membership Map(Membership membership, Func<Member, Member> change)
    {
        bool isValid = Membership.TryCreate(membership.Members.Select(change), out Membership changed);
        Invariant.Check(isValid, $"{membership}");
        return changed.InEpoch(membership.Epoch);
    }
}
