using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>Keeps a folder for each volume below <c>standby</c>, with its image, its mount and its last order.</summary>
internal sealed class BtrfsHost(string dataDirectory, ClaimFolders folders, TimeProvider clock) : IReplicaHost
{
    private readonly string _root = Path.Combine(dataDirectory, "standby");

    public long FreeBytes => folders.FreeBytes;

    public IEnumerable<string> Names() =>
        Directory.Exists(_root) ? Directory.GetDirectories(_root).Select(home => Path.GetFileName(home)) : [];

    public IReplicaStore Open(string name) => new BtrfsStore(Path.Combine(_root, name), folders, clock);

    public Task<string?> FindLackAsync(CancellationToken cancellation) => BtrfsPrograms.FindLackAsync(cancellation);

    public async Task WhilePausedAsync(string[] paths, Func<Task> work, CancellationToken cancellation)
    {
        var frozen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var done = new ManualResetEventSlim();
        void HoldPause(CancellationToken limit)
        {
            frozen.SetResult();
            done.Wait(limit);
        }

        ContainerFreeze freeze = folders.Snapshots.FreezeOf(paths, CopyPause.Usual);
        Task pause = LongWork.RunAsync(() => freeze.Pause(HoldPause, cancellation));
        try
        {
            await Task.WhenAny(frozen.Task, pause);
            await work();
        }
        finally
        {
            done.Set();
            await pause;
        }
    }
}
