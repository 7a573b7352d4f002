using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Images.Manifests;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Outside;

namespace Hive.Images.Registries;

/// <summary>One place from which an image can be pulled.</summary>
/// <param name="Api">The address that the repository's path follows. It ends with a slash.</param>
/// <param name="IsMirror">True if it is another host than the image's name says. It then gets no login.</param>
internal sealed record RegistryEndpoint(Uri Api, bool IsMirror);

/// <summary>How this machine reaches the registry of one image.</summary>
public sealed record RegistryAccess
{
    public NetworkCredential? Login { get; init; }

    /// <summary>Tried in this order, before the registry itself.</summary>
    public IReadOnlyList<Uri> Mirrors { get; init; } = [];

    /// <summary>
    /// Has a folder for each <c>HOST</c> or <c>HOST:PORT</c>. The authorities in its <c>*.crt</c>
    /// files are trusted for that server, besides those of the machine.
    /// </summary>
    public string? AuthorityFolder { get; init; }

    /// <summary>By default the proxy of <c>HTTPS_PROXY</c>, <c>HTTP_PROXY</c> and <c>NO_PROXY</c>.</summary>
    public ProxyRules Proxy { get; init; } = ProxyRules.OfEnvironment;

    public ImagePlatform Platform { get; init; } = ImagePlatform.OfThisMachine;

    /// <summary>The mirrors, then the registry. A mirror on the registry's own host and port replaces it.</summary>
    internal RegistryEndpoint[] EndpointsOf(string registry)
    {
        string host = registry == RemoteImage.DockerHub ? "registry-1.docker.io" : registry;
        if (!Uri.TryCreate($"https://{host}", UriKind.Absolute, out Uri? own)) throw new ImageException($"\"{registry}\" is no host");
        bool IsOwn(Uri place) => place.Authority == own.Authority;
        return [.. (Mirrors.Any(IsOwn) ? Mirrors : [.. Mirrors, own]).Select(place => new RegistryEndpoint(ApiOf(place), !IsOwn(place)))];
    }

    /// <summary>A server's own authorities also count for the servers to which it refers, such as that of its tokens.</summary>
    internal ForeignTrust TrustOf(Uri server) =>
        new([.. AuthoritiesIn(AuthorityFolder is { } all ? Path.Combine(all, server.Authority) : null)], includesMachine: true);

    internal static X509Certificate2Collection AuthoritiesIn(string? folder)
    {
        var authorities = new X509Certificate2Collection();
        foreach (string file in Directory.Exists(folder) ? Directory.GetFiles(folder, "*.crt") : [])
        {
            int before = authorities.Count;
            try
            {
                authorities.ImportFromPem(UserFile.ReadPem(file));
            }
            catch (CryptographicException damage)
            {
                throw new ImageException($"{file} has a damaged certificate: {damage.Message}", damage);
            }
            if (authorities.Count == before) throw new ImageException($"{file} has no certificate in the PEM format");
        }
        return authorities;
    }

    /// <summary>A path with <c>/v2</c> is complete, as the proxy projects of Harbor need it.</summary>
    private static Uri ApiOf(Uri place)
    {
        string path = place.AbsolutePath.TrimEnd('/') + "/";
        return new Uri(place, path.Contains("/v2/", StringComparison.Ordinal) ? path : path + "v2/");
    }
}
