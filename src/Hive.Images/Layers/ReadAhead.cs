using System.Buffers;

namespace Hive.Images.Layers;

/// <summary>Reads the next block of a stream on another processor, while the caller works on the last one. It blocks.</summary>
internal sealed class ReadAhead(Stream source) : IDisposable
{
    private const int BlockBytes = 512 << 10;
    private byte[] _current = ArrayPool<byte>.Shared.Rent(BlockBytes), _next = ArrayPool<byte>.Shared.Rent(BlockBytes);
    private ReadOnlyMemory<byte> _left;
    private Task<int>? _reading;

    /// <summary>Throws what the source has thrown.</summary>
    public int Read(Span<byte> buffer)
    {
        if (_left.IsEmpty)
        {
            int filled = _reading is null ? Fill() : _reading.GetAwaiter().GetResult();
            (_current, _next) = (_next, _current);
            _left = _current.AsMemory(0, filled);
            _reading = filled < BlockBytes ? Task.FromResult(0) : Task.Run(Fill);
        }
        int count = Math.Min(buffer.Length, _left.Length);
        _left.Span[..count].CopyTo(buffer);
        _left = _left[count..];
        return count;
    }

    /// <summary>Waits until the source is no longer in use.</summary>
    public void Dispose()
    {
        if (_current.Length == 0) return;
        ((Task?)_reading)?.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        ArrayPool<byte>.Shared.Return(_current);
        ArrayPool<byte>.Shared.Return(_next);
        (_current, _next, _left) = ([], [], default);
    }

    private int Fill() => source.ReadAtLeast(_next.AsSpan(0, BlockBytes), BlockBytes, throwOnEndOfStream: false);
}
