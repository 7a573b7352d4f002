using System.Net.Security;
using System.Security.Authentication;

namespace Hive.Platform.Certificates;

/// <summary>
/// TLS within the cluster. Both sides present a certificate and check the other's with
/// <see cref="CertificateTrust"/>.
/// </summary>
public static class SecureStreams
{
    private const SslProtocols Versions = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Starts TLS as a client. Closes the stream on failure.</summary>
    /// <param name="own">Null for a client without a certificate.</param>
    /// <param name="trust">Null: use the machine's trusted authorities and check the host name.</param>
    /// <exception cref="AuthenticationException">The server is not trusted. The message explains
    /// why.</exception>
    public static async Task<SslStream> CallAsync(
        Stream connection, string host, OwnCertificate? own, CertificateTrust? trust, CertificatePurpose server,
        CancellationToken cancellation,
        List<SslApplicationProtocol>? protocols = null)
    {
        string problem = "";
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = own?.Context,
            EnabledSslProtocols = Versions,
            ApplicationProtocols = protocols,
        };
        trust?.Require(options, server, why => problem = why);
        var secure = new SslStream(connection);
        try
        {
            await secure.AuthenticateAsClientAsync(options, cancellation);
            return secure;
        }
        catch (AuthenticationException refused) when (problem.Length > 0)
        {
            await secure.DisposeAsync();
            throw new AuthenticationException(problem, refused);
        }
        catch
        {
            await secure.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts TLS as a server, on a thread that may block. Closes the stream on failure.</summary>
    /// <exception cref="AuthenticationException">The client is not trusted. The message explains
    /// why.</exception>
    public static SslStream Accept(Stream connection, OwnCertificate own, CertificateTrust trust, CertificatePurpose client)
    {
        string problem = "";
        var options = new SslServerAuthenticationOptions { ServerCertificateContext = own.Context, EnabledSslProtocols = Versions };
        trust.Require(options, client, why => problem = why);
        var secure = new SslStream(connection);
        try
        {
            secure.AuthenticateAsServer(options);
            return secure;
        }
        catch (AuthenticationException refused) when (problem.Length > 0)
        {
            secure.Dispose();
            throw new AuthenticationException(problem, refused);
        }
        catch
        {
            secure.Dispose();
            throw;
        }
    }
}
