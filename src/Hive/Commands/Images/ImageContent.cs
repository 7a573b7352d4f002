using System.Net;

namespace Hive.Commands.Images;

/// <summary>
/// Streams an image or one of its blobs. It is opened when the request is sent, and again if
/// another queen is tried.
/// </summary>
/// <param name="sent">Receives the number of bytes sent so far.</param>
internal sealed class ImageContent(Func<CancellationToken, Task<Stream?>> open, string image, Action<long> sent) : HttpContent
{
    private const int BufferBytes = 128 * 1024;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        await using Stream from = await open(cancellationToken)
            ?? throw new IOException($"the image {image} was removed from the engine of this machine");
        byte[] buffer = new byte[BufferBytes];
        long total = 0;
        for (int read; (read = await from.ReadAsync(buffer, cancellationToken)) > 0;)
        {
            await stream.WriteAsync(buffer.AsMemory(0, read), cancellationToken);
            sent(total += read);
        }
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }
}
