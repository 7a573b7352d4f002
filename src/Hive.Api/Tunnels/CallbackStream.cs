namespace Hive.Api.Tunnels;

/// <summary>Lends the connection of an upgraded request. When that request has ended, it fails like a socket.</summary>
internal sealed class CallbackStream(Stream upgraded) : Stream
{
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the stream is disposed. The request must last until then.</summary>
    public Task Closed => _closed.Task;

    public bool IsTaken { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    private Stream Open => Closed.IsCompleted ? throw Ended(null) : upgraded;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await Open.ReadAsync(buffer, cancellationToken);
        }
        catch (Exception failure) when (IsEnd(failure, cancellationToken))
        {
            throw Ended(failure);
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await Open.WriteAsync(buffer, cancellationToken);
        }
        catch (Exception failure) when (IsEnd(failure, cancellationToken))
        {
            throw Ended(failure);
        }
    }

    public override void Flush()
    {
        // The server flushes each write.
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        _closed.TrySetResult();
        base.Dispose(disposing);
    }

    private static bool IsEnd(Exception failure, CancellationToken cancellation) =>
        failure is InvalidOperationException or OperationCanceledException && !cancellation.IsCancellationRequested;

    private static IOException Ended(Exception? cause) => new("the drone's connection has ended", cause);
}
