using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Hive.Platform.Certificates;

/// <summary>
/// A certificate with its chain and its key, in PEM files that another program renews. They are read
/// again after either has changed.
/// </summary>
public sealed class CertificateFiles
{
    private readonly Lock _gate = new();
    private readonly string _certificate, _key;
    private readonly Action<string> _warn;
    private (DateTime Certificate, DateTime Key) _written;

    /// <param name="warn">Is told if changed files cannot be used. The earlier certificate then stays.</param>
    /// <exception cref="CryptographicException">The files cannot be used. The message names them.</exception>
    public CertificateFiles(string certificate, string key, Action<string> warn)
    {
        (_certificate, _key, _warn) = (certificate, key, warn);
        _written = Written();
        Current = Load();
    }

    public SslStreamCertificateContext Current
    {
        get
        {
            lock (_gate)
            {
                if (Written() is var written && written == _written) return field;
                _written = written;
                try
                {
                    field = Load();
                }
                catch (CryptographicException unusable)
                {
                    _warn($"{unusable.Message}. The earlier certificate stays in use");
                }
                return field;
            }
        }
    }

    private (DateTime, DateTime) Written() => (WrittenAt(_certificate), WrittenAt(_key));

    /// <summary>The time of the file itself, because certbot and Kubernetes renew what a link leads to.</summary>
    private static DateTime WrittenAt(string file)
    {
        try
        {
            using var opened = File.OpenHandle(file, share: FileShare.ReadWrite);
            return File.GetLastWriteTimeUtc(opened);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            // Load reports it.
            return default;
        }
    }

    private SslStreamCertificateContext Load()
    {
        try
        {
            string pem = UserFile.ReadPem(_certificate);
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(pem);
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(pem, UserFile.ReadPem(_key)), chain, offline: true);
        }
        catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException or CryptographicException
            or ArgumentException or NotSupportedException)
        {
            throw new CryptographicException(
                $"{_certificate} and {_key} are no RSA or ECDSA certificate with its key in PEM: {unusable.Message.TrimEnd('.')}",
                unusable);
        }
    }
}
