using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>
/// Frees the disk space of deleted files in small steps. Deleting a file of a gigabyte in one call
/// blocks every sync of the file system until all its blocks are free and discarded. This took up
/// to 0.7 s, while clients waited for the journal.
/// </summary>
internal sealed class DiskRelease
{
    /// <summary>Bytes that are freed in one step.</summary>
    public const int StepBytes = 4 * 1024 * 1024;

    /// <summary>
    /// Pause between two steps. It is shorter only if the work would otherwise not be finished
    /// <see cref="Within"/> the limit. With pauses of only twice a step, syncs were sometimes
    /// blocked for up to 0.9 s. The device apparently receives all freed blocks together every two
    /// seconds, and does not respond until they are discarded.
    /// </summary>
    private static readonly TimeSpan Rest = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan Within = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Queue<SafeFileHandle> _waiting = new();
    private readonly ManualResetEventSlim _wantedAtOnce = new();
    private readonly ManualResetEventSlim _idle = new(initialState: true);
    private long _pendingBytes;

    /// <summary>Bytes of deleted files that are not yet free.</summary>
    public long PendingBytes => Interlocked.Read(ref _pendingBytes);

    /// <summary>Number of steps so far.</summary>
    public long Steps { get; private set; }

    /// <summary>Takes ownership of the only handle to a deleted file.</summary>
    public void Take(SafeFileHandle file)
    {
        lock (_gate)
        {
            Interlocked.Add(ref _pendingBytes, RandomAccess.GetLength(file));
            _waiting.Enqueue(file);
            if (!_idle.IsSet) return;
            _idle.Reset();
        }
        new Thread(Run) { IsBackground = true, Name = "disk release" }.Start();
    }

    /// <summary>Frees everything now. Returns when done. False if there was nothing to free.</summary>
    public bool ReleaseAll()
    {
        lock (_gate)
        {
            if (_idle.IsSet) return false;
            _wantedAtOnce.Set();
        }
        _idle.Wait();
        return true;
    }

    /// <summary>The pause after a step, for this amount of pending bytes.</summary>
    internal static TimeSpan RestOf(long pendingBytes)
    {
        TimeSpan share = Within * ((double)StepBytes / pendingBytes);
        return share < Rest ? share : Rest;
    }

    private void Run()
    {
        while (true)
        {
            SafeFileHandle? file;
            lock (_gate)
            {
                if (!_waiting.TryDequeue(out file))
                {
                    _wantedAtOnce.Reset();
                    _idle.Set();
                    return;
                }
            }
            using (file) Release(file);
        }
    }

    private void Release(SafeFileHandle file)
    {
        long left = RandomAccess.GetLength(file);
        try
        {
            while (left > 0 && !_wantedAtOnce.IsSet)
            {
                long next = Math.Max(0, left - StepBytes);
                Steps++;
                // Subtracts first. Otherwise the step would count as both free and pending during its sync.
                Interlocked.Add(ref _pendingBytes, next - left);
                left = next;
                RandomAccess.SetLength(file, left);
                Libc.SyncData(file, "a deleted file");
                if (left > 0) _wantedAtOnce.Wait(RestOf(PendingBytes));
            }
        }
        catch (IOException)
        {
            // Only closing the file is left to do. If the device fails, the code that uses it will notice.
        }
        Interlocked.Add(ref _pendingBytes, -left);
    }
}
