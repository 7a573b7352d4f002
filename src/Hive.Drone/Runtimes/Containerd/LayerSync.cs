using System.Collections.Concurrent;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>
/// Makes unpacked images durable. containerd records a layer as complete without syncing its files,
/// so after a power cut it would start containers from empty files.
/// </summary>
/// <param name="root">containerd's data folder. A drone that cannot see it syncs nothing.</param>
internal sealed class LayerSync(string? root)
{
    private readonly ConcurrentDictionary<string, bool> _syncedImages = [];

    /// <summary>Call this after a container was created, which may have unpacked its image.</summary>
    /// <returns>Null, or why the sync has failed.</returns>
    public async Task<string?> SyncOnceAsync(string imageId, CancellationToken cancellation)
    {
        if (_syncedImages.ContainsKey(imageId)) return null;

        string? problem = await SyncAsync(cancellation);
        if (problem is null) _syncedImages[imageId] = true;
        return problem;
    }

    /// <returns>Null, or why the sync has failed.</returns>
    public async Task<string?> SyncAsync(CancellationToken cancellation)
    {
        if (!Directory.Exists(root)) return null;
        try
        {
            await Task.Run(() => BtrfsCalls.SyncFileSystem(root), cancellation).WaitAsync(cancellation);
            return null;
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
    }

    /// <summary>Call this before an import, which may bring back an image that was removed.</summary>
    public void ForgetImages() => _syncedImages.Clear();
}
