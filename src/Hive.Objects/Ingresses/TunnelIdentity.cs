using System.Globalization;
using System.Net;

namespace Hive.Objects;

/// <summary>
/// A node's end of the encrypted pod network. A queen writes it into the Node when the drone has
/// applied <see cref="SettingTable.EncryptPodNetwork"/>. Drones cannot write it themselves.
/// </summary>
/// <param name="Key">The public key of WireGuard, in base64.</param>
/// <param name="SeenAt">The address from which the drone's call reached the queen.</param>
public sealed record TunnelIdentity(string Key, int Port, IPAddress SeenAt, bool IsBehindNat)
{
    public const string Annotation = "hive.io/wireguard";

    /// <summary>An administrator's ADDRESS:PORT at which other nodes reach a node, such as a forwarded port.</summary>
    public const string EndpointAnnotation = "hive.io/wireguard-endpoint";

    private const int KeyBytes = 32;
    private const string ReleaseField = "release=", HeldField = "holds=", CreatedField = "created=";

    /// <summary>The version of the drone that has published this, as in the Node's status. Empty if unknown.</summary>
    public string Release { get; init; } = "";

    /// <summary>Further addresses that this node has named before any other machine did. See <see cref="AddressClaims"/>.</summary>
    public IReadOnlyList<IPAddress> Held { get; init; } = [];

    /// <summary>When the Node was created, in Unix seconds. Null if a queen of an earlier release has written this.</summary>
    public long? Created { get; init; }

    /// <summary>Returns null if the node has published nothing valid.</summary>
    public static TunnelIdentity? Of(Node node)
    {
        string[] words = node.Metadata.Annotations.Get(Annotation)?.Split(' ') ?? [];
        IEnumerable<string> Values(string name) =>
            words.Where(word => word.StartsWith(name, StringComparison.Ordinal)).Select(word => word[name.Length..]);

        if (words is not [var key, var digits, var seen, var place, ..]) return null;
        bool hasPort = ushort.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0;
        if (!hasPort || !IsKey(key) || AddressText.Address(seen) is not { } address) return null;
        return new(key, port, address, place == "nat")
        {
            Release = Values(ReleaseField).FirstOrDefault(""),
            Created = long.TryParse(Values(CreatedField).FirstOrDefault(), CultureInfo.InvariantCulture, out long created) ? created : null,
            Held = [.. from text in Values(HeldField) let held = AddressText.Address(text) where held is not null select held],
        };
    }

    /// <summary>Returns null if <see cref="EndpointAnnotation"/> is missing or invalid.</summary>
    public static IPEndPoint? ChosenEndpoint(Node node) =>
        IPEndPoint.TryParse(node.Metadata.Annotations.Get(EndpointAnnotation) ?? "", out IPEndPoint? at) && at.Port > 0 ? at : null;

    /// <summary>Accepts only one spelling of each key, so that texts can be compared.</summary>
    public static bool IsKey(string text)
    {
        Span<byte> key = stackalloc byte[KeyBytes];
        return Convert.TryFromBase64String(text, key, out _) && Convert.ToBase64String(key) == text
            && key[^1] < 0x80 && key.ContainsAnyExcept((byte)0);
    }

    /// <summary>The value of the annotation.</summary>
    public override string ToString() => $"{Key} {Port} {SeenAt} {(IsBehindNat ? "nat" : "direct")}"
        + (Release.Length > 0 ? $" {ReleaseField}{Release}" : "") + string.Concat(Held.Select(address => $" {HeldField}{address}"))
        + (Created is null ? "" : $" {CreatedField}{Created}");
}
