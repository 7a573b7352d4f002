using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;

namespace Hive.Queen.Peers;

/// <summary>
/// The addresses at which other members may be. A change of the membership needs a majority, so members
/// whose machines got new addresses must find each other without it. Calling a wrong address is harmless,
/// because the greeting names the cluster and the member.
/// </summary>
/// <param name="configured"><see cref="QueenOptions.PeerAddresses"/>.</param>
internal sealed class PeerWhereabouts(ImmutableDictionary<MemberId, string>? configured)
{
    private readonly ConcurrentDictionary<MemberId, string> _heard = new();

    /// <summary>Remembers where a member that has connected says that it listens.</summary>
    public void Hear(MemberId member, string address)
    {
        if (NamesMachine(address)) _heard[member] = address;
    }

    public static bool NamesMachine(string address) => IPEndPoint.TryParse(address, out IPEndPoint? named)
        && !named.Address.Equals(IPAddress.Any) && !named.Address.Equals(IPAddress.IPv6Any);

    /// <param name="published">The member's address in the membership. It comes first.</param>
    public string[] Of(MemberId member, string published)
    {
        if (configured is null) return [published];
        string?[] all = [published, _heard.GetValueOrDefault(member), configured.GetValueOrDefault(member)];
        return [.. all.OfType<string>().DistinctBy(HostAndPort)];
    }

    public static bool AreSame(string left, string right) => HostAndPort(left) == HostAndPort(right);

    public static (string, int) HostAndPort(string address) =>
        PeerTransport.TryParse(address, out string host, out int port) ? (host, port) : (address, 0);
}
