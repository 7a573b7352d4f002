using System.IO.Compression;
using System.Security.Cryptography;
using Hive.Images;
using Hive.Images.Layers;
using Hive.Images.Store;
using Xunit;

namespace Hive.Drone.Tests.Images;

/// <summary>The threads that decompress, hash and flush a layer lose no byte and no failure.</summary>
public sealed class UnpackingThreadTests
{
    private const int Large = 12 << 20;

    [Theory]
    [InlineData(0)]
    [InlineData((256 << 10) - 1)]
    [InlineData(256 << 10)]
    [InlineData(Large + 1)]
    public void Reader_and_hash_get_every_byte_in_order(int length)
    {
        byte[] bytes = RandomNumberGenerator.GetBytes(length), read = new byte[length + 1];
        using var source = new MemoryStream(bytes);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var ahead = new ReadAhead(source, hash);

        int total = 0;
        while (ahead.Read(read.AsSpan(total, Math.Min(9_999, read.Length - total))) is > 0 and var count) total += count;

        Assert.True(read.AsSpan(0, total).SequenceEqual(bytes));
        Assert.Equal(SHA256.HashData(bytes), hash.GetHashAndReset());
    }

    [Fact]
    public async Task Reader_that_leaves_early_stops_the_threads()
    {
        using var source = new MemoryStream(new byte[Large]);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using var ahead = new ReadAhead(source, hash);
        Assert.Equal(1, ahead.Read(new byte[1]));
        await Poll.UntilAsync(() => source.Position > 4 << 20, "the queues are full");

        await Task.Run(ahead.Dispose).WaitAsync(Poll.Limit);

        Assert.InRange(source.Position, 0, Large / 2);
    }

    [Fact]
    public void Damage_at_the_end_of_a_large_layer_reaches_the_reader()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true)) gzip.Write(new byte[Large]);
        packed.GetBuffer()[packed.Length - 8] ^= 1;
        packed.Position = 0;
        using var content = new LayerContent(packed, Large, CancellationToken.None);

        Assert.Contains("decompressed", Assert.Throws<ImageException>(() => content.Finish()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Failure_of_an_early_flush_fails_only_the_next_commit()
    {
        int flushes = 0;
        var flush = new EarlyFlush(() =>
        {
            if (Interlocked.Increment(ref flushes) == 1) throw new IOException("a write is lost");
        });
        flush.Count(EarlyFlush.StepBytes);
        await Poll.UntilAsync(() => Volatile.Read(ref flushes) == 1, "the early flush runs");
        flush.Count(EarlyFlush.StepBytes);

        Assert.Throws<IOException>(flush.Finish);
        flush.Finish();

        Assert.Equal(3, flushes);
    }
}
