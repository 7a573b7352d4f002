using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Shell;

/// <summary>
/// Tries a disk every second, on a thread of its own because a try may hang. Opening a file for writing
/// finds a read-only or frozen file system, and does not wear out the disk. Data is written only if
/// the disk looks full, or the last try has failed.
/// </summary>
internal sealed class DiskProbe : IDisposable
{
    /// <summary>About what the files of a starting pod need.</summary>
    private const int TrialBytes = 64 << 10;
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);
    private readonly object _gate = new();
    private readonly string _folder;
    private readonly Thread _thread;
    private bool _isStopped;
    private bool _hasFailed;

    public DiskProbe(string folder)
    {
        (_folder, Activity) = (folder, new DiskActivity(folder));
        _thread = new Thread(Run) { IsBackground = true, Name = "disk probe" };
        _thread.Start();
    }

    public DiskActivity Activity { get; }

    public void Dispose()
    {
        lock (_gate)
        {
            _isStopped = true;
            Monitor.Pulse(_gate);
        }
        _thread.Join(Every);
    }

    private void Run()
    {
        while (true)
        {
            _hasFailed = Activity.Try(Write) is not null;
            lock (_gate)
            {
                if (!_isStopped) Monitor.Wait(_gate, Every);
                if (_isStopped) return;
            }
        }
    }

    private void Write()
    {
        string path = Path.Combine(_folder, "disk-probe");
        File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite).Dispose();
        bool looksFull = DiskCalls.SpaceAt(_folder) is { Bytes: > 0, AvailableBytes: < TrialBytes } or { Inodes: > 0, FreeInodes: 0 };
        if (!looksFull && !_hasFailed) return;
        using SafeFileHandle file =
            File.OpenHandle(path + ".new", FileMode.Create, FileAccess.Write, FileShare.ReadWrite, FileOptions.DeleteOnClose);
        RandomAccess.Write(file, new byte[TrialBytes], 0);
        HostCalls.SyncData(file, path);
    }
}
