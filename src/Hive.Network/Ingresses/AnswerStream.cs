using System.Runtime.CompilerServices;
using Hive.Client.Streams;

namespace Hive.Network.Ingresses;

/// <summary>A connection has ended after a request, and before the first byte of its answer. The pod may have acted on it.</summary>
internal sealed class UnansweredException(bool wasReused, Exception? cause) : IOException("the connection ended without an answer", cause)
{
    /// <summary>True if the connection has answered before. The pod may then have closed it because it was idle.</summary>
    public bool WasReused => wasReused;
}

/// <summary>
/// A connection of HTTP/1 to a pod. The HTTP client would send each request without a body up to four times
/// if it read the connection's end in place of an answer. So this stream throws in that case.
/// </summary>
internal sealed class AnswerStream(Stream inner) : DuplexStream
{
    private volatile bool _awaitsAnswer, _hasAnswered, _isUpgraded;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count;
        try
        {
            count = await inner.ReadAsync(buffer, cancellationToken);
        }
        catch (IOException broken) when (_awaitsAnswer)
        {
            throw new UnansweredException(_hasAnswered, broken);
        }
        if (count == 0 && _awaitsAnswer && !buffer.IsEmpty) throw new UnansweredException(_hasAnswered, null);
        if (count == 0 || !_awaitsAnswer) return count;
        _isUpgraded = buffer.Span[..count].StartsWith("HTTP/1.1 101"u8);
        (_awaitsAnswer, _hasAnswered) = (false, true);
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_isUpgraded && !_awaitsAnswer) _awaitsAnswer = BeginsRequest(buffer.Span);
        return inner.WriteAsync(buffer, cancellationToken);
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing) inner.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>The rest of a body may follow an early answer, whose end may be that of the connection.</summary>
    private static bool BeginsRequest(ReadOnlySpan<byte> written)
    {
        int method = written.IndexOfAnyExceptInRange((byte)'!', (byte)'~');
        return method > 0 && written[method..] is [(byte)' ', (byte)'/' or (byte)'*', ..];
    }
}
