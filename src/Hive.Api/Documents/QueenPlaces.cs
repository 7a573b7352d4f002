using System.Net;
using Hive.Queen;

namespace Hive.Api.Documents;

/// <summary>
/// The addresses of the queens as one leader sees them. A copy of a cluster has the members of the
/// original, and differs only in these.
/// </summary>
/// <param name="Addresses">By the member's id and the kind of address.</param>
internal sealed record QueenPlaces(Dictionary<string, string> Addresses)
{
    /// <param name="api">The leader's own address. It is needed because the membership shows the move of an only queen late.</param>
    public static QueenPlaces Of(QueenStatus leader, IPEndPoint api)
    {
        Dictionary<string, string> addresses = new(StringComparer.Ordinal) { [$"{leader.Self}/api"] = $"{api}" };
        foreach (QueenMember member in leader.Members)
        {
            addresses[$"{member.Id}/peer"] = string.Join(',', member.PeerUrls);
        }
        return new QueenPlaces(addresses);
    }

    /// <summary>True if a member has another address now. An added or removed member is no move.</summary>
    public bool HasMovedSince(QueenPlaces? earlier) =>
        earlier is not null && earlier.Addresses.Any(before => Addresses.GetValueOrDefault(before.Key, before.Value) != before.Value);
}
