using System.IO.Compression;
using System.Security.Cryptography;
using ZstdSharp;

namespace Hive.Images.Layers;

/// <summary>The tar archive in a layer's file: decompressed, bounded and hashed.</summary>
internal sealed class LayerContent : Stream
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly Stream _plain;
    private readonly ReadAhead _ahead;
    private readonly long _limit;
    private readonly CancellationToken _cancellation;
    private long _read;

    /// <summary>The first bytes tell the compression, because pushed archives state none and media types can be wrong.</summary>
    /// <param name="stored">Must be seekable. It is disposed with this stream.</param>
    /// <param name="limit">The most bytes that may be read.</param>
    public LayerContent(Stream stored, long limit, CancellationToken cancellation)
    {
        (_limit, _cancellation) = (limit, cancellation);
        Span<byte> start = stackalloc byte[4];
        int read = stored.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        stored.Seek(-read, SeekOrigin.Current);
        _plain = start switch
        {
            [0x1F, 0x8B, 0x08, _] => new GZipStream(stored, CompressionMode.Decompress),
            [0x28, 0xB5, 0x2F, 0xFD] or [>= 0x50 and <= 0x5F, 0x2A, 0x4D, 0x18] => new DecompressionStream(stored, leaveOpen: false),
            _ => stored,
        };
        _ahead = new ReadAhead(_plain, _hash);
    }

    public bool IsCompressed => _plain is GZipStream or DecompressionStream;

    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();
    public override long Position { get => _read; set => throw new NotSupportedException(); }

    /// <summary>Reads the rest, and returns the digest of the whole archive.</summary>
    public Digest Finish()
    {
        CopyTo(Null);
        return Digest.Of(_hash);
    }

    public override int Read(Span<byte> buffer)
    {
        _cancellation.ThrowIfCancellationRequested();
        int read;
        try
        {
            read = _ahead.Read(buffer);
        }
        catch (Exception damage) when (damage is InvalidDataException or ZstdException or EndOfStreamException)
        {
            throw new ImageException($"a layer cannot be decompressed: {damage.Message}", damage);
        }
        return (_read += read) <= _limit ? read : throw new ImageException($"a layer is larger than {_limit} bytes when it is unpacked");
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));
    public override void Flush() => throw new NotSupportedException();
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _ahead.Dispose();
            _plain.Dispose();
            _hash.Dispose();
        }
        base.Dispose(disposing);
    }
}
