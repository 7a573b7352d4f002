using System.Collections.Immutable;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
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
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, FollowedSecret> _secrets = new(StringComparer.Ordinal);
    private readonly Lazy<SslStreamCertificateContext> _own = new(() => MakeOwn(options.Clock.GetUtcNow()));
    private ImmutableArray<IngressSecret> _wanted = [];
    private bool _isApplied;
    private ImmutableSortedDictionary<string, SslStreamCertificateContext> _byHost =
        ImmutableSortedDictionary.Create<string, SslStreamCertificateContext>(StringComparer.Ordinal);

    /// <summary>
    /// The certificate for a host. A host without one gets an untrusted certificate, so that the
    /// client can report which name has none.
    /// </summary>
    public SslStreamCertificateContext Find(string? host) => HostNames.Find(Volatile.Read(ref _byHost), host ?? "") ?? _own.Value;

    /// <summary>Watches exactly these Secrets.</summary>
    public async Task ApplyAsync(ImmutableArray<IngressSecret> wanted)
    {
        if (_isApplied && wanted.SequenceEqual(_wanted)) return;
        _isApplied = true;
        _wanted = wanted;
        string[] names = [.. wanted.Select(KeyOf).Distinct(StringComparer.Ordinal)];
        foreach (string gone in _secrets.Keys.Except(names).ToArray())
        {
            await _secrets[gone].DisposeAsync();
            _secrets.Remove(gone);
        }
        foreach (IngressSecret secret in wanted)
        {
            if (_secrets.ContainsKey(KeyOf(secret))) continue;
            var followed = new Followed<Secret>(
                $"/api/v1/namespaces/{secret.Namespace}/secrets?fieldSelector={Uri.EscapeDataString($"metadata.name={secret.Name}")}",
                FileOf(secret));
            _secrets.Add(KeyOf(secret), new FollowedSecret(followed, client, Refresh, options));
        }
        Refresh();
        // The private key of a Secret that is no longer used must not stay on the disk.
        if (!Directory.Exists(Folder)) return;
        foreach (string unused in Directory.GetFiles(Folder).Except(wanted.SelectMany(s => new[] { FileOf(s), FileOf(s) + ".new" })))
        {
            File.Delete(unused);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (FollowedSecret secret in _secrets.Values) await secret.DisposeAsync();
    }

    private string Folder => options.StateFile("secrets");

    private string FileOf(IngressSecret secret) =>
        Path.Combine(Folder, Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(KeyOf(secret)))));

    private static string KeyOf(IngressSecret secret) => $"{secret.Namespace}/{secret.Name}";

    /// <summary>Called by the watchers of all Secrets.</summary>
    private void Refresh()
    {
        lock (_gate)
        {
            var byHost = ImmutableSortedDictionary.CreateBuilder<string, SslStreamCertificateContext>(StringComparer.Ordinal);
            foreach (IngressSecret wanted in _wanted)
            {
                if (_secrets.TryGetValue(KeyOf(wanted), out FollowedSecret? secret) && secret.Certificate is { } certificate)
                {
                    byHost[wanted.Host] = certificate;
                }
            }
            Volatile.Write(ref _byHost, byHost.ToImmutable());
        }
    }

    private static SslStreamCertificateContext MakeOwn(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Hive Ingress: no certificate for this host", key, HashAlgorithmName.SHA256);
        return SslStreamCertificateContext.Create(request.CreateSelfSigned(now.AddDays(-1), now + LifeOfOwn), null, offline: true);
    }

    /// <summary>One Secret, and the certificate from its last valid state.</summary>
    private sealed class FollowedSecret : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Followed<Secret> _followed;
        private readonly NodeNetworkOptions _options;
        private readonly Task _work;

        public FollowedSecret(Followed<Secret> followed, KubernetesClient client, Action changed, NodeNetworkOptions options)
        {
            (_followed, _options) = (followed, options);
            _work = followed.RunAsync(client, () =>
            {
                Read();
                changed();
            }, options.Log, options.Clock, _stop.Token);
        }

        /// <summary>Null while there is no usable certificate.</summary>
        public SslStreamCertificateContext? Certificate { get; private set; }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await _work;
            _stop.Dispose();
        }

        private static string TextOf(Secret secret, string key) =>
            secret.Data.TryGetValue(key, out Bytes value) ? Encoding.ASCII.GetString(value.Span) : "";

        private void Read()
        {
            if (_followed.All().FirstOrDefault() is not { } secret)
            {
                Certificate = null;
                return;
            }
            try
            {
                string certificates = TextOf(secret, CertificateKey), key = TextOf(secret, PrivateKey);
                var chain = new X509Certificate2Collection();
                chain.ImportFromPem(certificates);
                Certificate = SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(certificates, key), chain, offline: true);
            }
            catch (Exception unusable) when (unusable is CryptographicException or ArgumentException)
            {
                // Keep the last valid certificate.
                _options.Log.CertificateUnusable(secret.Metadata.Namespace, secret.Metadata.Name, unusable.Message);
            }
        }
    }
}
