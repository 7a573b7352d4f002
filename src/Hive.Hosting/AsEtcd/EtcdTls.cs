using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Hosting.AsEtcd;

/// <summary>Converts etcd's flags for TLS.</summary>
/// <param name="warn">Receives problems with renewed files, at any later time.</param>
internal sealed class EtcdTls(EtcdFlags flags, string dataDir, Action<string> warn)
{
    /// <summary>Null if no address has TLS.</summary>
    /// <exception cref="UsageException">A flag or a file is wrong.</exception>
    public ForeignTls? ForClients(IReadOnlyList<EtcdUrl> urls)
    {
        if (urls.Where(url => !url.IsTls).ToArray() is [_, ..] plain && flags.IsOn("client-cert-auth"))
        {
            flags.Warnings.Add($"clients need no certificate at {string.Join(", ", plain.AsEnumerable())}, which has no TLS");
        }
        return Common("", "client", urls) is { } tls ? tls with { AllowedHosts = flags.List("client-cert-allowed-hostname") } : null;
    }

    /// <inheritdoc cref="ForClients"/>
    public ForeignTls? ForPeers(EtcdUrl url)
    {
        if (!url.IsTls && (flags.Has("peer-cert-file") || flags.IsOn("peer-client-cert-auth") || flags.IsOn("peer-auto-tls")))
        {
            flags.Warnings.Add($"the flags for peer certificates have no effect, because {url} has no TLS");
        }
        return Common("peer-", "peer", [url]) is not { } tls ? null : tls with
        {
            Calling = Pair("peer-client-"),
            TrustsAnyServer = !flags.Has("peer-cert-file"),
            AllowedNames = flags.List("peer-cert-allowed-cn"),
            AllowedHosts = flags.List("peer-cert-allowed-hostname"),
            ChecksCaller = !flags.IsOn("experimental-peer-skip-client-san-verification"),
        };
    }

    private ForeignTls? Common(string prefix, string side, IReadOnlyList<EtcdUrl> urls)
    {
        if (urls.FirstOrDefault(url => url.IsTls) is not { } secure) return null;
        CertificateFiles own = Pair(prefix) ?? (flags.IsOn(prefix + "auto-tls")
            ? SelfSigned(Path.Combine(dataDir, "fixtures", side), urls)
            : throw new UsageException($"{secure} needs --{prefix}cert-file and --{prefix}key-file, or --{prefix}auto-tls"));
        return new ForeignTls(own)
        {
            Authorities = Authorities(prefix + "trusted-ca-file"),
            // As in etcd, naming an authority is enough to make certificates necessary.
            RequiresCertificate = flags.IsOn(prefix + "client-cert-auth") || flags.Has(prefix + "trusted-ca-file"),
            Versions = Versions(),
            Ciphers = Ciphers(),
        };
    }

    private CertificateFiles? Pair(string prefix)
    {
        (string certificate, string key) = (prefix + "cert-file", prefix + "key-file");
        if (flags.Has(certificate) != flags.Has(key)) throw new UsageException($"--{certificate} and --{key} are needed together");
        return flags.Has(certificate) ? Open(flags[certificate], flags[key]) : null;
    }

    private CertificateFiles Open(string certificate, string key)
    {
        try
        {
            return new CertificateFiles(Path.GetFullPath(certificate), Path.GetFullPath(key), warn);
        }
        catch (CryptographicException unusable)
        {
            throw new UsageException(unusable.Message);
        }
    }

    /// <summary>The files are where etcd keeps them, so that clients that know its certificate go on.</summary>
    private CertificateFiles SelfSigned(string folder, IReadOnlyList<EtcdUrl> urls)
    {
        (string certificate, string keyFile) = (Path.Combine(folder, "cert.pem"), Path.Combine(folder, "key.pem"));
        if (File.Exists(certificate) && File.Exists(keyFile)) return Open(certificate, keyFile);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("O=etcd", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (string host in urls.Select(url => url.Host).Distinct())
        {
            if (IPAddress.TryParse(host, out IPAddress? address)) names.AddIpAddress(address);
            else names.AddDnsName(host);
        }
        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = TimeProvider.System.GetUtcNow(), end = now.AddYears((int)flags.Number("self-signed-cert-validity", 1, 1000));
        using X509Certificate2 made = request.CreateSelfSigned(now.AddHours(-1), end);
        PrivateFiles.CreateFolder(folder);
        WholeFiles.Write(keyFile, Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()));
        WholeFiles.Write(certificate, Encoding.ASCII.GetBytes(made.ExportCertificatePem()));
        return Open(certificate, keyFile);
    }

    internal X509Certificate2Collection? Authorities(string flag)
    {
        if (!flags.Has(flag)) return null;
        var authorities = new X509Certificate2Collection();
        try
        {
            authorities.ImportFromPem(UserFile.ReadPem(flags[flag]));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw flags.Wrong(flag, unreadable.Message);
        }
        if (authorities.Count == 0) throw flags.Wrong(flag, "the file has no certificate in PEM");
        return authorities.Any(CertificateAuthority.IsRoot) ? authorities : throw flags.Wrong(flag,
            "the file has only intermediate authorities, and Hive needs their root in it too. All that the root signs is then trusted");
    }

    private SslProtocols Versions()
    {
        bool IsNewest(string flag, bool ifEmpty) => flags[flag] switch
        {
            "" => ifEmpty,
            "TLS1.2" => false,
            "TLS1.3" => true,
            _ => throw flags.Wrong(flag, "it needs TLS1.2 or TLS1.3"),
        };
        SslProtocols versions = (IsNewest("tls-min-version", ifEmpty: false) ? 0 : SslProtocols.Tls12)
            | (IsNewest("tls-max-version", ifEmpty: true) ? SslProtocols.Tls13 : 0);
        return versions != 0 ? versions : throw flags.Wrong("tls-max-version", "that is below --tls-min-version");
    }

    /// <summary>As in Go, the list does not restrict TLS 1.3.</summary>
    private CipherSuitesPolicy? Ciphers()
    {
        TlsCipherSuite Parse(string name) =>
            Enum.TryParse(name.EndsWith("POLY1305", StringComparison.Ordinal) ? name + "_SHA256" : name, out TlsCipherSuite suite)
            && name.StartsWith("TLS_", StringComparison.Ordinal) ? suite : throw flags.Wrong("cipher-suites", $"{name} is unknown");
        if (!flags.Has("cipher-suites") || !OperatingSystem.IsLinux()) return null;
        return new CipherSuitesPolicy([.. flags.List("cipher-suites").Select(Parse).Union([TlsCipherSuite.TLS_AES_128_GCM_SHA256,
            TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256])]);
    }
}
