using System.Collections.Immutable;
using Hive.Raft;

namespace Hive.Queen.Moves;

/// <summary>The addresses at which one member expects all members to be now.</summary>
internal sealed class RelocationPlan
{
    private readonly uint _before;
    private readonly uint _after;

    /// <param name="members">The members, by id. Each has an address.</param>
    /// <param name="expected">Returns the address at which a member is expected.</param>
    public RelocationPlan(ImmutableArray<Member> members, Func<Member, string> expected)
    {
        Addresses = members.ToImmutableSortedDictionary(member => member.Id, expected);
        _before = DigestOf(members, PeerAddressCodec.AddressOf);
        _after = DigestOf(members, member => Addresses[member.Id]);

        int voters = members.Count(member => member.Votes);
        int staying = members.Count(member => member.Votes && Stays(member));
        IsNeeded = voters > 1 && staying <= voters / 2;
    }

    public ImmutableSortedDictionary<MemberId, string> Addresses { get; }

    /// <summary>
    /// True if the voters that stay are no majority, so that no leader can move the others. A voter
    /// that a leader has begun to move counts as staying, because its old machine may still vote.
    /// </summary>
    public bool IsNeeded { get; }

    /// <summary>Identifies the members with their old and their new addresses.</summary>
    public ulong Digest => ((ulong)_before << 32) | _after;

    /// <summary>True if another member's plan is the same, or this member's log already has its result.</summary>
    public bool Matches(ulong digest) => digest == Digest || ((uint)digest == _after && _before == _after);

    private bool Stays(Member member) => PeerAddressCodec.AddressOf(member) == Addresses[member.Id];

    private static uint DigestOf(ImmutableArray<Member> members, Func<Member, string?> addressOf) =>
        AddressDigest.Of(string.Join(' ', members.Select(member => $"{member.Id} {member.Votes} {addressOf(member)}")));
}
