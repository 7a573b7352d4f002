using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;

namespace Hive.Drone.Shell;

/// <summary>
/// Checks a program with gRPC's health protocol: one call without TLS. The two messages are small,
/// so they are encoded by hand.
/// </summary>
internal sealed class GrpcHealth : IDisposable
{
    /// <summary>Length of a message's header: a compression flag and the message's length.</summary>
    private const int PrefixBytes = 5;
    private const int LargestAnswer = 4096;
    private const byte ServiceField = 0x0a;
    private const byte StatusField = 0x08;
    private const byte Serving = 1;
    private static readonly string[] States = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        ConnectCallback = Dialing.ConnectAsync,
        UseProxy = false,
        PooledConnectionLifetime = TimeSpan.Zero,
    })
    { Timeout = Timeout.InfiniteTimeSpan };

    public async Task<OrderOutcome> AskAsync(string host, int port, string service, TimeSpan timeout, CancellationToken cancellation)
    {
        string address = $"{UrlHost.Of(host)}:{port}";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(timeout);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{address}/grpc.health.v1.Health/Check")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(Question(service)),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        request.Headers.TE.Add(new TransferCodingWithQualityHeaderValue("trailers"));
        request.Headers.TryAddWithoutValidation("User-Agent", $"kube-probe/1.{HiveVersion.KubernetesMinor} (hive)");
        try
        {
            using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token);
            await using Stream body = await response.Content.ReadAsStreamAsync(limit.Token);
            byte[] answer = new byte[LargestAnswer];
            int read = await body.ReadAtLeastAsync(answer, answer.Length, throwOnEndOfStream: false, limit.Token);
            if (Header(response, "grpc-status") is { } status and not "0")
            {
                return OrderOutcome.Refused("", $"service unhealthy: grpc status {status} {Header(response, "grpc-message")}".TrimEnd());
            }
            int state = read > PrefixBytes + 1 && answer[PrefixBytes] == StatusField ? answer[PrefixBytes + 1] : 0;
            return state == Serving
                ? OrderOutcome.Done
                : OrderOutcome.Refused("", $"service unhealthy (responded with \"{(state < States.Length ? States[state] : "UNKNOWN")}\")");
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            return OrderOutcome.Refused("", $"error: failed to connect service \"{address}\": {failure.Message}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return OrderOutcome.Refused("", $"timeout: health rpc to \"{address}\" did not complete within {timeout.TotalSeconds}s");
        }
    }

    public void Dispose() => _http.Dispose();

    private static byte[] Question(string service)
    {
        byte[] name = Encoding.UTF8.GetBytes(service);
        // Service names are short. A length below 128 fits in one byte.
        if (name.Length > sbyte.MaxValue) name = name[..sbyte.MaxValue];
        byte[] message = name.Length == 0 ? [] : [ServiceField, (byte)name.Length, .. name];
        byte[] framed = new byte[PrefixBytes + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), message.Length);
        message.CopyTo(framed, PrefixBytes);
        return framed;
    }

    /// <summary>Reads from the trailers, or from the headers of an answer without a body.</summary>
    private static string? Header(HttpResponseMessage response, string name) =>
        response.TrailingHeaders.TryGetValues(name, out IEnumerable<string>? late) ? late.First()
        : response.Headers.TryGetValues(name, out IEnumerable<string>? early) ? early.First() : null;
}
