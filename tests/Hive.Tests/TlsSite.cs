using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Hive.Tests;

/// <summary>
/// Handlers of a <see cref="MockServer"/> for an HTTPS server, and for a proxy in front of it. The
/// proxy answers inside its tunnels itself, so the server's name is never resolved.
/// </summary>
/// <param name="name">The only name in the server's certificate.</param>
/// <param name="content">Returns the body for a path, or null for 404.</param>
internal sealed class TlsSite(string name, Func<string, byte[]?> content) : IDisposable
{
    private readonly X509Certificate2 _certificate = SelfSigned(name);

    public string AuthorityPem => _certificate.ExportCertificatePem();

    /// <summary>If set, the proxy demands this <c>USER:PASSWORD</c>.</summary>
    public string? ProxyLogin { get; init; }

    /// <summary>The <c>HOST:PORT</c> of each tunnel that the proxy has opened.</summary>
    public ConcurrentQueue<string> Tunnels { get; } = new();

    public async Task ServeAsync(Socket connection, CancellationToken closing)
    {
        await using var tls = new SslStream(new NetworkStream(connection));
        string[] head;
        try
        {
            await tls.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = _certificate }, closing);
            head = await ReadHeadAsync(tls, closing);
        }
        catch (Exception refused) when (refused is AuthenticationException or IOException)
        {
            // The client does not accept the certificate.
            return;
        }
        if (head.Length == 0) return;
        byte[]? body = content(head[0].Split(' ')[1]);
        string status = body is null ? "404 Not Found" : "200 OK";
        await WriteHeadAsync(tls, $"{status}\r\nConnection: close\r\nContent-Length: {body?.Length ?? 0}", closing);
        await tls.WriteAsync(body, closing);
    }

    public async Task ProxyAsync(Socket connection, CancellationToken closing)
    {
        await using var plain = new NetworkStream(connection);
        string[] head = await ReadHeadAsync(plain, closing);
        if (head.FirstOrDefault()?.Split(' ') is not ["CONNECT", var target, _]) return;
        string login = $"Proxy-Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(ProxyLogin ?? ""))}";
        if (ProxyLogin is not null && !head.Contains(login))
        {
            const string Challenge = "407 Login\r\nProxy-Authenticate: Basic realm=\"test\"\r\nConnection: close\r\nContent-Length: 0";
            await WriteHeadAsync(plain, Challenge, closing);
            return;
        }
        Tunnels.Enqueue(target);
        await WriteHeadAsync(plain, "200 OK", closing);
        await ServeAsync(connection, closing);
    }

    public void Dispose() => _certificate.Dispose();

    private static async Task<string[]> ReadHeadAsync(Stream stream, CancellationToken closing)
    {
        using var reader = new StreamReader(stream, leaveOpen: true);
        List<string> lines = [];
        while (await reader.ReadLineAsync(closing) is { Length: > 0 } line) lines.Add(line);
        return [.. lines];
    }

    private static ValueTask WriteHeadAsync(Stream stream, string head, CancellationToken closing) =>
        stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {head}\r\n\r\n"), closing);

    private static X509Certificate2 SelfSigned(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        return request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
    }
}
