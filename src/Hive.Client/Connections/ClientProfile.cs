using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Serialization;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Client.Connections;

/// <summary>
/// The queens of a cluster, its trusted authority, and the user's certificate or bearer token.
/// Stored as JSON (<c>client.json</c>) beside the kubeconfig that <c>hive up</c> writes. File names
/// are relative to that file.
/// </summary>
public sealed record ClientProfile
{
    /// <summary>
    /// Addresses of the Kubernetes API, such as <c>https://127.0.0.1:16443</c>. None if the cluster is only a store.
    /// </summary>
    public IReadOnlyList<string> Queens { get; set; } = [];

    /// <summary>Addresses of the etcd API, such as <c>https://127.0.0.1:12379</c>.</summary>
    public IReadOnlyList<string> Etcd { get; set; } = [];

    /// <summary>PEM file with the cluster's authority.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>PEM file with the client certificate.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>PEM file with its key.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The authority as PEM text, instead of <see cref="AuthorityFile"/>.</summary>
    public string? AuthorityPem { get; init; }

    /// <summary>The client certificate as PEM text, instead of <see cref="CertificateFile"/>.</summary>
    public string? CertificatePem { get; init; }

    /// <summary>Its key as PEM text, instead of <see cref="KeyFile"/>.</summary>
    public string? KeyPem { get; init; }

    /// <summary>Bearer token, as an alternative to a certificate.</summary>
    public string? Token { get; init; }

    /// <summary>
    /// Makes a client check which queen works before its requests and during slow ones, at most about
    /// once a second. It suits programs for which a person waits. It is not part of the file.
    /// </summary>
    [JsonIgnore]
    public bool ChecksQueens { get; set; }

    /// <summary>Default namespace for commands.</summary>
    public string Namespace { get; set; } = "default";

    /// <summary>Reads a profile and makes its file names absolute.</summary>
    /// <exception cref="ClientProfileException">The file cannot be read or is not a profile. The
    /// message says which file, and why.</exception>
    public static ClientProfile Load(string file)
    {
        ClientProfile? profile;
        try
        {
            profile = JsonSerializer.Deserialize(UserFile.ReadText(file), ClientProfileJson.Default.ClientProfile);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or JsonException)
        {
            string reason = (failure as UserFileException)?.Reason ?? failure.Message;
            throw new ClientProfileException($"cannot read the client profile {file}: {reason}", failure);
        }
        if (profile is null || profile.Queens.Count + profile.Etcd.Count == 0)
        {
            throw new ClientProfileException(
                $"the client profile {file} contains no queens; it needs \"queens\": [\"https://HOST:PORT\", ...]", null);
        }
        string folder = Path.GetDirectoryName(Path.GetFullPath(file)) ?? "/";
        return profile with
        {
            AuthorityFile = Absolute(folder, profile.AuthorityFile),
            CertificateFile = Absolute(folder, profile.CertificateFile),
            KeyFile = Absolute(folder, profile.KeyFile),
        };
    }

    /// <summary>Converts the profile to the text of its file.</summary>
    public string ToJson() => JsonSerializer.Serialize(this, ClientProfileJson.Default.ClientProfile);

    /// <summary>The authority as PEM text. Null if the profile has none.</summary>
    public string? ReadAuthority() => AuthorityPem ?? Read(AuthorityFile);

    /// <summary>The cluster's own authority. Of a bundle, it is the one that signed the client certificate, or else the first.</summary>
    public string? ReadOwnAuthority()
    {
        if (ReadBundle() is not { Count: > 1 } bundle || ReadCertificate() is not { } pem) return ReadAuthority();
        using var own = X509Certificate2.CreateFromPem(pem);
        bool HasSigned(X509Certificate2 authority) => new CertificateTrust(authority).Problem(own, CertificatePurpose.Client) is null;
        return (bundle.FirstOrDefault(HasSigned) ?? bundle[0]).ExportCertificatePem();
    }

    /// <summary>The token without the white space around it. Null if the profile has none.</summary>
    /// <exception cref="ClientProfileException">No header can carry the token.</exception>
    public string? ReadToken()
    {
        string? token = Token is null ? null : UserText.Clean(Token).Trim();
        return token.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? throw new ClientProfileException("the token has a line break or a letter outside ASCII; copy it again, as one line", null)
            : token;
    }

    /// <summary>The client certificate as PEM text. Null if the profile has none.</summary>
    public string? ReadCertificate() => CertificatePem ?? Read(CertificateFile);

    /// <summary>The key as PEM text. Null if the profile has none.</summary>
    public string? ReadKey() => KeyPem ?? Read(KeyFile);

    /// <summary>Loads the certificates of the profile.</summary>
    /// <exception cref="ClientProfileException">A file is missing or is not a certificate.</exception>
    public ClientCredentials LoadCredentials()
    {
        try
        {
            X509Certificate2? authority = ReadAuthority() is { } pem ? X509Certificate2.CreateFromPem(pem) : null;
            X509Certificate2? own = ReadCertificate() is { } certificate && ReadKey() is { } key
                ? X509Certificate2.CreateFromPem(certificate, key)
                : null;
            return new ClientCredentials(authority, own is null ? null : new OwnCertificate(own), ReadToken()) { Bundle = ReadBundle() };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException
            or ArgumentException or CryptographicException)
        {
            throw new ClientProfileException($"cannot load the certificates of the client profile: {failure.Message}", failure);
        }
    }

    private X509Certificate2Collection ReadBundle()
    {
        var bundle = new X509Certificate2Collection();
        bundle.ImportFromPem(ReadAuthority());
        return bundle;
    }

    private static string? Read(string? file) => file is null ? null : UserFile.ReadPem(file);

    private static string? Absolute(string folder, string? file) => file is null ? null : Path.Combine(folder, file);
}

/// <summary>The profile cannot be used. The message says what to correct.</summary>
public sealed class ClientProfileException(string message, Exception? inner) : Exception(message, inner);

/// <summary>The identity of a client, and whom it trusts.</summary>
/// <param name="Authority">The cluster's authority. Null: use the machine's trusted authorities.</param>
public sealed record ClientCredentials(X509Certificate2? Authority, OwnCertificate? Certificate, string? Token = null)
{
    /// <summary>Authorities that are trusted beside <see cref="Authority"/>, because they stand in the same file.</summary>
    public X509Certificate2Collection Bundle { get; init; } = [];
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ClientProfile))]
internal sealed partial class ClientProfileJson : JsonSerializerContext;
