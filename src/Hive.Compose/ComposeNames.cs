using System.Security.Cryptography;
using System.Text;

namespace Hive.Compose;

/// <summary>The names and labels of a project's objects. A changed rule would part a project from its volumes.</summary>
public static class ComposeNames
{
    public const string ProjectLabel = "compose.hive.io/project", ServiceLabel = "compose.hive.io/service";

    /// <summary>On a pod: the <c>VOLUME</c> paths of its image that a node has reported.</summary>
    public const string ImageVolumesAnnotation = "compose.hive.io/volume-paths";

    /// <summary>On a pod: the pushed digests of its image. With them, a push under the same tag changes the service.</summary>
    public const string PushedVersionAnnotation = "hive.io/pushed-version";

    /// <summary>On a claim: the digest of the path that was copied into it.</summary>
    public const string CopiedAnnotation = "compose.hive.io/copied";

    /// <summary>As in the Services <c>web-lasting-address</c> and <c>web-lasting-address-2</c>.</summary>
    internal const string AddressSuffix = "-lasting-address";

    internal const string GroupLabel = "compose.hive.io/volumes", HostnameLabel = "kubernetes.io/hostname";

    /// <summary>A name of at most 63 characters has room for a word and a hash after this.</summary>
    private const int LongestStem = 44, HashLength = 8;

    /// <summary>Makes a name that every kind accepts: <c>My_db</c> becomes <c>my-db</c>.</summary>
    public static string Of(string written)
    {
        IEnumerable<char> letters = written.ToLowerInvariant().Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-');
        string name = string.Concat(letters).Trim('-');
        if (name is not [>= 'a' and <= 'z', ..]) name = "x" + name;
        return name.Length <= LongestStem ? name : $"{name[..(LongestStem - HashLength - 1)]}-{Hash(written)}";
    }

    /// <summary>The name of an object that the user has made. It stays as it is, if an object can have it.</summary>
    internal static string OfExternal(string written) => Names.Subdomain(written) is null ? written : Of(written);

    internal static string NetworkLabel(string network) => "network.compose.hive.io/" + OfNetwork(network);

    /// <summary>Different networks never get the same name, because that would connect them.</summary>
    internal static string OfNetwork(string network) => Of(network) == network ? network : $"{Of(network)}-{Hash(network)}";

    internal static string Hash(string text) => Hash(Encoding.UTF8.GetBytes(text));

    internal static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content))[..HashLength];
}
