namespace Hive.Platform;

/// <summary>
/// Reserves a data directory for one process. The kernel releases the lock when the process ends,
/// for any reason.
/// </summary>
public sealed class DirectoryLock : IDisposable
{
    private const int WouldBlock = 11;
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly FileStream _file;

    private DirectoryLock(FileStream file) => _file = file;

    /// <summary>Locks an existing directory. Null if another process holds the lock.</summary>
    /// <exception cref="IOException">The lock file cannot be opened, for example on a read-only disk.</exception>
    public static DirectoryLock? TryTake(string directory)
    {
        try
        {
            // On Linux this is flock with LOCK_EX. The lock ends with the process.
            return new DirectoryLock(PrivateFiles.Open(Path.Combine(directory, "lock"), FileMode.OpenOrCreate, FileShare.None));
        }
        catch (IOException failure) when (failure.HResult == WouldBlock)
        {
            return null;
        }
    }

    /// <summary>Locks an existing directory. Waits while another process holds the lock.</summary>
    public static async Task<DirectoryLock> TakeAsync(string directory, CancellationToken cancellation)
    {
        while (true)
        {
            if (TryTake(directory) is { } taken) return taken;
            await Task.Delay(Poll, TimeProvider.System, cancellation);
        }
    }

    /// <summary>Waits while another process holds the lock. Writes nothing, so the directory may be read-only.</summary>
    public static async Task WaitUntilFreeAsync(string directory, CancellationToken cancellation)
    {
        while (IsHeld(directory)) await Task.Delay(Poll, TimeProvider.System, cancellation);
    }

    /// <summary>True while a process holds the lock.</summary>
    public static bool IsHeld(string directory)
    {
        try
        {
            // On Linux this is flock with LOCK_SH.
            File.OpenHandle(Path.Combine(directory, "lock")).Dispose();
            return false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.HResult == WouldBlock;
        }
    }

    public void Dispose() => _file.Dispose();
}
