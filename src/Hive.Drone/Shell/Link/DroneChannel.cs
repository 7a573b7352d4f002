using System.Net;
using System.Security.Cryptography;
using System.Text;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Drone.Shell;

/// <summary>Calls other drones with this drone's certificate. It accepts only the certificate of the node that it has called.</summary>
internal sealed class DroneChannel : IDisposable
{
    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(5);
    private static readonly HttpRequestOptionsKey<ImageSource> DroneKey = new("drone");

    private readonly DroneOptions _options;
    private readonly CertificateTrust _trust;
    private readonly HttpClient _client;

    public DroneChannel(DroneOptions options)
    {
        _options = options;
        _trust = new CertificateTrust(options.Authority, options.Clock);
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ConnectTimeout = ConnectPatience,
            ConnectCallback = ConnectAsync,

            // Transfers are long and rare, so connections are not kept.
            PooledConnectionLifetime = TimeSpan.Zero,
        };
        _client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <summary>Sends a PUT if there is a body, and otherwise a GET. Returns before the body of the answer is read.</summary>
    public async Task<HttpResponseMessage> CallAsync(ImageSource drone, string path, HttpContent? body, CancellationToken cancellation)
    {
        // Requests for one host take each other's new connections, so each node has its own host.
        string host = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(drone.Node)), 0, 24);
        HttpMethod method = body is null ? HttpMethod.Get : HttpMethod.Put;
        using var request = new HttpRequestMessage(method, $"http://{host}.drone.hive:{drone.Port}{path}") { Content = body };
        request.Options.Set(DroneKey, drone);
        return await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
    }

    public void Dispose() => _client.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        bool isKnown = context.InitialRequestMessage.Options.TryGetValue(DroneKey, out ImageSource? drone);
        Invariant.Check(isKnown && drone is not null);
        Stream connection = await Dialing.ConnectAsync(new DnsEndPoint(drone.Host, drone.Port), cancellation);
        var purpose = CertificatePurpose.DroneAsServer(drone.Node);
        return await SecureStreams.CallAsync(connection, drone.Host, _options.Certificate, _trust, purpose, cancellation);
    }
}
