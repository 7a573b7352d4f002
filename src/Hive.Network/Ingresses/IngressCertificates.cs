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
    private static readonly TimeSpan LifeOfOwn = TimeSpan.FromDays(3650), FirstPatience = TimeSpan.FromSeconds(10);
    private readonly FollowedSecrets<Loaded> _secrets = new(client, options, "secrets", (secret, last) => Read(secret, last, options));
    private readonly Lazy<SslStreamCertificateContext> _own = new(() => MakeOwn(options.Clock.GetUtcNow()));
    private Dictionary<HostAt, SecretName> _byHost = [];
    private bool _isStarted;

    /// <summary>
    /// The certificate for a host. A host without one gets an untrusted certificate, so that the
    /// client can report which name has none.
    /// </summary>
    public SslStreamCertificateContext Find(HostAt asked)
    {
        Dictionary<HostAt, SecretName> byHost = Volatile.Read(ref _byHost);
        foreach (HostAt name in IngressHosts.Of(asked.Host).Select(host => asked with { Host = host }))
        {
            if (byHost.TryGetValue(name, out SecretName secret) && _secrets.Find(secret)?.Context is { } certificate) return certificate;
        }
        return _own.Value;
    }

    public bool IsStandIn(SslStreamCertificateContext certificate) => _own.IsValueCreated && certificate == _own.Value;

    public IngressCertificate? FactsOf(string space, string secret) => _secrets.Find(new SecretName(space, secret))?.Facts;

    /// <summary>Watches exactly the Secrets of these routes.</summary>
    public async Task ApplyAsync(IngressTable routes)
    {
        var wanted =
            from table in routes.All
            from secret in table.Secrets
            select (new HostAt(secret.Host, table.Entrance), new SecretName(secret.Namespace, secret.Name));
        Volatile.Write(ref _byHost, wanted.ToDictionary());
        await _secrets.FollowAsync(_byHost.Values);
        if (_isStarted) return;
        _isStarted = true;
        // The callers that have waited during a restart would get the placeholder.
        await _secrets.FirstReads.WaitAsync(FirstPatience, options.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public ValueTask DisposeAsync() => _secrets.DisposeAsync();

    private static SslStreamCertificateContext MakeOwn(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={IngressCertificate.Placeholder}", key, HashAlgorithmName.SHA256);
        return SslStreamCertificateContext.Create(request.CreateSelfSigned(now.AddDays(-1), now + LifeOfOwn), null, offline: true);
    }

    /// <summary>If the Secret is unusable, its last usable certificate stays in use.</summary>
    private static Loaded Read(Secret secret, Loaded? last, NodeNetworkOptions options)
    {
        SslStreamCertificateContext? context = last?.Context;
        var facts = IngressCertificate.Read(secret, pair =>
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(IngressCertificate.TextOf(secret, IngressCertificate.CertificateKey));
            context = SslStreamCertificateContext.Create(pair, chain, offline: true);
        });
        if (facts.Problem is { } problem) options.Log.CertificateUnusable(secret.Namespace, secret.Name, $"the certificate {problem}");
        return new Loaded(facts, context);
    }

    private sealed record Loaded(IngressCertificate Facts, SslStreamCertificateContext? Context);
}
