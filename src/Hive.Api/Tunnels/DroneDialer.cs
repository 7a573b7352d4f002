using System.Net;
using System.Security.Cryptography;
using System.Text;
using Hive.Api.Limits;
using Hive.Histories;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Certificates;

namespace Hive.Api.Tunnels;

/// <summary>The address of a drone's own port.</summary>
public sealed record DroneAddress(string Node, string Host, int Port)
{
    /// <summary>True if queens reach the drone only by <see cref="DroneCallbacks"/>.</summary>
    public bool IsBehindNat { get; private init; }

    /// <summary>The host for other drones. They reach a drone behind NAT through the pod network.</summary>
    public string HostForDrones { get; private init; } = Host;

    /// <summary>
    /// Takes the address from the Node object: the internal one, or any other. Null if there is
    /// none yet.
    /// </summary>
    public static DroneAddress? Of(Node node)
    {
        int port = node.Status.DaemonEndpoints.KubeletEndpoint.Port;
        NodeAddress? address = node.Status.Addresses.FirstOrDefault(candidate => candidate.Type == "InternalIP")
            ?? node.Status.Addresses.FirstOrDefault();
        if (port <= 0 || address is null) return null;
        var drone = new DroneAddress(node.Metadata.Name, address.Address, port);
        if (TunnelIdentity.Of(node) is not { IsBehindNat: true }) return drone;
        IPAddress? gateway = node.Spec.PodCIDRs.Select(AddressText.Range).OfType<IPNetwork>().Select(NodeTunnels.SourceIn)
            .FirstOrDefault(one => one.AddressFamily == AddressText.Address(drone.Host)?.AddressFamily);
        return drone with { IsBehindNat = true, HostForDrones = gateway?.ToString() ?? drone.Host };
    }
}

/// <summary>
/// Connects to drones with this queen's credentials. Accepts only a drone that presents the
/// certificate of its node, not another process at the same address. Connections are kept in one
/// pool for each node.
/// </summary>
public sealed class DroneDialer : IDisposable
{
    private static readonly HttpRequestOptionsKey<DroneAddress> AddressKey = new("drone");

    private readonly HttpClient _client;
    private readonly TlsIdentity _tls;

    /// <summary>Ends before the time-out of the connection, whose error would not name the cause.</summary>
    private readonly TimeSpan _callbackPatience;

    public DroneDialer(TlsIdentity tls, ApiLimits limits)
    {
        _tls = tls;
        _callbackPatience = limits.DroneTimeout * 0.9;
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = ConnectAsync,
            ConnectTimeout = limits.DroneTimeout,
            PooledConnectionLifetime = TimeSpan.FromMinutes(5),
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
            AllowAutoRedirect = false,
            UseProxy = false,
            UseCookies = false,
        };
        _client = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    /// <summary>The epoch of this queen. A drone that follows a later one refuses its calls.</summary>
    public Func<ClusterEpoch> Epoch { get; init; } = () => default;

    internal DroneCallbacks Callbacks { get; } = new();

    /// <summary>
    /// Sends a request. Returns before the response body is read. Throws
    /// <see cref="HttpRequestException"/> if the drone cannot be reached or its certificate is
    /// wrong.
    /// </summary>
    public Task<HttpResponseMessage> SendAsync(
        HttpMethod method, DroneAddress drone, string pathAndQuery, HttpContent? body, CancellationToken cancellation) =>
        SendAsync(Message(method, drone, pathAndQuery, body), cancellation);

    /// <summary>Asks a drone for its own health. Returns null if it refuses.</summary>
    public async Task<MemberReport?> ReportAsync(DroneAddress drone, CancellationToken cancellation)
    {
        HttpRequestMessage message = Message(HttpMethod.Get, drone, "/metrics", null);
        message.Headers.Accept.ParseAdd(MemberReport.MediaType);
        using HttpResponseMessage answer = await SendAsync(message, cancellation);
        return await MemberReportCodec.ReadAsync(answer, cancellation);
    }

    /// <summary>
    /// Asks a drone to switch to another protocol. If the response has status 101, its content can
    /// be read and written.
    /// </summary>
    /// <param name="headers">The headers of the client that requested the same from this queen.</param>
    public Task<HttpResponseMessage> UpgradeAsync(
        DroneAddress drone, string pathAndQuery, IEnumerable<KeyValuePair<string, string>> headers, CancellationToken cancellation)
    {
        HttpRequestMessage message = Message(HttpMethod.Get, drone, pathAndQuery, null);
        message.Headers.Connection.Add("Upgrade");
        foreach ((string name, string value) in headers) message.Headers.TryAddWithoutValidation(name, value);
        return SendAsync(message, cancellation);
    }

    /// <summary>Connects to a port of a pod through its drone.</summary>
    /// <exception cref="IOException">The drone cannot connect. The message contains its reason.</exception>
    public async Task<Stream> ConnectAsync(DroneAddress drone, string @namespace, string pod, int port, CancellationToken cancellation)
    {
        string path = $"/dial/{Uri.EscapeDataString(@namespace)}/{Uri.EscapeDataString(pod)}/{port}";
        HttpResponseMessage answer = await UpgradeAsync(drone, path, [KeyValuePair.Create("Upgrade", "tcp")], cancellation);
        if (answer.StatusCode == HttpStatusCode.SwitchingProtocols) return await answer.Content.ReadAsStreamAsync(cancellation);
        using (answer) throw new IOException(await PodLocator.WordsAsync(answer, cancellation));
    }

    public void Dispose() => _client.Dispose();

    /// <summary>The host of a request. Two nodes, or two machines of one node, must never share pooled connections.</summary>
    internal static string PoolOf(DroneAddress drone) =>
        $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{drone.Node} {drone.Host}")), 0, 24)}.{drone.Port}.drone.hive";

    private Task<HttpResponseMessage> SendAsync(HttpRequestMessage message, CancellationToken cancellation)
    {
        message.Headers.Remove(HistoryMark.Header);
        message.Headers.TryAddWithoutValidation(HistoryMark.Header, new HistoryMark(Epoch()).ToString());
        return _client.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellation);
    }

    private static HttpRequestMessage Message(HttpMethod method, DroneAddress drone, string pathAndQuery, HttpContent? body)
    {
        var message = new HttpRequestMessage(method, $"http://{PoolOf(drone)}{pathAndQuery}")
        {
            Content = body,
        };
        message.Options.Set(AddressKey, drone);
        return message;
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        bool known = context.InitialRequestMessage.Options.TryGetValue(AddressKey, out DroneAddress? drone);
        Invariant.Check(known && drone is not null);
        Stream connection = drone.IsBehindNat
            ? await Callbacks.TakeAsync(drone.Node, _callbackPatience, cancellation)
            : await Dialing.ConnectAsync(new DnsEndPoint(drone.Host, drone.Port), cancellation);
        return await SecureStreams.CallAsync(connection, drone.Host, _tls.Own, _tls.Trust, CertificatePurpose.DroneAsServer(drone.Node),
            cancellation);
    }
}
