using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Objects;

namespace Hive.Network.FrontDoor;

/// <summary>The result of a <see cref="DoorCall"/>.</summary>
/// <param name="Problem">Why the call has not ended. Null if it has.</param>
/// <param name="Certificate">Null without a handshake.</param>
/// <param name="Code">The HTTP status. Zero without a request.</param>
public sealed record DoorAnswer(string? Problem, IngressCertificate? Certificate = null, int Code = 0);

/// <summary>One call of this machine's own Ingress, on a new connection.</summary>
/// <param name="Host">As an Ingress has it, so it may be empty or a wildcard.</param>
/// <param name="Path">Null ends the call after the handshake, so that it reaches no pod.</param>
public sealed record DoorCall(IPEndPoint Listener, bool IsTls, string Host, string? Path = null)
{
    private const string OwnName = "hive-self-check", StatusLine = "HTTP/1.1 200";

    /// <summary>A name that <see cref="Host"/> matches.</summary>
    private string Name => Host.Length == 0 ? OwnName : Host.Replace("*", OwnName, StringComparison.Ordinal);

    /// <summary>True if the call goes to the machine that has the address, and not to this machine's own proxy.</summary>
    private bool TakesVisitorsWay { get; init; }

    /// <summary>Asks the holder of a moving address for its health. It needs root.</summary>
    public static DoorCall AsVisitor(IPAddress address, bool isTls) =>
        new(new IPEndPoint(address, isTls ? 443 : 80), isTls, "", Ingresses.RouteHandler.HealthPath) { TakesVisitorsWay = true };

    /// <summary>The address at which a machine reaches the listeners of its own node.</summary>
    public static IPAddress LocalAddressOf(IPAddress node)
    {
        if (IPAddress.IsLoopback(node)) return node;
        return node.AddressFamily == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Loopback : IPAddress.Loopback;
    }

    public async Task<DoorAnswer> SendAsync(TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(patience);
        try
        {
            return await ExchangeAsync(limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new($"no answer within {patience.TotalSeconds:0} s");
        }
        catch (Exception failure) when (IsOfCall(failure))
        {
            return new(failure.GetBaseException().Message.TrimEnd('.'));
        }
    }

    private static bool IsOfCall(Exception failure) =>
        failure is SocketException or IOException or AuthenticationException or CryptographicException or ArgumentException;

    private async Task<DoorAnswer> ExchangeAsync(CancellationToken cancellation)
    {
        using var client = new TcpClient(Listener.AddressFamily) { NoDelay = true };
        if (TakesVisitorsWay) IngressMark.Set(client.Client, ServiceMark.AsVisitor);
        await client.ConnectAsync(Listener, cancellation);
        if (!IsTls) return new(null, Code: await RequestAsync(client.GetStream(), cancellation));

        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(TlsOptions(), cancellation);
        using var shown = (X509Certificate2)tls.RemoteCertificate!;
        return new(null, IngressCertificate.Of(shown), await RequestAsync(tls, cancellation));
    }

    /// <summary>Users choose the certificates, so the addresses in them are never fetched.</summary>
    private SslClientAuthenticationOptions TlsOptions() => new()
    {
        TargetHost = Name,
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = (_, shown, _, _) => shown is X509Certificate2,
        CertificateChainPolicy = new X509ChainPolicy
        {
            DisableCertificateDownloads = true,
            RevocationMode = X509RevocationMode.NoCheck,
            TrustMode = X509ChainTrustMode.CustomRootTrust,
        },
    };

    private async Task<int> RequestAsync(Stream stream, CancellationToken cancellation)
    {
        if (Path is null) return 0;
        string target = string.Join('/', Path.Split('/').Select(Uri.EscapeDataString));
        string request = $"GET {target} HTTP/1.1\r\nHost: {Name}\r\nUser-Agent: {OwnName}\r\nConnection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request), cancellation);
        byte[] start = new byte[StatusLine.Length];
        await stream.ReadExactlyAsync(start, cancellation);
        bool isHttp = int.TryParse(start.AsSpan(^3), CultureInfo.InvariantCulture, out int code);
        return isHttp ? code : throw new IOException("the answer is not HTTP");
    }
}
