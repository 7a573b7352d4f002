using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Hive.Images.Layers;

/// <summary>
/// Reads a stream on one thread and hashes it on another, while the caller works on earlier blocks.
/// A stream that is shorter than a block needs no thread. It blocks.
/// </summary>
/// <param name="hash">It is complete when a read has reached the end.</param>
internal sealed class ReadAhead(Stream source, IncrementalHash hash) : IDisposable
{
    private const int BlockBytes = 256 << 10, BlocksInQueue = 8;
    private readonly BlockingCollection<ArraySegment<byte>> _filled = new(BlocksInQueue), _hashed = new(BlocksInQueue);
    private readonly CancellationTokenSource _stop = new();
    private ArraySegment<byte> _left;
    private Task? _reading, _hashing;

    /// <summary>Throws what the source has thrown.</summary>
    public int Read(Span<byte> buffer)
    {
        if (_left.Count == 0 && !TakeBlock()) return 0;
        int count = Math.Min(buffer.Length, _left.Count);
        _left.AsSpan(0, count).CopyTo(buffer);
        _left = _left.Slice(count);
        return count;
    }

    /// <summary>Waits until the source and the hash are no longer in use.</summary>
    public void Dispose()
    {
        if (_stop.IsCancellationRequested) return;
        _stop.Cancel();
        _reading?.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _hashing?.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        ReturnBlock();
        _filled.Dispose();
        _hashed.Dispose();
        _stop.Dispose();
    }

    private bool TakeBlock()
    {
        ReturnBlock();
        if (_reading is null) Start();
        if (_hashed.TryTake(out _left, Timeout.Infinite)) return true;
        _hashing?.GetAwaiter().GetResult();
        _reading?.GetAwaiter().GetResult();
        return false;
    }

    private void ReturnBlock()
    {
        if (_left.Array is { } used) ArrayPool<byte>.Shared.Return(used);
        _left = default;
    }

    private void Start()
    {
        ArraySegment<byte> first = Fill();
        _hashed.Add(Hash(first));
        if (first.Count < BlockBytes)
        {
            _hashed.CompleteAdding();
            _reading = Task.CompletedTask;
            return;
        }
        _reading = PumpAsync(FurtherBlocks(), _filled);
        _hashing = PumpAsync(_filled.GetConsumingEnumerable().Select(Hash), _hashed);
    }

    private Task PumpAsync(IEnumerable<ArraySegment<byte>> from, BlockingCollection<ArraySegment<byte>> to) => Task.Factory.StartNew(() =>
    {
        try
        {
            foreach (ArraySegment<byte> block in from) to.Add(block, _stop.Token);
        }
        finally
        {
            to.CompleteAdding();
        }
    }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private IEnumerable<ArraySegment<byte>> FurtherBlocks()
    {
        ArraySegment<byte> block;
        do yield return block = Fill();
        while (block.Count == BlockBytes);
    }

    private ArraySegment<byte> Fill()
    {
        byte[] block = ArrayPool<byte>.Shared.Rent(BlockBytes);
        return new(block, 0, source.ReadAtLeast(block.AsSpan(0, BlockBytes), BlockBytes, throwOnEndOfStream: false));
    }

    private ArraySegment<byte> Hash(ArraySegment<byte> block)
    {
        hash.AppendData(block.AsSpan());
        return block;
    }
}
