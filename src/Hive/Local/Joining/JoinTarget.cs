using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Hive.Configuration;
using Hive.Context;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Primitives;

namespace Hive.Local.Joining;

/// <summary>
/// The cluster that a machine joins. The line with the token contains a hash of the cluster's
/// authority. So no other server can pretend to be a queen.
/// </summary>
/// <param name="Own">The address with which this machine reaches the queens.</param>
internal sealed record JoinTarget(Uri[] Queens, X509Certificate2 Authority, IPAddress Own, string Token)
{
    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Requests the cluster's authority from the queens without TLS, and verifies it with the hash.
    /// </summary>
    /// <exception cref="UsageException">The line is incomplete, or no queen returns the right
    /// authority.</exception>
    public static async Task<JoinTarget> FindAsync(string queens, string authority, string? token, CancellationToken cancellation)
    {
        Uri[] addresses = AddressesOf(queens);
        if (!AuthorityHash.IsWellFormed(authority))
        {
            throw new UsageException(
                $"--authority {authority} is not a hash of a certificate authority (sha256: and 64 digits); copy the complete command that `hive token create` printed");
        }
        if (token is not { Length: > 0 })
        {
            throw new UsageException("a join token is needed: `hive token create` on a queen prints the complete command");
        }
        var problems = new List<string>();
        foreach (Uri queen in addresses)
        {
            try
            {
                (X509Certificate2 shown, IPAddress own) = await AskAsync(queen, cancellation);
                if (AuthorityHash.Of(shown) == authority) return new JoinTarget(addresses, shown, own, token);
                problems.Add(
                    $"{queen.Authority} has another certificate authority ({AuthorityHash.Of(shown)}): it is not a queen of this cluster, or another server answers in its place");
            }
            catch (Exception failure) when (failure is HttpRequestException or JsonException or CryptographicException
                || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
            {
                problems.Add(
                    $"{queen.Authority}: {(failure is OperationCanceledException ? "no answer; a firewall may be in between" : failure.Message)}");
            }
        }
        throw new UsageException($"no queen with the certificate authority {authority} was found: {string.Join("; ", problems)}");
    }

    public static Uri[] AddressesOf(string queens) => [.. queens.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(AddressOf)];

    private static Uri AddressOf(string text)
    {
        string address = text.Contains("://", StringComparison.Ordinal) ? text : "https://" + text;
        return Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && uri.Scheme == Uri.UriSchemeHttps
            ? uri
            : throw new UsageException($"\"{text}\" is not the ADDRESS:PORT of a queen");
    }

    private static async Task<(X509Certificate2 Authority, IPAddress Own)> AskAsync(Uri queen, CancellationToken cancellation)
    {
        IPAddress own = IPAddress.Loopback;
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectTimeout = ConnectPatience,
            ConnectCallback = async (context, stop) =>
            {
                Socket socket = Dialing.CreateSocket();
                Stream stream = await Dialing.ConnectAsync(socket, context.DnsEndPoint, stop);
                if (socket.LocalEndPoint is IPEndPoint local)
                {
                    own = local.Address.IsIPv4MappedToIPv6 ? local.Address.MapToIPv4() : local.Address;
                }
                return stream;
            },
        };
        using var http = new HttpClient(handler) { Timeout = ConnectPatience * 2 };
        string answer = await http.GetStringAsync(new Uri($"http://{queen.Authority}/hive/v1/authority"), cancellation);
        return (X509Certificate2.CreateFromPem(LenientJson.Read(DeepJson.Parse(answer), ServerJson.Default.AuthorityAnswer).Ca), own);
    }
}
