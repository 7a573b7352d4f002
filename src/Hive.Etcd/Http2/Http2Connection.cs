using System.Buffers.Binary;
using Hive.Etcd.Budgets;

namespace Hive.Etcd.Http2;

/// <summary>The socket side of a connection.</summary>
internal interface IHttp2Wire
{
    /// <summary>
    /// Sends the available output. May be called from any thread, but never while the connection's
    /// lock is held.
    /// </summary>
    void Flush();
}

/// <summary>Creates the streams of a connection.</summary>
internal interface IHttp2Application
{
    /// <summary>Called while the connection's lock is held, so it must be fast.</summary>
    Http2Stream Open(Http2Connection connection, int id, RequestHeaders headers);
}

/// <summary>Work to do after a read, without the connection's lock.</summary>
internal sealed class StreamWork
{
    /// <summary>Streams whose requests can be served now.</summary>
    public List<Http2Stream> Ready { get; } = [];

    /// <summary>Streams that the client has reset.</summary>
    public List<Http2Stream> Gone { get; } = [];
}

/// <summary>
/// The server side of one HTTP/2 connection (RFC 9113). It converts received bytes to requests and
/// answers to bytes, and does not use a socket. All members except <see cref="Wire"/> require the
/// lock <see cref="Gate"/>.
/// </summary>
internal sealed partial class Http2Connection
{
    private const int MaxFrameBytes = 16 * 1024;
    private const int DefaultWindow = 65_535;
    private const int MaxWindow = int.MaxValue;

    /// <summary>Maximum unsent output. Above it, streams keep their data.</summary>
    private const int MaxUnsentBytes = 256 * 1024;

    /// <summary>Number of remembered stream ids that ended early. Frames for them may still arrive.</summary>
    private const int EndedEarlyRemembered = 256;

    private readonly IHttp2Application _application;
    private readonly EtcdLimits _limits;
    private readonly HeaderDecoder _headers;
    private readonly AbuseBudget _abuse = new();
    private readonly BandwidthProbe _probe = new();
    private readonly Dictionary<int, Http2Stream> _streams = [];
    private readonly Queue<Http2Stream> _waiting = new();
    private readonly int[] _endedEarly = new int[EndedEarlyRemembered];
    private int _endedEarlyAt;

    private bool _hasPreface;
    private bool _hasSettings;
    private bool _isEndAnnounced;
    private bool _isLeaving;
    private int _lastStream;

    // The header block that is being received, and the frame that started it.
    private readonly ByteBuffer _block = new();
    private FrameHeader? _blockBegin;

    private long _receiveWindow;
    private int _receivedSinceUpdate;
    private long _sendWindow = DefaultWindow;
    private int _streamSendWindow = DefaultWindow;

    public Http2Connection(IHttp2Application application, IHttp2Wire wire, ClientBudget client, EtcdLimits limits)
    {
        (_application, Wire, Client, _limits) = (application, wire, client, limits);
        _headers = new HeaderDecoder(limits.HeaderBytes);
        _receiveWindow = limits.ConnectionWindowBytes;
        WriteSettings();
    }

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    /// <summary>
    /// Protects the connection and its streams. Held only briefly, and never during a handler or a
    /// system call.
    /// </summary>
    public Lock Gate { get; } = new();

    public IHttp2Wire Wire { get; }

    /// <summary>The budget for the memory of the connection's streams.</summary>
    public ClientBudget Client { get; }

    /// <summary>Frames to send.</summary>
    public ByteBuffer Output { get; private set; } = new();

    public int OpenStreams => _streams.Count;

    /// <summary>Processes all complete frames. Returns the number of bytes used.</summary>
    /// <exception cref="Http2Exception">The connection must be closed.</exception>
    public int Read(ReadOnlySpan<byte> input, StreamWork work)
    {
        var taken = 0;
        if (!_hasPreface)
        {
            var compared = Math.Min(input.Length, Preface.Length);
            if (!input[..compared].SequenceEqual(Preface[..compared]))
            {
                throw new Http2Exception(Http2Error.Protocol, "the connection does not start with the HTTP/2 preface");
            }
            if (compared < Preface.Length) return 0;
            _hasPreface = true;
            taken = Preface.Length;
        }
        while (FrameHeader.TryRead(input[taken..], out var frame))
        {
            if (frame.Length > MaxFrameBytes) throw new Http2Exception(Http2Error.FrameSize, $"a frame of {frame.Length} bytes");
            var end = taken + FrameHeader.Bytes + frame.Length;
            if (end > input.Length) break;
            Take(frame, input[(taken + FrameHeader.Bytes)..end], work);
            taken = end;
        }
        return taken;
    }

    /// <summary>Called once per second. Resets streams whose request takes too long to arrive.</summary>
    public void Tick(StreamWork work)
    {
        _abuse.Tick();
        _probe.Answer(Output);
        foreach (var stream in _streams.Values)
            if (stream.IsTooSlow(_limits.RequestTime)) work.Gone.Add(stream);
        foreach (var stream in work.Gone) Reset(stream, Http2Error.Cancel);
    }

    public void WritePing() => FrameHeader.Write(Output, FrameKind.Ping, FrameFlags.None, 0, stackalloc byte[8]);

    /// <summary>Asks the client to send new calls elsewhere. Those that are on their way are still answered.</summary>
    public void AnnounceEnd()
    {
        if (_isEndAnnounced || _isLeaving) return;
        _isEndAnnounced = true;
        WriteGoAway(int.MaxValue, Http2Error.None);
    }

    /// <summary>Refuses new calls. Current calls are still answered.</summary>
    public void Leave() => End(Http2Error.None);

    /// <summary>Writes the last frame of a connection, after an error or before an orderly end.</summary>
    public void End(Http2Error error)
    {
        if (_isLeaving && error == Http2Error.None) return;
        _isLeaving = true;
        _probe.Answer(Output);
        WriteGoAway(_lastStream, error);
    }

    private void WriteGoAway(int lastStream, Http2Error error)
    {
        Span<byte> payload = stackalloc byte[8];
        BinaryPrimitives.WriteInt32BigEndian(payload, lastStream);
        BinaryPrimitives.WriteUInt32BigEndian(payload[4..], (uint)error);
        FrameHeader.Write(Output, FrameKind.GoAway, FrameFlags.None, 0, payload);
    }

    /// <summary>Removes all streams, because the client has disconnected.</summary>
    public Http2Stream[] Abandon()
    {
        Http2Stream[] open = [.. _streams.Values];
        _streams.Clear();
        _waiting.Clear();
        foreach (var stream in open) stream.Close();
        return open;
    }

    /// <summary>Writes the header block of a response.</summary>
    public void WriteHeaders(int stream, ReadOnlySpan<byte> block, bool ends)
    {
        var flags = ends ? FrameFlags.EndStream : FrameFlags.None;
        if (block.Length <= MaxFrameBytes)
        {
            FrameHeader.Write(Output, FrameKind.Headers, flags | FrameFlags.EndHeaders, stream, block);
            return;
        }
        FrameHeader.Write(Output, FrameKind.Headers, flags, stream, block[..MaxFrameBytes]);
        for (block = block[MaxFrameBytes..]; !block.IsEmpty; block = block[Math.Min(block.Length, MaxFrameBytes)..])
        {
            var isLast = block.Length <= MaxFrameBytes;
            FrameHeader.Write(Output, FrameKind.Continuation, isLast ? FrameFlags.EndHeaders : FrameFlags.None, stream,
                block[..Math.Min(block.Length, MaxFrameBytes)]);
        }
    }

    /// <summary>
    /// Writes a stream's data as frames, as far as flow control and the output limit allow. The
    /// rest is sent later automatically.
    /// </summary>
    public void Send(Http2Stream stream)
    {
        while (stream.Unsent.Length > 0)
        {
            var most = Math.Min(Math.Min(_sendWindow, stream.SendWindow), Math.Min(MaxFrameBytes, MaxUnsentBytes - Output.Length));
            if (most <= 0)
            {
                Wait(stream);
                return;
            }
            var length = (int)Math.Min(most, stream.Unsent.Length);
            FrameHeader.Write(Output, FrameKind.Data, FrameFlags.None, stream.Id, stream.Unsent.Written[..length]);
            stream.Unsent.Consume(length);
            stream.SendWindow -= length;
            _sendWindow -= length;
            _probe.CountSent(length, Output);
            _abuse.Earn();
        }
        stream.OnSent();
        if (stream.Trailers is not { } trailers) return;
        if (trailers.Length > 0) WriteHeaders(stream.Id, trailers, ends: true);
        else FrameHeader.Write(Output, FrameKind.Data, FrameFlags.EndStream, stream.Id, []);
        _abuse.Earn();
        EndAnswered(stream);
    }

    /// <summary>Takes the output for sending, and leaves an empty buffer.</summary>
    public ByteBuffer TakeOutput(ByteBuffer empty)
    {
        Invariant.Check(empty.Length == 0);
        var full = Output;
        Output = empty;
        Resume();
        return full;
    }

    /// <summary>Continues the streams that were waiting for space, one after another.</summary>
    private void Resume()
    {
        for (var left = _waiting.Count; left > 0 && Output.Length < MaxUnsentBytes && _sendWindow > 0; left--)
        {
            var stream = _waiting.Dequeue();
            stream.IsWaiting = false;
            if (!stream.IsClosed) Send(stream);
        }
    }

    /// <summary>Allows the client to send more, after the stream's reader has consumed bytes.</summary>
    public void WriteWindowUpdate(int stream, int bytes) => FrameHeader.Write(Output, FrameKind.WindowUpdate, stream, (uint)bytes);

    /// <summary>Ends a stream at once, in both directions.</summary>
    public void Reset(Http2Stream stream, Http2Error error)
    {
        if (!_streams.Remove(stream.Id)) return;
        stream.Close();
        RememberEndedEarly(stream.Id);
        FrameHeader.Write(Output, FrameKind.Reset, stream.Id, (uint)error);
    }

    // A stream without a flow-control window waits for its own window update. The others share a queue.
    private void Wait(Http2Stream stream)
    {
        if (stream.IsWaiting || stream.SendWindow <= 0) return;
        stream.IsWaiting = true;
        _waiting.Enqueue(stream);
    }

    private void EndAnswered(Http2Stream stream)
    {
        _streams.Remove(stream.Id);
        stream.Close();
        if (stream.HasWholeRequest) return;
        // The client need not send the rest of its request.
        RememberEndedEarly(stream.Id);
        FrameHeader.Write(Output, FrameKind.Reset, stream.Id, (uint)Http2Error.None);
    }

    private void RememberEndedEarly(int stream) => _endedEarly[_endedEarlyAt++ % _endedEarly.Length] = stream;

    private void WriteSettings()
    {
        Span<byte> settings = stackalloc byte[18];
        Setting(settings, SettingId.MaxConcurrentStreams, _limits.StreamsPerConnection);
        Setting(settings[6..], SettingId.InitialWindowSize, _limits.StreamWindowBytes);
        Setting(settings[12..], SettingId.MaxHeaderListSize, _limits.HeaderBytes);
        FrameHeader.Write(Output, FrameKind.Settings, FrameFlags.None, 0, settings);
        WriteWindowUpdate(0, _limits.ConnectionWindowBytes - DefaultWindow);
    }

    private static void Setting(Span<byte> payload, SettingId id, int value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(payload, (ushort)id);
        BinaryPrimitives.WriteInt32BigEndian(payload[2..], value);
    }

    private enum SettingId : ushort
    {
        EnablePush = 2,
        MaxConcurrentStreams = 3,
        InitialWindowSize = 4,
        MaxFrameSize = 5,
        MaxHeaderListSize = 6,
    }
}
