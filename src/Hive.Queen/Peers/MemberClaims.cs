using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace Hive.Queen.Peers;

/// <summary>
/// Tells a member that has moved from a copy of it. A caller from a new address has moved if the
/// member no longer runs at the old one. A copy stays refused when the original stops, because it
/// lacks the votes and entries that the original has promised.
/// </summary>
/// <remarks>
/// A copy that starts while the original is off looks like a move. If it then goes away, the leader admits
/// the original again. The others wait until their log has its address, and so all that the copy acknowledged.
/// </remarks>
/// <param name="runsAt">Calls a member at an address. Null if a process listens there but is silent.</param>
/// <param name="published">A member's address in the membership.</param>
/// <param name="takesBack">True if this member leads, and the caller has the address from before its last move.</param>
internal sealed class MemberClaims(
    QueenLimits limits, Func<MemberId, string, bool?> runsAt, Func<MemberId, string?> published, Func<PeerHello, bool> takesBack)
{
    private readonly ConcurrentDictionary<MemberId, Claim> _claims = new();

    /// <summary>The time of each copy's last call. It is read without a lock.</summary>
    private ImmutableDictionary<(MemberId Member, string Address), long> _copies = [];

    /// <summary>Returns why the caller is refused. After null, call <see cref="Closed"/> at the end of the connection. May block.</summary>
    public string? Admit(PeerHello hello)
    {
        if (!PeerWhereabouts.NamesMachine(hello.Address)) return null;
        Claim claim = _claims.GetOrAdd(hello.From, _ => new Claim { Holder = hello.Address });
        lock (claim.Gate)
        {
            if (claim.Holder != hello.Address && Contest(claim, hello) is { } refusal) return refusal;
            (claim.Holder, claim.SilentSince) = (hello.Address, null);
            claim.Connections.Add(hello.Address);
            return null;
        }
    }

    public void Closed(PeerHello hello)
    {
        if (!_claims.TryGetValue(hello.From, out Claim? claim)) return;
        lock (claim.Gate) claim.Connections.Remove(hello.Address);
    }

    /// <summary>True if the caller has turned out to be a copy, perhaps after it was admitted.</summary>
    public bool IsCopy(PeerHello hello) => !_copies.IsEmpty && _copies.ContainsKey((hello.From, hello.Address));

    /// <summary>A sentence for each copy that still calls.</summary>
    public ImmutableArray<string> Describe(ImmutableArray<QueenMember> members) => _copies.IsEmpty ? [] : DescribeCalling(members);

    private ImmutableArray<string> DescribeCalling(ImmutableArray<QueenMember> members) =>
    [
        .. from copy in _copies
           where Environment.TickCount64 - copy.Value < limits.CopyReported.TotalMilliseconds
           join member in members on copy.Key.Member equals member.Id
           select Describe(member.Name, _claims[member.Id].Holder, copy.Key.Address),
    ];

    private static string Describe(string name, string holder, string copy) =>
        $"{QueenStatus.CopyPrefix}{name}: {holder} and {copy}. The one at {copy} is refused; stop it, and let it join as a new queen";

    private string? Contest(Claim claim, PeerHello hello)
    {
        bool isPublished = published(hello.From) is { } address && PeerWhereabouts.AreSame(address, hello.Address);
        bool mayReturn = takesBack(hello);
        if (!isPublished && !mayReturn && IsCopy(hello)) return Refuse(claim, hello);
        // The connections of a machine that lost its power stay open, so they alone prove nothing.
        bool? holderRuns = claim.Connections.Contains(claim.Holder) ? runsAt(hello.From, claim.Holder) : false;
        claim.SilentSince = holderRuns == true ? null : claim.SilentSince ?? Environment.TickCount64;
        bool hasLapsed = Environment.TickCount64 - claim.SilentSince >= limits.HolderLapse.TotalMilliseconds;
        if (isPublished || (mayReturn && hasLapsed))
        {
            if (holderRuns != false || hasLapsed) NoteCopy(hello.From, claim.Holder);
            ImmutableInterlocked.TryRemove(ref _copies, (hello.From, hello.Address), out _);
            return null;
        }
        if (holderRuns == true || IsCopy(hello)) return Refuse(claim, hello);
        return holderRuns is null ? $"it claims to be member {hello.From}, which may still run at {claim.Holder}" : null;
    }

    private string Refuse(Claim claim, PeerHello copy)
    {
        NoteCopy(copy.From, copy.Address);
        return Describe($"member {copy.From}", claim.Holder, copy.Address);
    }

    private void NoteCopy(MemberId member, string address) =>
        ImmutableInterlocked.Update(ref _copies, copies => copies.SetItem((member, address), Environment.TickCount64));

    private sealed class Claim
    {
        public Lock Gate { get; } = new();

        /// <summary>The address of the machine that counts as the member.</summary>
        public required string Holder { get; set; }

        /// <summary>Since when the holder has not answered, as far as calls of other machines have shown.</summary>
        public long? SilentSince { get; set; }

        /// <summary>The address that each open connection has named.</summary>
        public List<string> Connections { get; } = [];
    }
}
