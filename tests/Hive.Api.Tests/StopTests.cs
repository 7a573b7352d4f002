using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Tests.Hosting;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>A queen stops while requests are in progress, as in an upgrade.</summary>
public sealed class StopTests
{
    [Fact]
    public async Task Write_in_progress_gets_its_answer_when_the_server_stops()
    {
        var api = new ApiFixture();
        await api.InitializeAsync();
        await using Stream watch = await api.Admin.GetStreamAsync(new Uri("/api/v1/configmaps?watch=1", UriKind.Relative));
        var begun = new TaskCompletionSource();
        var commit = new TaskCompletionSource();
        api.Queen.Overtaking = () =>
        {
            begun.SetResult();
            return commit.Task;
        };
        Task created = ApiFixture.SendAsync(api.Admin, HttpMethod.Post, "/api/v1/namespaces/default/configmaps",
            """{"metadata":{"name":"late"}}""", HttpStatusCode.Created);
        await begun.Task;

        Task stopped = api.StopServerAsync();
        // When the watch ends, the stop has begun.
        await watch.CopyToAsync(Stream.Null);
        commit.SetResult();

        await created;
        await stopped;
        api.Admin.Dispose();
    }

    /// <summary>The server's last frame tells which requests were not executed.</summary>
    [Fact]
    public async Task Stop_waits_until_the_client_of_an_HTTP_2_connection_closes_it()
    {
        var api = new ApiFixture { Limits = new ApiLimits { LingerTime = 2 * Poll.Limit, StopTimeout = 2 * Poll.Limit } };
        await api.InitializeAsync();
        api.Admin.Dispose();
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, api.Address.Port);
        await using var tls = new SslStream(client.GetStream(), false, (_, _, _, _) => true);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { ApplicationProtocols = [SslApplicationProtocol.Http2] });
        await tls.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray());
        await ReadFrameAsync(tls);

        Task stopped = api.StopServerAsync();
        const byte GoAway = 7;
        while (await ReadFrameAsync(tls) != GoAway)
        {
        }
        Assert.False(stopped.IsCompleted);
        client.Close();
        await stopped.WaitAsync(Poll.Limit);
    }

    /// <summary>
    /// If the server closed the connection at once, a request on its way would cause a reset, and the client could miss the last frame.
    /// </summary>
    [Fact]
    public async Task Data_that_arrives_after_the_end_of_a_connection_is_read_until_the_client_closes_it()
    {
        // With these thresholds, a flush ends when the data has been read.
        var sent = new Pipe(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1, useSynchronizationContext: false));
        await using var connection = new DefaultConnectionContext("1") { Transport = new Sent(sent.Reader) };
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(new Stopping());
        connection.Features.Set<ITlsApplicationProtocolFeature>(new Stopping());

        Task served = GentleClose.ServeAsync(connection, inner => GentleClose.ServeInsideTlsAsync(inner, _ => Task.CompletedTask),
            2 * Poll.Limit);
        for (int i = 0; i < 3; i++) await sent.Writer.WriteAsync(new byte[10]).AsTask().WaitAsync(Poll.Limit);
        await sent.Writer.CompleteAsync();

        await served.WaitAsync(Poll.Limit);
    }

    private sealed record Sent(PipeReader Input) : IDuplexPipe
    {
        public PipeWriter Output { get; } = new Pipe().Writer;
    }

    /// <summary>A connection of a stopping server that speaks HTTP/2.</summary>
    private sealed class Stopping : IConnectionLifetimeNotificationFeature, ITlsApplicationProtocolFeature
    {
        public CancellationToken ConnectionClosedRequested { get; set; } = new(canceled: true);

        public ReadOnlyMemory<byte> ApplicationProtocol { get; } = "h2"u8.ToArray();

        public void RequestClose()
        {
        }
    }

    /// <summary>The kind of the next HTTP/2 frame.</summary>
    private static async Task<byte> ReadFrameAsync(Stream stream)
    {
        byte[] header = new byte[9];
        await stream.ReadExactlyAsync(header);
        await stream.ReadExactlyAsync(new byte[(header[0] << 16) | (header[1] << 8) | header[2]]);
        return header[3];
    }
}
