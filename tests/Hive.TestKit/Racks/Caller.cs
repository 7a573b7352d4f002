using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace Hive.TestKit.Racks;

/// <summary>Calls from the client of a <see cref="Site"/>.</summary>
public sealed class Caller : IDisposable
{
    /// <summary>A request that takes longer has failed.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private readonly Site _site;
    private readonly HttpClient _http;

    /// <param name="address">The address of every host. Without it, each URL has an address.</param>
    public Caller(Site site, SslClientAuthenticationOptions? tls = null, IPAddress? address = null, TimeSpan? timeout = null)
    {
        _site = site;
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = tls ?? new(),
            ConnectTimeout = timeout ?? Timeout,
            ConnectCallback = async (to, cancellation) => new NetworkStream(
                await ConnectAsync(new IPEndPoint(address ?? IPAddress.Parse(to.DnsEndPoint.Host), to.DnsEndPoint.Port), cancellation),
                true),
        };
        _http = new HttpClient(handler) { Timeout = timeout ?? Timeout };
    }

    /// <returns>The body of a successful answer, or what went wrong.</returns>
    public async Task<(bool Ok, string Text)> AskAsync(string url, string? post = null, HttpMethod? method = null, string? host = null)
    {
        try
        {
            using var request = new HttpRequestMessage(method ?? (post is null ? HttpMethod.Get : HttpMethod.Post), url);
            request.Headers.Host = host;
            if (post is not null) request.Content = new StringContent(post, null, "application/json");
            using HttpResponseMessage answer = await _http.SendAsync(request);
            return (answer.IsSuccessStatusCode, (await answer.Content.ReadAsStringAsync()).Trim());
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return (false, failure is OperationCanceledException ? "no answer" : failure.GetBaseException().Message);
        }
    }

    /// <summary>True if a connection is accepted before its first packet would be sent again.</summary>
    public async Task<bool> ConnectsAsync(IPEndPoint to)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(900));
        try
        {
            (await ConnectAsync(to, limit.Token)).Dispose();
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<Socket> ConnectAsync(IPEndPoint to, CancellationToken cancellation)
    {
        Socket? socket = null;
        string problem = Inside.Run(_site.Place(Site.Client), () =>
        {
            socket = new Socket(to.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            return "";
        });
        try
        {
            await (socket ?? throw new IOException(problem)).ConnectAsync(to, cancellation);
            return socket;
        }
        catch
        {
            socket?.Dispose();
            throw;
        }
    }
}
