using System.Buffers.Binary;

namespace Hive.Etcd.Http2;

/// <content>What each kind of frame that a client sends means.</content>
internal sealed partial class Http2Connection
{
    private void Take(FrameHeader frame, ReadOnlySpan<byte> payload, StreamWork work)
    {
        if (_blockBegin is not null && frame.Kind != FrameKind.Continuation)
        {
            throw new Http2Exception(Http2Error.Protocol, $"a {frame.Kind} frame inside a header block");
        }
        if (!_hasSettings && frame.Kind != FrameKind.Settings)
        {
            throw new Http2Exception(Http2Error.Protocol, "the first frame is not a SETTINGS frame");
        }
        switch (frame.Kind)
        {
            case FrameKind.Data:
                TakeData(frame, payload, work);
                break;
            case FrameKind.Headers:
                TakeHeaders(frame, payload, work);
                break;
            case FrameKind.Continuation:
                TakeContinuation(frame, payload, work);
                break;
            case FrameKind.Priority:
                TakePriority(frame, payload, work);
                break;
            case FrameKind.Reset:
                TakeReset(frame, payload, work);
                break;
            case FrameKind.Settings:
                TakeSettings(frame, payload);
                break;
            case FrameKind.Ping:
                TakePing(frame, payload);
                break;
            case FrameKind.WindowUpdate:
                TakeWindowUpdate(frame, payload, work);
                break;
            case FrameKind.PushPromise:
                throw new Http2Exception(Http2Error.Protocol, "a client must not push");
            case FrameKind.GoAway when frame.Stream != 0:
                throw new Http2Exception(Http2Error.Protocol, "GOAWAY on a stream");
            default:
                // GOAWAY needs no action, because the client closes the connection when its calls are answered. Unknown frames are
                // ignored.
                _abuse.Pay(frame.Kind);
                break;
        }
    }

    private void TakeData(FrameHeader frame, ReadOnlySpan<byte> payload, StreamWork work)
    {
        if (frame.Stream == 0) throw new Http2Exception(Http2Error.Protocol, "DATA without a stream");
        _receiveWindow -= frame.Length;
        if (_receiveWindow < 0) throw new Http2Exception(Http2Error.FlowControl, "more data than the connection's window allows");
        _receivedSinceUpdate += frame.Length;
        var data = WithoutPadding(frame, payload);
        var ends = frame.Has(FrameFlags.EndStream);
        if (data.IsEmpty && !ends) _abuse.Pay(frame.Kind);
        if (Find(frame) is { } stream) Receive(stream, data, frame.Length, ends, work);
        if (_receivedSinceUpdate <= _limits.ConnectionWindowBytes / 2) return;
        WriteWindowUpdate(0, _receivedSinceUpdate);
        _receiveWindow += _receivedSinceUpdate;
        _receivedSinceUpdate = 0;
    }

    private void Receive(Http2Stream stream, ReadOnlySpan<byte> data, int counted, bool ends, StreamWork work)
    {
        var error = stream.HasWholeRequest ? Http2Error.StreamClosed : stream.Receive(data, counted, ends);
        if (error != Http2Error.None)
        {
            Fail(stream, error, work);
            return;
        }
        if (stream.TryBegin()) work.Ready.Add(stream);
    }

    private void TakeHeaders(FrameHeader frame, ReadOnlySpan<byte> payload, StreamWork work)
    {
        if (frame.Stream == 0) throw new Http2Exception(Http2Error.Protocol, "HEADERS without a stream");
        var block = WithoutPadding(frame, payload);
        var dependsOn = 0;
        if (frame.Has(FrameFlags.Priority))
        {
            const int PriorityBytes = 5;
            if (block.Length < PriorityBytes) throw new Http2Exception(Http2Error.FrameSize, "HEADERS is too short for its priority");
            dependsOn = BinaryPrimitives.ReadInt32BigEndian(block) & int.MaxValue;
            block = block[PriorityBytes..];
        }
        _block.Append(block);
        _blockBegin = frame;
        if (dependsOn == frame.Stream) throw new Http2Exception(Http2Error.Protocol, "a stream depends on itself");
        if (frame.Has(FrameFlags.EndHeaders)) EndBlock(work);
    }

    private void TakeContinuation(FrameHeader frame, ReadOnlySpan<byte> payload, StreamWork work)
    {
        if (_blockBegin?.Stream != frame.Stream) throw new Http2Exception(Http2Error.Protocol, "CONTINUATION without a header block");
        _abuse.Pay(frame.Kind);
        if (_block.Length + payload.Length > _limits.HeaderBytes)
        {
            throw new Http2Exception(Http2Error.EnhanceYourCalm, "the header block is too large");
        }
        _block.Append(payload);
        if (frame.Has(FrameFlags.EndHeaders)) EndBlock(work);
    }

    private void EndBlock(StreamWork work)
    {
        var begin = _blockBegin!.Value;
        _blockBegin = null;
        var headers = _headers.Decode(_block.Written)
            ?? throw new Http2Exception(Http2Error.Compression, "the header block cannot be decoded");
        _block.Consume(_block.Length);
        var ends = begin.Has(FrameFlags.EndStream);
        if (_streams.TryGetValue(begin.Stream, out var open))
        {
            if (open.HasWholeRequest) Fail(open, Http2Error.StreamClosed, work);
            else if (!ends || !headers.AreTrailers) Fail(open, Http2Error.Protocol, work);
            else Receive(open, [], 0, ends, work);
            return;
        }
        if (begin.Stream > _lastStream) Open(begin.Stream, headers, ends, work);
        else if (!_endedEarly.Contains(begin.Stream))
        {
            throw new Http2Exception(Http2Error.StreamClosed, "HEADERS on a stream that has ended");
        }
    }

    private void Open(int id, RequestHeaders headers, bool ends, StreamWork work)
    {
        if (id % 2 == 0) throw new Http2Exception(Http2Error.Protocol, "a client's streams have odd numbers");
        _lastStream = id;
        if (headers.IsMalformed || _isLeaving || _streams.Count >= _limits.StreamsPerConnection)
        {
            _abuse.Pay(FrameKind.Headers);
            RememberEndedEarly(id);
            FrameHeader.Write(Output, FrameKind.Reset, id, (uint)(headers.IsMalformed ? Http2Error.Protocol : Http2Error.RefusedStream));
            return;
        }
        var stream = _application.Open(this, id, headers);
        stream.SendWindow = _streamSendWindow;
        _streams.Add(id, stream);
        if (ends) Receive(stream, [], 0, ends, work);
        else if (stream.TryBegin()) work.Ready.Add(stream);
    }

    private void TakePriority(FrameHeader frame, ReadOnlySpan<byte> payload, StreamWork work)
    {
        const int PriorityBytes = 5;
        if (frame.Stream == 0) throw new Http2Exception(Http2Error.Protocol, "PRIORITY without a stream");
        _abuse.Pay(frame.Kind);
        // Priorities are deprecated and ignored. Only malformed ones cause an error.
        var error = payload.Length != PriorityBytes ? Http2Error.FrameSize
            : (BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue) == frame.Stream ? Http2Error.Protocol : Http2Error.None;
        if (error == Http2Error.None) return;
        if (_streams.TryGetValue(frame.Stream, out var stream)) Fail(stream, error, work);
        else FrameHeader.Write(Output, FrameKind.Reset, frame.Stream, (uint)error);
    }

    private void TakeReset(FrameHeader frame, ReadOnlySpan<byte> payload, StreamWork work)
    {
        if (payload.Length != sizeof(uint)) throw new Http2Exception(Http2Error.FrameSize, "RST_STREAM has four bytes");
        if (frame.Stream == 0 || frame.Stream > _lastStream) throw new Http2Exception(Http2Error.Protocol, "RST_STREAM on an idle stream");
        _abuse.Pay(frame.Kind);
        if (!_streams.Remove(frame.Stream, out var stream)) return;
        stream.Close();
        work.Gone.Add(stream);
    }

    private void TakeSettings(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        const int SettingBytes = 6;
        if (frame.Stream != 0) throw new Http2Exception(Http2Error.Protocol, "SETTINGS on a stream");
        if (frame.Has(FrameFlags.Acknowledgement))
        {
            if (!payload.IsEmpty) throw new Http2Exception(Http2Error.FrameSize, "an acknowledgement of SETTINGS is empty");
            return;
        }
        if (payload.Length % SettingBytes != 0) throw new Http2Exception(Http2Error.FrameSize, "SETTINGS has six bytes for each setting");
        _hasSettings = true;
        _abuse.Pay(frame.Kind);
        for (; !payload.IsEmpty; payload = payload[SettingBytes..])
            Apply((SettingId)BinaryPrimitives.ReadUInt16BigEndian(payload), BinaryPrimitives.ReadUInt32BigEndian(payload[2..]));
        FrameHeader.Write(Output, FrameKind.Settings, FrameFlags.Acknowledgement, 0, []);
    }

    private void Apply(SettingId id, uint value)
    {
        switch (id)
        {
            case SettingId.EnablePush when value > 1:
                throw new Http2Exception(Http2Error.Protocol, "ENABLE_PUSH is 0 or 1");
            case SettingId.MaxFrameSize when value is < MaxFrameBytes or > 0xff_ffff:
                throw new Http2Exception(Http2Error.Protocol, "MAX_FRAME_SIZE is out of its range");
            case SettingId.InitialWindowSize when value > MaxWindow:
                throw new Http2Exception(Http2Error.FlowControl, "INITIAL_WINDOW_SIZE is too large");
            case SettingId.InitialWindowSize:
                ChangeWindows((int)value);
                break;
            default:
                // Frames stay small even if the client accepts larger ones, so that streams take turns. The other settings do not
                // matter, because this server neither pushes nor indexes.
                break;
        }
    }

    private void ChangeWindows(int window)
    {
        var difference = (long)window - _streamSendWindow;
        _streamSendWindow = window;
        foreach (var stream in _streams.Values.ToArray())
        {
            stream.SendWindow += difference;
            if (stream.SendWindow > MaxWindow) throw new Http2Exception(Http2Error.FlowControl, "a stream's window is too large");
            if (stream.Unsent.Length > 0) Send(stream);
        }
    }

    private void TakePing(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        const int PingBytes = 8;
        if (frame.Stream != 0) throw new Http2Exception(Http2Error.Protocol, "PING on a stream");
        if (payload.Length != PingBytes) throw new Http2Exception(Http2Error.FrameSize, "PING has eight bytes");
        if (frame.Has(FrameFlags.Acknowledgement)) return;
        _abuse.Pay(frame.Kind);
        if (!_isLeaving && _probe.TryTake(payload, Output)) return;
        FrameHeader.Write(Output, FrameKind.Ping, FrameFlags.Acknowledgement, 0, payload);
    }

    private void TakeWindowUpdate(FrameHeader frame, ReadOnlySpan<byte> payload, StreamWork work)
    {
        if (payload.Length != sizeof(uint)) throw new Http2Exception(Http2Error.FrameSize, "WINDOW_UPDATE has four bytes");
        var bytes = BinaryPrimitives.ReadInt32BigEndian(payload) & int.MaxValue;
        if (frame.Stream == 0)
        {
            if (bytes == 0) throw new Http2Exception(Http2Error.Protocol, "WINDOW_UPDATE with an increment of 0");
            _sendWindow += bytes;
            if (_sendWindow > MaxWindow) throw new Http2Exception(Http2Error.FlowControl, "the connection's window is too large");
            Resume();
            return;
        }
        if (frame.Stream > _lastStream) throw new Http2Exception(Http2Error.Protocol, "WINDOW_UPDATE on an idle stream");
        if (!_streams.TryGetValue(frame.Stream, out var stream)) return;
        stream.SendWindow += bytes;
        if (bytes == 0) Fail(stream, Http2Error.Protocol, work);
        else if (stream.SendWindow > MaxWindow) Fail(stream, Http2Error.FlowControl, work);
        else if (stream.Unsent.Length > 0) Send(stream);
    }

    /// <summary>
    /// Finds the open stream of a DATA frame. Null if the stream has ended; if that is the client's
    /// error, it has been reported.
    /// </summary>
    private Http2Stream? Find(FrameHeader frame)
    {
        if (_streams.TryGetValue(frame.Stream, out var stream)) return stream;
        if (frame.Stream > _lastStream) throw new Http2Exception(Http2Error.Protocol, "DATA on an idle stream");
        if (_endedEarly.Contains(frame.Stream)) return null;
        _abuse.Pay(frame.Kind);
        FrameHeader.Write(Output, FrameKind.Reset, frame.Stream, (uint)Http2Error.StreamClosed);
        return null;
    }

    /// <summary>
    /// Resets a stream after an error of the client. This reduces the client's budget. Otherwise
    /// the client could cause work again and again.
    /// </summary>
    private void Fail(Http2Stream stream, Http2Error error, StreamWork work)
    {
        _abuse.Pay(FrameKind.Reset);
        Reset(stream, error);
        work.Gone.Add(stream);
    }

    private static ReadOnlySpan<byte> WithoutPadding(FrameHeader frame, ReadOnlySpan<byte> payload)
    {
        if (!frame.Has(FrameFlags.Padded)) return payload;
        if (payload.IsEmpty || payload[0] >= payload.Length)
        {
            throw new Http2Exception(Http2Error.Protocol, "a frame's padding is longer than the frame");
        }
        return payload[1..^payload[0]];
    }
}
