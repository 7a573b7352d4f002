namespace Hive.Raft;

/// <summary>The addresses and the quorum that are in force with one membership. Immutable.</summary>
internal sealed class AddressBook
{
    private readonly SortedDictionary<MemberId, MemberPlace> _places = [];
    private readonly bool _needsAll;

    public AddressBook(RaftCore core, IReadOnlyDictionary<MemberId, string>? relocation)
    {
        Membership = core.Membership;
        Relocation = relocation;
        foreach (Member member in Membership.Members) _places.Add(member.Id, core.Options.Addresses.Read(member));
        IsMovePending = relocation is not null || _places.Values.Any(place => place.IsMoving);
        AllCompareHistories = _places.Count > 0 && _places.Values.All(place => place.ComparesHistories == true);
        NoneIsOlder = _places.Values.Any(place => place.ComparesHistories == true)
            && _places.Values.All(place => place.ComparesHistories != false);

        JointQuorum? staying = relocation is null ? core.Moves.QuorumOfStaying(Membership) : null;
        _needsAll = staying is null;
        Quorum = staying ?? MoveRules.QuorumOfAll(Membership);
        if (_needsAll && core.Is(RaftMutant.RelocationByMajority)) Quorum = Membership.Quorum;
    }

    public Membership Membership { get; }

    /// <summary>New addresses that are not in the log yet (<see cref="RaftNode.Relocate"/>).</summary>
    public IReadOnlyDictionary<MemberId, string>? Relocation { get; }

    /// <summary>The quorum that commits entries, elects leaders and confirms reads.</summary>
    public JointQuorum Quorum { get; }

    /// <summary>True until the log has the last entry of a move.</summary>
    public bool IsMovePending { get; }

    /// <inheritdoc cref="MemberPlace.ComparesHistories"/>
    public bool AllCompareHistories { get; }

    /// <summary>Like <see cref="AllCompareHistories"/>, but a member that has not run yet does not count.</summary>
    public bool NoneIsOlder { get; }

    public bool HasRelocation(IReadOnlyDictionary<MemberId, string>? addresses) =>
        Relocation is null || addresses is null ? Relocation == addresses : Relocation.SequenceEqual(addresses);

    public MemberPlace PlaceOf(MemberId member) => _places.GetValueOrDefault(member);

    public string? AddressOf(MemberId member) => Relocation?.GetValueOrDefault(member) ?? PlaceOf(member).Address;

    /// <summary>True for a moving voter that the quorum leaves out.</summary>
    public bool IsSuspended(MemberId member) => !_needsAll && PlaceOf(member).IsMoving;
}
