using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Hive.Api.Protocol;

/// <summary>
/// After the server has ended an HTTP/2 connection because it stops, leaves it to the client to close
/// it. The last frame tells which requests were not executed, and the client sends those to another
/// queen. If the server closed the connection at once, a request on its way would cause a reset, and
/// the client might see only that.
/// </summary>
internal static class GentleClose
{
    private static readonly object SpeaksHttp2 = new();

    /// <summary>Remembers the protocol. It cannot be found out any more after the end of TLS.</summary>
    public static Task ServeInsideTlsAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        ITlsApplicationProtocolFeature? protocol = connection.Features.Get<ITlsApplicationProtocolFeature>();
        if (protocol?.ApplicationProtocol.Span.SequenceEqual("h2"u8) == true) connection.Items[SpeaksHttp2] = true;
        return next(connection);
    }

    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeSpan lingerTime)
    {
        await next(connection);
        if (!IsStopping(connection) || !connection.Items.ContainsKey(SpeaksHttp2)) return;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed);
        limit.CancelAfter(lingerTime);
        try
        {
            PipeReader input = connection.Transport.Input;
            while (await input.ReadAsync(limit.Token) is { IsCompleted: false } read) input.AdvanceTo(read.Buffer.End);
        }
        catch (Exception ended) when (ended is OperationCanceledException or IOException)
        {
            // The client has disconnected, or did not do so in time.
        }
    }

    private static bool IsStopping(ConnectionContext connection) =>
        connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested.IsCancellationRequested == true;
}
