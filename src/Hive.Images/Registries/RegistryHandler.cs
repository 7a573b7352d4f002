using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Hive.Platform;

namespace Hive.Images.Registries;

/// <summary>The connections of one pull: its proxy, and the authorities that it trusts.</summary>
internal static class RegistryHandler
{
    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(15);

    /// <param name="server">Its own authorities also count for the servers to which it refers, such as that of its tokens.</param>
    public static SocketsHttpHandler Create(RegistryAccess access, Uri server)
    {
        X509Certificate2Collection authorities =
            AuthoritiesIn(access.AuthorityFolder is { } all ? Path.Combine(all, server.Authority) : null);
        var handler = new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectTimeout = ConnectPatience,
            Proxy = new ProxyExceptLoopback(access.Proxy),
        };
        if (authorities.Count == 0) return handler;
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, sent, errors) => errors == SslPolicyErrors.None
            || (errors == SslPolicyErrors.RemoteCertificateChainErrors && shown is X509Certificate2 leaf
                && IsIssued(leaf, sent, authorities));
        return handler;
    }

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

    private static bool IsIssued(X509Certificate2 leaf, X509Chain? sent, X509Certificate2Collection authorities)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.1", "server authentication"));
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        if (sent is not null) chain.ChainPolicy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
        return chain.Build(leaf);
    }

    /// <summary>For a proxy, a loopback address would mean its own machine.</summary>
    private sealed class ProxyExceptLoopback(IWebProxy proxy) : IWebProxy
    {
        public ICredentials? Credentials { get => proxy.Credentials; set => proxy.Credentials = value; }

        public Uri? GetProxy(Uri destination) => destination.IsLoopback ? null : proxy.GetProxy(destination);

        public bool IsBypassed(Uri host) => host.IsLoopback || proxy.IsBypassed(host);
    }
}
