using Hive.Queen;
using Hive.Raft;

namespace Hive.Simulation.Machines;

/// <summary>Where a machine is, and where its links lead. All addresses are null in scenarios without addresses.</summary>
internal sealed class SimAddress
{
    private readonly SortedDictionary<MemberId, string> _links = [];

    /// <summary>The address at which messages reach the machine.</summary>
    public string? Reached { get; set; }

    /// <summary>The address that the machine believes to have. It differs for a copy with unchanged flags.</summary>
    public string? Claimed { get; set; }

    /// <summary>Its cluster file, which it reads at each start. Null for a member that etcd's flags describe.</summary>
    public SortedDictionary<MemberId, string>? ClusterFile { get; set; }

    /// <summary>Machines reach each other only within one segment.</summary>
    public int Segment { get; set; }

    public void CloseLinks() => _links.Clear();

    /// <summary>Does what <c>PeerNetwork.Update</c> does.</summary>
    public void UpdateLinks(RaftNode raft)
    {
        if (Reached is null) return;
        foreach (Member member in raft.Reach)
        {
            if (PeerAddressCodec.AddressOf(member) is { } address) _links[member.Id] = address;
        }
    }

    public void LinkIfUnknown(MemberId member, string? origin)
    {
        if (origin is not null) _links.TryAdd(member, origin);
    }

    public string? DestinationOf(RaftMessage message) => message.Destination ?? _links.GetValueOrDefault(message.To);

    /// <summary>This machine's address and those of a membership, for traces.</summary>
    public string Describe(Membership membership) =>
        Reached is null ? "" : $" at {Reached} of ({string.Join(", ", membership.Members.Select(Describe))})";

    private static string Describe(Member member)
    {
        MemberPlace place = PeerAddressCodec.Instance.Read(member);
        return place.IsMoving ? $"to {place.Address}" : $"{place.Address}";
    }
}
