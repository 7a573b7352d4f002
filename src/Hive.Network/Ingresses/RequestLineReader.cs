using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Network.Ingresses;

/// <summary>
/// Repairs two kinds of requests that nginx and Traefik accept, and Kestrel does not: a target with bytes outside
/// ASCII, and an upload of HTTP/1.0 without a length. Kestrel alone decides where a request begins.
/// </summary>
internal sealed class RequestLineReader(IDuplexPipe transport) : PipeReader, IDuplexPipe
{
    /// <summary>Kestrel refuses a longer head.</summary>
    private const int LongestHead = ProxyLimits.LineBytes + ProxyLimits.HeaderBytes;

    private readonly PipeReader _inner = transport.Input;
    private bool _isAtRequestLine = true, _hasReplaced;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    public static ConnectionDelegate Install(ConnectionDelegate next) => connection =>
    {
        var reader = new RequestLineReader(connection.Transport);
        connection.Features.Set(reader);
        connection.Transport = reader;
        return next(connection);
    };

    /// <summary>Call it for each request of HTTP/1. After a body that was left unread, the next request is not repaired.</summary>
    public static void ExpectNext(HttpContext context)
    {
        if (context.Features.Get<IHttpUpgradeFeature>()!.IsUpgradableRequest) return;
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>()!.CanHaveBody) context.Response.OnCompleted(ExpectAfterBody, context);
        else context.Features.Get<RequestLineReader>()!._isAtRequestLine = true;
    }

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        _isAtRequestLine ? ReadLineAsync(cancellationToken) : _inner.ReadAsync(cancellationToken);

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return !_isAtRequestLine && _inner.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    /// <summary>A replacement consists of whole lines. Kestrel takes all of them, or ends the connection.</summary>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!_hasReplaced) _inner.AdvanceTo(consumed, examined);
        _hasReplaced = false;
    }

    public override void CancelPendingRead() => _inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _inner.Complete(exception);

    private static Task ExpectAfterBody(object state)
    {
        var context = (HttpContext)state;
        context.Features.Get<RequestLineReader>()!._isAtRequestLine = context.Request.CheckTrailersAvailable();
        return Task.CompletedTask;
    }

    /// <summary>Returns null if the head is not complete yet.</summary>
    private static bool? NamesLength(SequenceReader<byte> headers)
    {
        while (headers.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n'))
        {
            if (line is [] or [(byte)'\r']) return false;
            ReadOnlySpan<byte> name = line[..Math.Max(0, line.IndexOf((byte)':'))];
            if (Ascii.EqualsIgnoreCase(name, "Content-Length"u8) || Ascii.EqualsIgnoreCase(name, "Transfer-Encoding"u8)) return true;
        }
        return null;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> ReadLineAsync(CancellationToken cancellation)
    {
        while (true)
        {
            ReadResult read = await _inner.ReadAsync(cancellation);
            if (TryRepair(ref read)) return read;
            _inner.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }

    /// <summary>Returns false if more of the head is needed.</summary>
    private bool TryRepair(ref ReadResult read)
    {
        var head = new SequenceReader<byte>(read.Buffer);
        if (!head.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n')) return true;
        bool isOldUpload = line.EndsWith("HTTP/1.0\r"u8) && (line.StartsWith("POST "u8) || line.StartsWith("PUT "u8));
        bool? hasLength = isOldUpload ? NamesLength(head) : true;
        if (hasLength is null && read is { IsCanceled: false, IsCompleted: false, Buffer.Length: < LongestHead }) return false;
        _isAtRequestLine = false;
        if (read.IsCanceled || (hasLength != false && Ascii.IsValid(line))) return true;

        string encoded = string.Concat(line.ToArray().Select(one => one < 0x80 ? $"{(char)one}" : $"%{one:X2}"));
        byte[] replacement = Encoding.ASCII.GetBytes(encoded + (hasLength == false ? "\nContent-Length: 0\r\n" : "\n"));
        _inner.AdvanceTo(head.Position);
        _hasReplaced = true;
        read = new ReadResult(new(replacement), isCanceled: false, isCompleted: false);
        return true;
    }
}
