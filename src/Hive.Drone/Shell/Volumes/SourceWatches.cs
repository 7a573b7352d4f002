using System.Collections.Concurrent;
using Hive.Drone.Volumes;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>Watches the ConfigMaps and Secrets of the pods' volumes, one by one, because a node may not list them.</summary>
internal sealed class SourceWatches(IQueenLink link) : IAsyncDisposable
{
    /// <summary>Further objects reach their volumes after <see cref="DroneLimits.VolumeRefresh"/>.</summary>
    private const int Most = 256;

    /// <summary>Each pod has it, and it changes only with the cluster's authority.</summary>
    private const string Authority = "kube-root-ca.crt";

    private readonly Dictionary<SourceName, (CancellationTokenSource Stop, Task Work)> _watches = [];
    private readonly ConcurrentDictionary<SourceName, bool> _changed = new();

    /// <summary>Watches exactly the objects of these pods. A watch that has failed begins again.</summary>
    public async Task FollowAsync(IEnumerable<Pod> pods)
    {
        IEnumerable<SourceName> shown = pods.SelectMany(pod => pod.Spec.Volumes.SelectMany(volume => SourceName.Of(pod.Namespace, volume)));
        HashSet<SourceName> wanted = [.. NodeSight.Share(shown.Where(one => one.Name != Authority).Distinct(), one => one.Namespace, Most)];
        foreach ((SourceName source, (CancellationTokenSource stop, Task work)) in _watches)
        {
            if (wanted.Contains(source) && !work.IsCompleted) continue;
            _watches.Remove(source);
            await stop.CancelAsync();
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
        }
        foreach (SourceName source in wanted.Where(one => !_watches.ContainsKey(one)))
        {
            var stop = new CancellationTokenSource();
            _watches[source] = (stop, link.WatchAsync(source, () => _changed[source] = true, stop.Token));
        }
    }

    /// <summary>The objects that have changed since the last call.</summary>
    public SourceName[] TakeChanged() => [.. _changed.Keys.Where(source => _changed.TryRemove(source, out _))];

    public async ValueTask DisposeAsync() => await FollowAsync([]);
}
