using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Kubernetes;
using Hive.Network.Feed;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>
/// The certificates of Ingresses, selected by the host name in the TLS handshake. Their Secrets are
/// watched, so a renewed certificate is used for the next connection.
/// </summary>
internal sealed class IngressCertificates(KubernetesClient client, NodeNetworkOptions options) : IAsyncDisposable
{
    private const string CertificateKey = "tls.crt", PrivateKey = "tls.key";
    private static readonly TimeSpan LifeOfOwn = TimeSpan.FromDays(3650);
    private readonly FollowedSecrets<SslStreamCertificateContext> _secrets =
        new(client, options, "secrets", (secret, last) => Read(secret, options) ?? last);
    private readonly Lazy<SslStreamCertificateContext> _own = new(() => MakeOwn(options.Clock.GetUtcNow()));
    private Dictionary<string, SecretName> _byHost = [];

    /// <summary>
    /// The certificate for a host. A host without one gets an untrusted certificate, so that the
    /// client can report which name has none.
    /// </summary>
    public SslStreamCertificateContext Find(string? host)
    {
        Dictionary<string, SecretName> byHost = Volatile.Read(ref _byHost);
        foreach (string name in HostNames.Of(host ?? ""))
        {
            if (byHost.TryGetValue(name, out SecretName secret) && _secrets.Find(secret) is { } certificate) return certificate;
        }
        return _own.Value;
    }

    /// <summary>Watches exactly these Secrets.</summary>
    public async Task ApplyAsync(ImmutableArray<IngressSecret> wanted)
    {
        Volatile.Write(ref _byHost, wanted.ToDictionary(one => one.Host, one => new SecretName(one.Namespace, one.Name)));
        await _secrets.FollowAsync(_byHost.Values);
    }

    public ValueTask DisposeAsync() => _secrets.DisposeAsync();

    private static SslStreamCertificateContext MakeOwn(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Hive Ingress: no certificate for this host", key, HashAlgorithmName.SHA256);
        return SslStreamCertificateContext.Create(request.CreateSelfSigned(now.AddDays(-1), now + LifeOfOwn), null, offline: true);
    }

    internal static string TextOf(Secret secret, string key) =>
        secret.Data.TryGetValue(key, out Bytes value) ? UserText.Decode(value.Span).Text : "";

    /// <summary>Null if the Secret has no usable certificate.</summary>
    private static SslStreamCertificateContext? Read(Secret secret, NodeNetworkOptions options)
    {
        try
        {
            string certificates = TextOf(secret, CertificateKey), key = TextOf(secret, PrivateKey);
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(certificates);
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(certificates, key), chain, offline: true);
        }
        catch (Exception unusable) when (unusable is CryptographicException or ArgumentException)
        {
            options.Log.CertificateUnusable(secret.Metadata.Namespace, secret.Metadata.Name, unusable.Message);
            return null;
        }
    }
}
