namespace Hive.Etcd.Http2;

/// <summary>
/// Delays the answer to the PING with which Go's gRPC client sizes its windows. The client sends one
/// after each response unless one is unanswered, which doubles the packets of small calls. Its windows
/// grow only after 43 kB in one round trip, so the answer waits until there is enough data to measure.
/// </summary>
internal sealed class BandwidthProbe
{
    /// <summary>A quarter of the client's first window. At this point it sends a window update anyway.</summary>
    private const int BytesPerAnswer = 16 * 1024;

    private long _sentSinceAnswer;
    private bool _isHeld;

    /// <summary>Keep-alive pings have another payload.</summary>
    private static ReadOnlySpan<byte> Payload => [2, 4, 16, 16, 9, 14, 7, 7];

    /// <summary>Takes a PING. Returns false if it is no probe, and the caller must answer it.</summary>
    public bool TryTake(ReadOnlySpan<byte> ping, ByteBuffer output)
    {
        Answer(output);
        if (!ping.SequenceEqual(Payload)) return false;
        _isHeld = true;
        CountSent(0, output);
        return true;
    }

    public void CountSent(int bytes, ByteBuffer output)
    {
        _sentSinceAnswer += bytes;
        if (_sentSinceAnswer >= BytesPerAnswer) Answer(output);
    }

    /// <summary>Answers the probe that waits, if there is one.</summary>
    public void Answer(ByteBuffer output)
    {
        if (!_isHeld) return;
        (_isHeld, _sentSinceAnswer) = (false, 0);
        FrameHeader.Write(output, FrameKind.Ping, FrameFlags.Acknowledgement, 0, Payload);
    }
}
