namespace Hive.Raft;

/// <summary>Where a membership places one member.</summary>
/// <param name="Address">Null if it has none. Equal addresses are equal strings.</param>
/// <param name="IsMoving">This membership gave the voter a new address (<see cref="MoveRules"/>).</param>
/// <param name="ReadsReturnAddress">The member's version reads <see cref="RaftMessage.ReturnAddress"/>.</param>
public readonly record struct MemberPlace(string? Address, bool IsMoving, bool ReadsReturnAddress)
{
    /// <summary>Whether the member's version sends <see cref="HistoryReport"/>. Null until the member has announced a version.</summary>
    public bool? ComparesHistories { get; init; }
}

/// <summary>Reads and writes the part of <see cref="Member.Attributes"/> that consensus needs.</summary>
public interface IAddressCodec
{
    MemberPlace Read(Member member);

    Member WithAddress(Member member, string address);

    Member WithMoving(Member member, bool isMoving);
}

/// <summary>The codec of a group whose members have only ids.</summary>
internal sealed class NoAddresses : IAddressCodec
{
    public MemberPlace Read(Member member) => default;

    public Member WithAddress(Member member, string address) => throw Invariant.Fail("members have no addresses");

    public Member WithMoving(Member member, bool isMoving) => throw Invariant.Fail("members have no addresses");
}
