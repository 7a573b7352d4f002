using System.Net;

namespace Hive.Client.Connections;

/// <summary>The body of a request. It tells <see cref="UnsentRequestHandler"/> whether a connection has begun to send it.</summary>
internal sealed class RequestBody : ByteArrayContent
{
    private readonly byte[] _bytes;
    private volatile bool _hasBegun;

    public RequestBody(byte[] bytes, string contentType) : base(bytes)
    {
        _bytes = bytes;
        Headers.ContentType = new(contentType);
    }

    public bool HasBegun => _hasBegun;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        _hasBegun = true;
        return stream.WriteAsync(_bytes, cancellationToken).AsTask();
    }
}
