using System.Globalization;
using Hive.Queen.Peers;
using Hive.Raft;

namespace Hive.Queen;

/// <summary>Gives consensus the first peer URL of each member, as HOST:PORT.</summary>
internal sealed class PeerAddressCodec : IAddressCodec
{
    public static PeerAddressCodec Instance { get; } = new();

    /// <summary>Removes the scheme, so that two spellings of one address are equal.</summary>
    public static string Normalize(string url)
    {
        if (!PeerTransport.TryParse(url, out string host, out int port)) return url;
        if (host.Contains(':', StringComparison.Ordinal)) host = $"[{host}]";
        return string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");
    }

    /// <summary>Normalizes the address on which a member listens. Returns null if it names no machine.</summary>
    public static string? OriginOf(string listens)
    {
        bool namesMachine = PeerTransport.TryParse(listens, out string host, out _) && host is not ("0.0.0.0" or "::");
        return namesMachine ? Normalize(listens) : null;
    }

    public static string? AddressOf(Member member) => Instance.Read(member).Address;

    public MemberPlace Read(Member member)
    {
        var attributes = MemberAttributes.Decode(member.Attributes);
        string? address = attributes.PeerUrls.IsEmpty ? null : Normalize(attributes.PeerUrls[0]);
        return new MemberPlace(address, attributes.IsMoving, attributes.Entries >= (byte)FormatLevel.Sessions)
        {
            ComparesHistories = attributes.Entries == 0 ? null : attributes.Entries >= (byte)FormatLevel.Histories,
        };
    }

    public Member WithAddress(Member member, string address) => AddressOf(member) == address
        ? member
        : With(member, MemberAttributes.Decode(member.Attributes) with { PeerUrls = ["https://" + address] });

    public Member WithMoving(Member member, bool isMoving) =>
        With(member, MemberAttributes.Decode(member.Attributes) with { IsMoving = isMoving });

    private static Member With(Member member, MemberAttributes attributes) => member with { Attributes = attributes.Encode() };
}
