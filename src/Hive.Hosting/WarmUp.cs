using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Configuration;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Hosting;

/// <summary>
/// Warms up TLS and both servers by calling them once after the start. Otherwise the first client waits
/// about 80 ms longer, and all clients of another queen arrive together when that queen fails. The calls
/// also show whether the queen's certificate matches its addresses.
/// </summary>
internal sealed class WarmUp(IQueen queen, QueenEntry self, OwnCertificate own, X509Certificate2 authority, ILogger log)
{
    /// <summary>
    /// A serializable range of one key as a gRPC frame. It needs no leader and reads almost
    /// nothing.
    /// </summary>
    private static readonly byte[] Range = [0, 0, 0, 0, 7, 0x0A, 0x01, 0x00, 0x18, 0x01, 0x38, 0x01];

    /// <summary>Pause before checking again for a leader.</summary>
    private static readonly TimeSpan LeaderPause = TimeSpan.FromSeconds(1);

    /// <summary>Ends by itself or when it is cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        try
        {
            // Wait for a leader first, so that the warm-up does not slow down the start of the cluster.
            while ((await queen.ReadAsync(cancellation)).Code != QueenCode.Ok)
            {
                await run.PauseAsync(LeaderPause);
            }
            using var http = new HttpClient(ClientHandlers.Create(new ClientCredentials(authority, own)));
            await CallAsync(http, new HttpRequestMessage(HttpMethod.Post, new Uri($"https://{self.Etcd}/v3/kv/range"))
            {
                Content = new StringContent("""{"key":"AA==","limit":"1","serializable":true}"""),
            }, cancellation);
            var body = new ByteArrayContent(Range) { Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") } };
            await CallAsync(http, new HttpRequestMessage(HttpMethod.Post, new Uri($"https://{self.Etcd}/etcdserverpb.KV/Range"))
            {
                Content = body,
                Headers = { TE = { new("trailers") } },
            }, cancellation);
            if (self.Api is null) return;
            await CallAsync(http, new HttpRequestMessage(HttpMethod.Get, new Uri($"https://{self.Api}/version")), cancellation);
        }
        catch (Exception failed) when (!cancellation.IsCancellationRequested
            && failed is HttpRequestException or IOException or OperationCanceledException)
        {
            log.CannotCallItself(self.Name, self.Etcd, self.Home, failed.InnerException?.Message ?? failed.Message);
        }
    }

    private static async Task CallAsync(HttpClient http, HttpRequestMessage request, CancellationToken cancellation)
    {
        (request.Version, request.VersionPolicy) = (HttpVersion.Version20, HttpVersionPolicy.RequestVersionExact);
        using HttpResponseMessage response = await http.SendAsync(request, cancellation);
        await response.Content.ReadAsByteArrayAsync(cancellation);
        request.Dispose();
    }
}
