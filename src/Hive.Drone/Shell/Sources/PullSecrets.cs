using System.IO.Enumeration;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Drone.Runtimes;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Drone.Shell;

/// <summary>The logins in a pod's pull secrets, matched to images as the kubelet does.</summary>
internal sealed class PullSecrets
{
    private const string DockerHub = "index.docker.io";

    private static readonly UTF8Encoding Exact = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>By host and path. The logins of one place are in the order of their Secrets.</summary>
    private readonly SortedDictionary<string, List<RegistryCredential>> _logins = new(StringComparer.Ordinal);

    /// <summary>Takes the logins of a Secret. Returns null, or why one is unusable. Earlier releases took any type of Secret.</summary>
    public string? Add(Secret secret)
    {
        bool isWrapped = secret.Data.TryGetValue(".dockerconfigjson", out Bytes bytes);
        if (!isWrapped && !secret.Data.TryGetValue(".dockercfg", out bytes)) return "it has no key .dockerconfigjson";
        try
        {
            string? problem = null;
            JsonNode? root = DeepJson.Parse(UserText.SecretBytes(bytes.Span));
            foreach ((string server, JsonNode? entry) in (isWrapped ? root?["auths"] : root)?.AsObject() ?? [])
            {
                try
                {
                    if (LoginOf(server, entry) is not { } login) continue;
                    _logins.TryAdd(PlaceOf(server), []);
                    _logins[PlaceOf(server)].Add(login);
                }
                catch (Exception failure) when (failure.GetBaseException() is DecoderFallbackException)
                {
                    // The runtimes take a login only as text. Those for other registries still count.
                    problem = $"in its login for {server}, {UserText.WrongEncoding}";
                }
            }
            return problem;
        }
        catch (Exception failure) when (failure is JsonException or FormatException or InvalidOperationException or ArgumentException)
        {
            // The exception's text may quote a password.
            return "it is not a valid configuration of Docker";
        }
    }

    /// <summary>The logins to try for an image. Those for a longer path come first, and wildcards last.</summary>
    public IReadOnlyList<RegistryCredential> For(ImageReference image)
    {
        ImageReference full = ImageReference.TryParse(image.FullName, out ImageReference parsed) ? parsed : image;
        RegistryCredential[] found = [.. _logins.Reverse().Where(place => Matches(place.Key, full.Repository)).SelectMany(p => p.Value)];
        if (found.Length > 0 || full.Registry != "docker.io") return found;
        return _logins.GetValueOrDefault(DockerHub) ?? _logins.GetValueOrDefault("registry-1.docker.io") ?? [];
    }

    /// <summary><c>auth</c> wins over <c>username</c> and <c>password</c>. Its padding is optional, and it may be wrapped.</summary>
    private static RegistryCredential? LoginOf(string server, JsonNode? entry)
    {
        if (string.Concat(((string?)entry?["auth"] ?? "").Split()) is not { Length: > 0 } auth)
        {
            return (string?)entry?["username"] is { } user ? new RegistryCredential(server, user, (string?)entry["password"] ?? "") : null;
        }
        string pair = Exact.GetString(UserText.SecretBytes(Convert.FromBase64String(auth.PadRight((auth.Length + 3) / 4 * 4, '='))));
        return pair.Split(':', 2) is [var name, var password]
            ? new RegistryCredential(server, name, password)
            : throw new FormatException("auth has no colon");
    }

    /// <summary>A server without its scheme, and without the version of the registry's protocol.</summary>
    private static string PlaceOf(string server)
    {
        (string host, string path) = Split(server.Split("://", 2) is ["http" or "https", var rest] ? rest : server);
        if (path.StartsWith("/v1/", StringComparison.Ordinal) || path.StartsWith("/v2/", StringComparison.Ordinal)) path = path[3..];
        return path == "/" ? host : host + path;
    }

    /// <summary>A wildcard covers one label of the host. Ports must be equal, and the path must be a prefix.</summary>
    private static bool Matches(string place, string repository)
    {
        ((string host, string path), (string actualHost, string actualPath)) = (Split(place), Split(repository));
        string[] labels = host.Split(':')[0].Split('.'), actual = actualHost.Split(':')[0].Split('.');
        return host.Split(':').AsSpan(1).SequenceEqual(actualHost.Split(':').AsSpan(1))
            && actualPath.StartsWith(path, StringComparison.Ordinal) && labels.Length == actual.Length
            && labels.Zip(actual).All(label => FileSystemName.MatchesSimpleExpression(label.First, label.Second, ignoreCase: false));
    }

    private static (string Host, string Path) Split(string place) =>
        place.IndexOf('/', StringComparison.Ordinal) is >= 0 and var slash ? (place[..slash], place[slash..]) : (place, "");
}
