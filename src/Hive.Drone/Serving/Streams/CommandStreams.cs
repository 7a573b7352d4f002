using System.Net.WebSockets;
using System.Text;
using Hive.Client.Streams;
using Hive.Drone.Spdy;
using Hive.Objects;
using ApiStatus = Hive.Objects.Status;
using Microsoft.AspNetCore.Http;

namespace Hive.Drone.Serving.Streams;

/// <summary>
/// The streams between a client and a command, for all protocols. Data for streams that the client
/// did not request is discarded.
/// </summary>
internal sealed class CommandStreams : IAsyncDisposable
{
    private const string Version1 = "channel.k8s.io", Version4 = "v4.channel.k8s.io";

    /// <summary>
    /// Newest first. Version 5 adds a message that ends the input, which SPDY supports anyway.
    /// Version 1 has neither terminal sizes nor exit codes.
    /// </summary>
    private static readonly string[] SpdyProtocols = [Version4, "v3.channel.k8s.io", "v2.channel.k8s.io", Version1];
    private static readonly string[] SocketProtocols = ["v5.channel.k8s.io", Version4, Version1, "v4.base64.channel.k8s.io",
        "base64.channel.k8s.io"];

    private static readonly TimeSpan StreamTimeout = TimeSpan.FromSeconds(30);
    private readonly IAsyncDisposable _connection;
    private readonly Stream _status;
    private readonly bool _reportsExitCodes;

    private CommandStreams(IAsyncDisposable connection, CancellationToken gone, Func<string, Stream?> open, bool reportsExitCodes)
    {
        _connection = connection;
        Gone = gone;
        Input = open("stdin");
        Output = open("stdout") ?? Stream.Null;
        Errors = open("stderr") ?? Stream.Null;
        Sizes = open("resize");
        _status = open("error") ?? Stream.Null;
        _reportsExitCodes = reportsExitCodes;
    }

    /// <summary>Null if the client sends no input.</summary>
    public Stream? Input { get; }
    public Stream Output { get; }
    public Stream Errors { get; }

    /// <summary>
    /// Terminal sizes from the client, one JSON object each. Null if the client has no terminal.
    /// </summary>
    public Stream? Sizes { get; }

    /// <summary>Cancelled when the client has disconnected.</summary>
    public CancellationToken Gone { get; }

    /// <summary>
    /// Switches the request to the protocol that the client requests. Null if it was refused.
    /// </summary>
    public static async Task<CommandStreams?> AcceptAsync(HttpContext context, CommandOptions options)
    {
        if (StreamUpgrade.IsWebSocket(context.Request))
        {
            return await StreamUpgrade.AcceptWebSocketAsync(context, SocketProtocols) is var (socket, spoken)
                ? Over(socket, spoken, options)
                : null;
        }
        return await StreamUpgrade.AcceptSpdyAsync(context, SpdyProtocols) is var (connection, protocol)
            ? await OverAsync(connection, protocol, options)
            : null;
    }

    /// <summary>Sends the last message to the client: how the command ended.</summary>
    public async ValueTask ReportAsync(ApiStatus status, CancellationToken cancellation)
    {
        if (_reportsExitCodes) await _status.WriteAsync(HiveJson.Write(status), cancellation);
        else if (status.Outcome != "Success") await _status.WriteAsync(Encoding.UTF8.GetBytes(status.Message), cancellation);
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();

    private static CommandStreams Over(WebSocket socket, string protocol, CommandOptions options)
    {
        WebSocketChannels channels = StreamUpgrade.ServeChannels(socket, 5, protocol);
        return new CommandStreams(channels, channels.Gone, Open, protocol is not ("" or Version1 or "base64.channel.k8s.io"));

        Stream? Open(string name) => name switch
        {
            "stdin" when options.Input => channels[0],
            "stdout" when options.Output => channels[1],
            "stderr" when options.Errors => channels[2],
            "error" => channels[3],
            "resize" when options.Terminal => channels[4],
            _ => null,
        };
    }

    /// <summary>
    /// Sends a space, which JSON allows before the status. kubectl takes an empty status for success, but
    /// cannot parse a space alone. So it fails if a queen dies before the real status has passed.
    /// </summary>
    private static ValueTask BeginStatusAsync(Stream? status, CancellationToken cancellation) =>
        status?.WriteAsync(" "u8.ToArray(), cancellation) ?? ValueTask.CompletedTask;

    /// <summary>Over SPDY, the client opens each stream separately, and a header tells its purpose.</summary>
    private static async Task<CommandStreams?> OverAsync(SpdyConnection connection, string protocol, CommandOptions options)
    {
        bool hasSizes = options.Terminal && protocol is Version4 or "v3.channel.k8s.io";
        int expected = 1 + (options.Input ? 1 : 0) + (options.Output ? 1 : 0) + (options.Errors ? 1 : 0) + (hasSizes ? 1 : 0);
        var streams = new Dictionary<string, SpdyStream>(StringComparer.Ordinal);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(connection.Gone);
        timeout.CancelAfter(StreamTimeout);
        try
        {
            await foreach (SpdyStream stream in connection.OpenedAsync(timeout.Token))
            {
                streams[stream.Header("streamtype")] = stream;
                if (streams.Count < expected) continue;

                bool reportsExitCodes = protocol == Version4;
                if (reportsExitCodes) await BeginStatusAsync(streams.GetValueOrDefault("error"), timeout.Token);
                return new CommandStreams(connection, connection.Gone, name => streams.GetValueOrDefault(name), reportsExitCodes);
            }
        }
        catch (Exception end) when (end is OperationCanceledException or IOException)
        {
            // The client has disconnected or did not open the requested streams. So there is no stream on which to report an error.
            await connection.DisposeAsync();
            return null;
        }
        await connection.DisposeAsync();
        return null;
    }
}
