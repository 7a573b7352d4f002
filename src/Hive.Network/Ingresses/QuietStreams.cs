using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using Hive.Network.Sockets;
using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>Passes on answers that may pause for long: upgraded connections, gRPC and event streams.</summary>
internal static class QuietStreams
{
    public static readonly TimeSpan LongestSilence = TimeSpan.FromDays(7);

    private const int ProbeAfterSeconds = 60, ProbeEverySeconds = 10, Probes = 4;

    public static bool IsAskedFor(HttpRequest request) => request.Headers.Upgrade.Count > 0 || HttpMethods.IsConnect(request.Method)
        || request.ContentType?.StartsWith("application/grpc", StringComparison.OrdinalIgnoreCase) == true;

    /// <summary>Lets the kernel end a quiet connection whose other side is gone.</summary>
    public static void KeepAlive(Socket socket)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, ProbeAfterSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeEverySeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Probes);
        }
        catch (Exception ended) when (ended is ObjectDisposedException or SocketException)
        {
            // Another thread has closed the connection.
        }
    }

    public static void KeepAlive(HttpContext context) => context.Features.Get<LoopConnection>()?.KeepAlive();

    /// <summary>True if a body of unknown length follows. A failed gRPC call has none, and its head must end the stream.</summary>
    public static bool MayPause(HttpContext context, HttpResponseMessage answer) =>
        context.Response.ContentLength is null && answer.StatusCode >= HttpStatusCode.OK
        && !HttpMethods.IsConnect(context.Request.Method) && answer.RequestMessage?.Method != HttpMethod.Connect
        && !answer.Headers.NonValidated.Contains("grpc-status");

    /// <summary>Sends the head if the body is not there yet. Returns true if the forwarder must still copy the body.</summary>
    /// <param name="silence">The forwarder's timeout. It cannot be lifted, so an event stream is copied here.</param>
    public static async ValueTask<bool> BeginAsync(HttpContext context, HttpContent content, bool keepsQuiet, CancellationToken silence)
    {
        bool copiesHere = keepsQuiet && IsEventStream(content.Headers);
        CancellationToken ending = copiesHere ? context.RequestAborted : silence;
        if (copiesHere) KeepAlive(context);
        try
        {
            Stream body = await content.ReadAsStreamAsync(ending);
            Task<int> arrival = body.ReadAsync(Memory<byte>.Empty, ending).AsTask();
            if (!arrival.IsCompleted) await Task.WhenAll(arrival, context.Response.Body.FlushAsync(ending));
            await arrival;
            if (copiesHere) await body.CopyToAsync(context.Response.Body, ending);
            return !copiesHere;
        }
        catch (Exception broken) when (context.Response.HasStarted
            && broken is IOException or HttpRequestException or OperationCanceledException)
        {
            context.Abort();
            return false;
        }
    }

    private static bool IsEventStream(HttpContentHeaders headers) => headers.NonValidated.TryGetValues("Content-Type", out var type)
        && type.ToString().StartsWith("text/event-stream", StringComparison.OrdinalIgnoreCase);
}
