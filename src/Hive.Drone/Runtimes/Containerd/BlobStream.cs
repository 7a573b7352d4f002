using Hive.Client.Streams;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>A blob of containerd, to be read once from its beginning. Its length is known, which a tar needs before the content.</summary>
internal sealed class BlobStream(BlobStore store, Blob blob, CancellationToken cancellation) : DuplexStream
{
    private readonly IAsyncEnumerator<ReadOnlyMemory<byte>> _parts = store.ReadAsync(blob.Digest, cancellation)
        .GetAsyncEnumerator(cancellation);
    private ReadOnlyMemory<byte> _part;
    private long _read;

    /// <summary>It cannot; but only of streams that say so a length is taken.</summary>
    public override bool CanSeek => true;
    public override bool CanWrite => false;
    public override long Length => blob.Bytes;
    public override long Position { get => _read; set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_part.IsEmpty)
        {
            if (!await _parts.MoveNextAsync()) return 0;
            _part = _parts.Current;
        }
        int count = Math.Min(buffer.Length, _part.Length);
        _part[..count].CopyTo(buffer);
        _part = _part[count..];
        _read += count;
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public override async ValueTask DisposeAsync()
    {
        await _parts.DisposeAsync();
        await base.DisposeAsync();
    }
}
