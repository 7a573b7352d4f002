using System.IO.Pipelines;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Watch;

/// <summary>Carries the events of one watch to its client.</summary>
internal abstract class WatchOutput : IAsyncDisposable
{
    /// <summary>Sends the response headers.</summary>
    /// <param name="closed">Called if the client ends the watch without closing its connection.</param>
    public static async ValueTask<WatchOutput> OpenAsync(ApiRequest request, WireFormat format, Action closed)
    {
        if (WebSocketRequests.IsAskedFor(request.Http))
        {
            return new SocketOutput(await WebSocketRequests.AcceptAsync(request.Http), format, closed);
        }
        HttpResponse response = request.Http.Response;
        response.StatusCode = 200;
        response.ContentType = format == WireFormat.Protobuf ? MediaTypes.ProtobufWatch : MediaTypes.Json;
        response.Headers.CacheControl = "no-cache, private";
        await response.StartAsync(request.Cancellation);
        var output = new BodyOutput(response);
        await output.FlushAsync(request.Cancellation);
        return output;
    }

    /// <summary>Adds an event from <see cref="WatchFrames"/>, and returns its size. It is sent at the next flush.</summary>
    public abstract int Put(byte[] frame);

    public abstract ValueTask FlushAsync(CancellationToken cancellation);

    public abstract ValueTask DisposeAsync();

    private sealed class BodyOutput(HttpResponse response) : WatchOutput
    {
        private static readonly TimeSpan LastFlushTimeout = TimeSpan.FromSeconds(1);

        public override int Put(byte[] frame)
        {
            frame.CopyTo(response.BodyWriter.GetSpan(frame.Length));
            response.BodyWriter.Advance(frame.Length);
            return frame.Length;
        }

        /// <summary>
        /// The server resets the connection if a flush is cancelled, even if its bytes have left. So the
        /// last flush of a watch may finish, unless the client does not read.
        /// </summary>
        public override async ValueTask FlushAsync(CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            ValueTask<FlushResult> flush = response.BodyWriter.FlushAsync(CancellationToken.None);
            if (flush.IsCompleted)
            {
                await flush;
                return;
            }
            Task pending = flush.AsTask();
            try
            {
                await pending.WaitAsync(cancellation);
            }
            catch (OperationCanceledException)
            {
                await pending.WaitAsync(LastFlushTimeout, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!pending.IsCompleted) response.HttpContext.Abort();
                throw;
            }
        }

        /// <summary>The server sends the rest when the request ends.</summary>
        public override ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
