using System.Buffers.Binary;
using System.Text;
using Hive.Etcd.Budgets;
using Hive.Etcd.Http2;

namespace Hive.Etcd.Tests.Http2;

/// <summary>Tests the protocol without a socket, by frames.</summary>
public sealed class Http2ConnectionTests : IHttp2Application, IHttp2Wire
{
    internal static readonly EtcdLimits Limits = new()
    {
        StreamsPerConnection = 10,
        StreamWindowBytes = 100_000,
        ConnectionWindowBytes = 200_000,
        HeaderBytes = 20_000,
    };

    private static readonly byte[] GoProbe = [2, 4, 16, 16, 9, 14, 7, 7];

    private readonly List<EchoStream> _streams = [];
    private readonly StreamWork _work = new();
    private readonly Http2Connection _connection;

    public Http2ConnectionTests()
    {
        _connection = new Http2Connection(this, this, new ClientBudget("test", null, Limits, _ => { }), Limits);
        Read("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        Send(FrameKind.Settings, 0, 0);
        Assert.Equal([FrameKind.Settings, FrameKind.WindowUpdate, FrameKind.Settings], Answers().Select(frame => frame.Kind));
    }

    [Fact]
    public void A_request_is_answered_with_headers_data_and_trailers()
    {
        Request(1);
        Send(FrameKind.Data, 1, FrameFlags.EndStream, "hello"u8);
        Serve();
        var answers = Answers();
        Assert.Equal([FrameKind.Headers, FrameKind.Data, FrameKind.Headers], answers.Select(frame => frame.Kind));
        Assert.Equal("hello", Encoding.ASCII.GetString(answers[1].Payload));
        Assert.Equal(0, _connection.OpenStreams);
    }

    [Theory]
    [InlineData(100, true, 0)]
    [InlineData(100, false, 0)]
    [InlineData(20_000, true, 1)]
    [InlineData(20_000, false, 1)]
    public void A_bandwidth_probe_is_answered_after_much_data_or_at_the_next_tick(int bytes, bool probesFirst, int atOnce)
    {
        Request(1);
        Send(FrameKind.Data, 1, FrameFlags.EndStream, "x"u8);
        _streams[0].Times = bytes;
        if (!probesFirst) Serve();
        Send(FrameKind.Ping, 0, 0, GoProbe);
        Serve();
        Assert.Equal(atOnce, Answers().Count(frame => frame.Kind == FrameKind.Ping));
        _connection.Tick(_work);
        Assert.Equal(1 - atOnce, Answers().Count(frame => frame.Kind == FrameKind.Ping));
        Send(FrameKind.Ping, 0, 0, GoProbe);
        Assert.Empty(Answers());
    }

    [Fact]
    public void Another_ping_is_answered_at_once_after_the_probes_before_it()
    {
        byte[][] pings = [GoProbe, GoProbe, new byte[8]];
        foreach (var ping in pings) Send(FrameKind.Ping, 0, 0, ping);
        Assert.Equal(pings, Answers().Select(frame => frame.Payload));
    }

    [Fact]
    public void Response_respects_the_flow_control_windows()
    {
        // The window of the stream allows 10 bytes, then 70,000; that of the connection 65,535.
        Send(FrameKind.Settings, 0, 0, [0, 4, 0, 0, 0, 10]);
        Answers();
        Request(1);
        Send(FrameKind.Data, 1, FrameFlags.EndStream, "x"u8);
        _streams[0].Times = 80_000;
        Serve();
        Assert.Equal(10, DataBytes());
        Send(FrameKind.WindowUpdate, 1, 0, Number(70_000));
        Assert.Equal(65_525, DataBytes());
        Send(FrameKind.WindowUpdate, 0, 0, Number(100_000));
        Assert.Equal(4_475, DataBytes());
        Send(FrameKind.WindowUpdate, 1, 0, Number(100_000));
        Assert.Equal(9_990, DataBytes());
        Assert.Equal(0, _connection.OpenStreams);
    }

    [Fact]
    public void Unsent_output_is_limited_and_streams_alternate()
    {
        Send(FrameKind.Settings, 0, 0, [0, 4, 0x7f, 0, 0, 0]);
        Send(FrameKind.WindowUpdate, 0, 0, Number(1_000_000_000));
        Answers();
        for (var stream = 1; stream <= 5; stream += 2)
        {
            Request(stream);
            Send(FrameKind.Data, stream, FrameFlags.EndStream, "x"u8);
            _streams[^1].Times = 600_000;
        }
        Serve();
        var turns = 0;
        for (; _connection.OpenStreams > 0; turns++)
        {
            Assert.InRange(_connection.Output.Length, 1, 300_000);
            Answers();
        }
        Assert.InRange(turns, 5, 20);
    }

    [Fact]
    public void A_client_that_sends_more_than_its_window_is_disconnected()
    {
        Request(1);
        var frame = new byte[16_000];
        var error = Assert.Throws<Http2Exception>(() =>
        {
            for (var sent = 0; sent < 1_000_000; sent += frame.Length) Send(FrameKind.Data, 3, 0, frame);
        });
        Assert.Equal(Http2Error.Protocol, error.Error);
    }

    [Fact]
    public void Streams_above_the_limit_are_rejected()
    {
        for (var i = 0; i < 12; i++) Request(1 + 2 * i);
        var resets = Answers().Where(frame => frame.Kind == FrameKind.Reset).ToList();
        Assert.Equal([21, 23], resets.Select(frame => frame.Stream));
        Assert.All(resets, reset => Assert.Equal((uint)Http2Error.RefusedStream, BinaryPrimitives.ReadUInt32BigEndian(reset.Payload)));
        Assert.Equal(10, _connection.OpenStreams);
    }

    /// <summary>Frames that cost the server work without a benefit, such as CVE-2023-44487.</summary>
    [Theory]
    [InlineData("resets")]
    [InlineData("pings")]
    [InlineData("settings")]
    [InlineData("empty data")]
    [InlineData("malformed requests")]
    [InlineData("windows by nothing")]
    public void A_flood_ends_the_connection(string what)
    {
        var error = Assert.Throws<Http2Exception>(() =>
        {
            for (var i = 0; i < 10_000; i++) SendUseless(what, 2 * i + 1);
        });
        Assert.Equal(Http2Error.EnhanceYourCalm, error.Error);
        Assert.InRange(_connection.OpenStreams, 0, 10);
    }

    [Fact]
    public void Each_answered_call_allows_one_more_reset()
    {
        for (var i = 0; i < 10_000; i++)
        {
            Request(4 * i + 1);
            Send(FrameKind.Data, 4 * i + 1, FrameFlags.EndStream, "x"u8);
            Serve();
            SendUseless("resets", 4 * i + 3);
            Answers();
        }
        Assert.Equal(0, _connection.OpenStreams);
    }

    [Fact]
    public void Headers_after_the_end_of_a_request_reset_its_stream_as_closed()
    {
        Send(FrameKind.Headers, 1, FrameFlags.EndHeaders | FrameFlags.EndStream, RequestBlock);
        Send(FrameKind.Headers, 1, FrameFlags.EndHeaders | FrameFlags.EndStream, RequestBlock);
        var reset = Assert.Single(Answers());
        Assert.Equal((FrameKind.Reset, 1), (reset.Kind, reset.Stream));
        Assert.Equal((uint)Http2Error.StreamClosed, BinaryPrimitives.ReadUInt32BigEndian(reset.Payload));
    }

    [Fact]
    public void Endless_header_block_closes_the_connection()
    {
        Send(FrameKind.Headers, 1, FrameFlags.None, RequestBlock);
        var error = Assert.Throws<Http2Exception>(() =>
        {
            for (var i = 0; i < 100; i++) Send(FrameKind.Continuation, 1, FrameFlags.None, new byte[1_000]);
        });
        Assert.Equal(Http2Error.EnhanceYourCalm, error.Error);
    }

    [Fact]
    public void Incomplete_request_is_reset()
    {
        Request(1);
        for (var second = 0; second <= Limits.RequestTime.TotalSeconds; second++) _connection.Tick(_work);
        Assert.Equal(0, _connection.OpenStreams);
        Assert.Single(_work.Gone);
    }

    [Fact]
    public void After_GOAWAY_only_running_requests_are_answered()
    {
        Request(1);
        _connection.Leave();
        Request(3);
        Send(FrameKind.Data, 1, FrameFlags.EndStream, "x"u8);
        Serve();
        Assert.Equal([FrameKind.GoAway, FrameKind.Reset, FrameKind.Headers, FrameKind.Data, FrameKind.Headers], Answers()
            .Select(frame => frame.Kind));
    }

    [Fact]
    public void Requests_on_their_way_when_the_end_is_announced_are_answered()
    {
        _connection.AnnounceEnd();
        Request(1);
        Send(FrameKind.Data, 1, FrameFlags.EndStream, "x"u8);
        Serve();
        var answers = Answers();
        Assert.Equal([FrameKind.GoAway, FrameKind.Headers, FrameKind.Data, FrameKind.Headers], answers.Select(frame => frame.Kind));
        Assert.Equal(int.MaxValue, BinaryPrimitives.ReadInt32BigEndian(answers[0].Payload));
    }

    [Fact]
    public void Requests_can_arrive_byte_by_byte()
    {
        var bytes = new ByteBuffer();
        FrameHeader.Write(bytes, FrameKind.Headers, FrameFlags.EndHeaders, 1, RequestBlock);
        FrameHeader.Write(bytes, FrameKind.Data, FrameFlags.EndStream, 1, "hello"u8);
        var input = new ByteBuffer();
        foreach (var one in bytes.Written.ToArray())
        {
            input.Append([one]);
            input.Consume(_connection.Read(input.Written, _work));
        }
        Serve();
        Assert.Equal("hello", Encoding.ASCII.GetString(Answers()[1].Payload));
    }

    Http2Stream IHttp2Application.Open(Http2Connection connection, int id, RequestHeaders headers)
    {
        var stream = new EchoStream(connection, id, headers);
        _streams.Add(stream);
        return stream;
    }

    void IHttp2Wire.Flush()
    {
    }

    // GET http://a/
    private static ReadOnlySpan<byte> RequestBlock => [0x82, 0x86, 0x84, 0x01, 0x01, (byte)'a'];

    private void Request(int stream) => Send(FrameKind.Headers, stream, FrameFlags.EndHeaders, RequestBlock);

    private void SendUseless(string what, int stream)
    {
        switch (what)
        {
            case "resets":
                Request(stream);
                Send(FrameKind.Reset, stream, 0, Number(8));
                break;
            case "pings":
                Send(FrameKind.Ping, 0, 0, new byte[8]);
                break;
            case "settings":
                Send(FrameKind.Settings, 0, 0);
                break;
            case "empty data":
                if (stream == 1) Request(1);
                Send(FrameKind.Data, 1, 0);
                break;
            case "malformed requests":
                Send(FrameKind.Headers, stream, FrameFlags.EndHeaders, [0x82]);
                break;
            case "windows by nothing":
                Request(stream);
                Send(FrameKind.WindowUpdate, stream, 0, Number(0));
                break;
        }
    }

    private void Serve()
    {
        foreach (var stream in _work.Ready) stream.Begin();
        _work.Ready.Clear();
    }

    private void Send(FrameKind kind, int stream, FrameFlags flags, ReadOnlySpan<byte> payload = default)
    {
        using var frame = new ByteBuffer();
        FrameHeader.Write(frame, kind, flags, stream, payload);
        Read(frame.Written);
    }

    private void Read(ReadOnlySpan<byte> bytes) => Assert.Equal(bytes.Length, _connection.Read(bytes, _work));

    private int DataBytes() => Answers().Where(frame => frame.Kind == FrameKind.Data).Sum(frame => frame.Payload.Length);

    private static byte[] Number(int value)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    private List<(FrameKind Kind, int Stream, byte[] Payload)> Answers()
    {
        var frames = new List<(FrameKind, int, byte[])>();
        using var output = _connection.TakeOutput(new ByteBuffer());
        var rest = output.Written;
        while (FrameHeader.TryRead(rest, out var frame))
        {
            frames.Add((frame.Kind, frame.Stream, rest.Slice(FrameHeader.Bytes, frame.Length).ToArray()));
            rest = rest[(FrameHeader.Bytes + frame.Length)..];
        }
        return frames;
    }

    /// <summary>Returns the body of the request, several times if requested.</summary>
    private sealed class EchoStream(Http2Connection connection, int id, RequestHeaders headers)
        : Http2Stream(connection, id, headers, Http2ConnectionTests.Limits)
    {
        public int Times { get; set; } = 1;

        protected override ReadOnlySpan<byte> Head => [0x88];

        protected override bool IsReady => HasWholeRequest;

        public override void Begin()
        {
            var made = new ByteBuffer();
            for (var i = 0; i < Times; i++) made.Append(Body.Written);
            Finish(made, [0x88]);
        }
    }
}
