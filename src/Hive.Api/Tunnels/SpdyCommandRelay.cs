using System.Buffers.Binary;
using System.Text;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Api.Tunnels;

/// <summary>
/// Forwards exec or attach over SPDY. kubectl takes an end without a status for success, so the relay
/// sends a failure if the drone's connection ends first. It forwards only whole frames for that reason.
/// </summary>
/// <param name="protocol">The version of the streams' protocol that the drone has chosen.</param>
internal sealed class SpdyCommandRelay(Stream client, Stream drone, string protocol)
{
    /// <summary>Kubernetes' clients open the stream for the status first.</summary>
    private const int StatusStream = 1;

    /// <summary>Drones send at most half as much in one frame.</summary>
    private const int LargestContent = 64 * 1024;

    private const string Problem = "the connection to the node ended before the command did";

    /// <summary>How long a client may still read after the call was cancelled.</summary>
    private static readonly TimeSpan CancelGrace = TimeSpan.FromSeconds(1);

    private readonly SortedSet<int> _open = [];
    private bool _hasReplied, _hasStatus;

    public async Task RunAsync(CancellationToken cancellation)
    {
        using var clientLimit = new CancellationTokenSource();
        using CancellationTokenRegistration cancelled = cancellation.Register(() => clientLimit.CancelAfter(CancelGrace));
        using var droneLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation, clientLimit.Token);
        Task input = ForwardInputAsync(droneLimit.Token, clientLimit.Token);
        Task output = ForwardOutputAsync(droneLimit.Token, clientLimit.Token);
        await Task.WhenAny(input, output);

        // A connection that is closed before the client has read all is reset by the client's next ping.
        await droneLimit.CancelAsync();
        if (output.IsCompletedSuccessfully && _hasReplied)
        {
            await input.WaitAsync(StreamPair.ReadOutTimeout, clientLimit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await clientLimit.CancelAsync();
        await Task.WhenAll(input, output).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static bool IsEnd(Exception failure) => failure is IOException or OperationCanceledException or ObjectDisposedException;

    /// <summary>Ends when the client closes its connection. Input that the drone cannot take any more is dropped.</summary>
    private async Task ForwardInputAsync(CancellationToken droneLimit, CancellationToken clientLimit)
    {
        byte[] buffer = new byte[LargestContent];
        try
        {
            for (int read; (read = await client.ReadAsync(buffer, clientLimit)) > 0;)
            {
                await drone.WriteAsync(buffer.AsMemory(0, read), droneLimit);
            }
        }
        catch (Exception end) when (IsEnd(end))
        {
            await client.CopyToAsync(Stream.Null, clientLimit);
        }
    }

    private async Task ForwardOutputAsync(CancellationToken droneLimit, CancellationToken clientLimit)
    {
        byte[] frame = new byte[SpdyFrameHeader.Size + LargestContent];
        while (await ReadFrameAsync(frame, droneLimit) is { } header)
        {
            Observe(header, frame.AsSpan(SpdyFrameHeader.Size, header.Length));
            await client.WriteAsync(frame.AsMemory(0, SpdyFrameHeader.Size + header.Length), clientLimit);
        }

        if (!_hasStatus && _open.Contains(StatusStream)) await SendAsync(StatusStream, DescribeFailure(), isLast: false, clientLimit);
        foreach (int stream in _open) await SendAsync(stream, [], isLast: true, clientLimit);
    }

    /// <summary>Returns null if the drone's connection has ended.</summary>
    private async Task<SpdyFrameHeader?> ReadFrameAsync(byte[] frame, CancellationToken cancellation)
    {
        try
        {
            await drone.ReadExactlyAsync(frame.AsMemory(0, SpdyFrameHeader.Size), cancellation);
            SpdyFrameHeader header = SpdyFrameHeader.Read(frame);
            if (header.Length > LargestContent) return null;
            await drone.ReadExactlyAsync(frame.AsMemory(SpdyFrameHeader.Size, header.Length), cancellation);
            return header;
        }
        catch (Exception end) when (IsEnd(end) || end is InvalidDataException)
        {
            return null;
        }
    }

    private void Observe(SpdyFrameHeader header, ReadOnlySpan<byte> content)
    {
        if (header.Kind == SpdyFrameKind.SynReply && content.Length >= sizeof(int))
        {
            _open.Add(BinaryPrimitives.ReadInt32BigEndian(content));
            _hasReplied = true;
        }

        // A drone sends a space long before the status.
        if (header is { Kind: null, Stream: StatusStream } && content.ContainsAnyExcept((byte)' ')) _hasStatus = true;
        if (header is { Kind: null, IsLast: true }) _open.Remove(header.Stream);
    }

    /// <summary>Before version 4, a failure is plain text.</summary>
    private byte[] DescribeFailure() => protocol == "v4.channel.k8s.io"
        ? HiveJson.Write(new Status { Outcome = "Failure", Message = Problem, Reason = "InternalError", Code = 500 })
        : Encoding.UTF8.GetBytes(Problem);

    private ValueTask SendAsync(int stream, byte[] content, bool isLast, CancellationToken cancellation)
    {
        byte[] frame = [.. new byte[SpdyFrameHeader.Size], .. content];
        new SpdyFrameHeader(null, stream, isLast, content.Length).Write(frame);
        return client.WriteAsync(frame, cancellation);
    }
}
