using Hive.Platform;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>
/// Enforces the size of one writable copy. btrfs counts an extent until its last block is overwritten, so a
/// database may need twice the room of its files. The quota allows that while the files fit the size.
/// </summary>
internal sealed class VolumeQuota(BtrfsImage image, string copy, string files, TimeProvider clock)
{
    /// <summary>The next measurement waits this many times as long as the last one took.</summary>
    private const int RestFactor = 10;

    /// <summary>A round does not wait longer for a measurement. A shorter measurement needs no rest.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(1);

    private Task _measuring = Task.CompletedTask;
    private ulong? _measuredChange;
    private long _restsUntil;
    private long _fileBytes;
    private long _limit;

    /// <summary>The part of the size that the extents take. Zero if the image is too small for that to matter.</summary>
    public long ChargedBytes { get; private set; }

    public async Task EnforceAsync(long size, CancellationToken cancellation)
    {
        if (_limit == 0) await image.EnableQuotasAsync(cancellation);
        ulong change = BtrfsCalls.LastChangeOf(image.PathOf(copy));
        if (change != _measuredChange && _measuring.IsCompleted && clock.GetTimestamp() >= _restsUntil)
        {
            await MeasureAsync(size, cancellation);
            _measuredChange = change;
        }
        long limit = Volatile.Read(ref _fileBytes) > size ? size : StandbyLimits.ExtentBytes(size);
        if (limit == _limit) return;
        await image.LimitAsync(copy, limit, cancellation);
        _limit = limit;
    }

    /// <summary>Walks through the files only if the two cheaper bounds exceed the size.</summary>
    private async Task MeasureAsync(long size, CancellationToken cancellation)
    {
        long extents = image.UsedBytes > size ? await image.ReferencedBytesAsync(copy, cancellation) : 0;
        ChargedBytes = extents / StandbyLimits.OverwriteFactor;
        if (extents <= size)
        {
            _fileBytes = 0;
            return;
        }
        _measuring = LongWork.RunAsync(MeasureFiles);
        await Task.WhenAny(_measuring, Task.Delay(LongestWait, clock, cancellation)).Unwrap();
    }

    private void MeasureFiles()
    {
        long began = clock.GetTimestamp();
        Volatile.Write(ref _fileBytes, DiskCalls.UseOf(files).Bytes);
        long ended = clock.GetTimestamp();
        if (clock.GetElapsedTime(began, ended) > LongestWait) _restsUntil = ended + ((ended - began) * RestFactor);
    }
}
