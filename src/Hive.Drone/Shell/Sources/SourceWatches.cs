using System.Collections.Concurrent;
using Hive.Drone.Volumes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>Watches the ConfigMaps and Secrets of the pods' volumes, one by one, because a node may not list them.</summary>
internal sealed class SourceWatches(IQueenLink link, ILogger log) : IAsyncDisposable
{
    /// <summary>Further objects reach their volumes after <see cref="DroneLimits.VolumeRefresh"/>.</summary>
    private const int Most = 256;

    /// <summary>Each pod has it, and it changes only with the cluster's authority.</summary>
    private const string Authority = "kube-root-ca.crt";

    private readonly Dictionary<SourceName, (CancellationTokenSource Stop, Task Work)> _watches = [];
    private readonly ConcurrentDictionary<SourceName, bool> _changed = new();

    /// <summary>A watch may fail again in each round, so it is logged once while its object is wanted.</summary>
    private readonly HashSet<SourceName> _logged = [];

    /// <summary>Watches exactly the objects of these pods. A watch that has failed begins again.</summary>
    public async Task FollowAsync(IEnumerable<Pod> pods)
    {
        IEnumerable<SourceName> shown = pods.SelectMany(pod => pod.Spec.Volumes.SelectMany(volume => SourceName.Of(pod.Namespace, volume)));
        HashSet<SourceName> wanted = [.. NodeSight.Share(shown.Where(one => one.Name != Authority).Distinct(), one => one.Namespace, Most)];
        foreach ((SourceName source, (CancellationTokenSource stop, Task work)) in _watches)
        {
            if (wanted.Contains(source) && !work.IsCompleted) continue;
            _watches.Remove(source);
            stop.Cancel();
            await work.IgnoreFailure();
            stop.Dispose();
            if (work.Exception?.InnerException is not { } failure) continue;
            string part = $"The watch of {source.Resource} {source.Namespace}/{source.Name}";
            if (_logged.Add(source)) log.PartFailed(failure, part);
        }
        _logged.IntersectWith(wanted);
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
