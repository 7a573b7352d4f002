using System.Collections.Immutable;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Network.Feed;

/// <summary>The objects of one collection as last received, by namespace and name.</summary>
/// <param name="file">Keeps the objects for a start of the drone while no queen answers.</param>
internal sealed class Followed<T>(string collection, string file) where T : HiveObject, new()
{
    /// <summary>
    /// How long the queens have for their first answer before the stored objects are used. Those may be older than the
    /// rules that the previous process left in the kernel.
    /// </summary>
    private static readonly TimeSpan RecallAfter = TimeSpan.FromSeconds(2);
    private readonly Lock _gate = new();
    private readonly StoredCollection<T> _stored = new(file);
    private ImmutableSortedDictionary<string, T> _objects = ImmutableSortedDictionary.Create<string, T>(StringComparer.Ordinal);

    /// <summary>True once a complete list was received or recalled. Before that, a missing object may exist.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>True once a queen has sent a complete list to this process.</summary>
    public bool IsHeard { get; private set; }

    /// <summary>The form in which the queens are asked for the objects.</summary>
    public string Accept { get; init; } = KubernetesClient.Json;

    /// <summary>Tells whether a new version can be ignored, so that it is neither applied nor written to the disk.</summary>
    public Func<T, T, bool> AreSame { get; init; } = (_, _) => false;

    public IEnumerable<T> All() => Volatile.Read(ref _objects).Values;

    public T? Find(string space, string name) => Volatile.Read(ref _objects).GetValueOrDefault($"{space}/{name}");

    /// <summary>Like <see cref="All"/>, but the callback for changes has already run for these objects.</summary>
    public IEnumerable<T> AllAnnounced()
    {
        lock (_gate) return _objects.Values;
    }

    /// <summary>The loops that follow the collection and keep its file.</summary>
    /// <param name="name">Names the loops.</param>
    /// <param name="changed">Is called after each change.</param>
    public BackgroundLoop[] Loops(string name, KubernetesClient client, NodeNetworkOptions options, Action changed) =>
    [
        new($"watch-{name}", run => FollowAsync(client, options, changed, run)),
        new($"save-{name}", run => KeepAsync(changed, options.Log, run)),
    ];

    private async Task FollowAsync(KubernetesClient client, NodeNetworkOptions options, Action changed, LoopRun run)
    {
        await foreach (WatchEvent news in run.EachAsync(Reflector.FollowAsync(client, collection, Accept, options.Clock, run.Cancellation)))
        {
            lock (_gate)
            {
                if (Take(news, options.Log)) changed();
            }
        }
    }

    private async Task KeepAsync(Action changed, ILogger log, LoopRun run)
    {
        try
        {
            for (TimeSpan pause = RecallAfter; ; pause = StoredCollection<T>.PauseAfter(_objects.Count))
            {
                await run.PauseAsync(pause);
                if (IsHeard) _stored.Write(Volatile.Read(ref _objects), log);
                else Recall(changed, log);
            }
        }
        finally
        {
            if (IsHeard) _stored.Write(Volatile.Read(ref _objects), log);
        }
    }

    private void Recall(Action changed, ILogger log)
    {
        lock (_gate)
        {
            if (IsComplete || _stored.Read(log) is not { } objects) return;
            Volatile.Write(ref _objects, objects.ToImmutableSortedDictionary(Key, o => o, StringComparer.Ordinal));
            IsComplete = true;
            log.StateRecalled(collection);
            changed();
        }
    }

    /// <summary>True if the known objects changed.</summary>
    private bool Take(WatchEvent news, ILogger log)
    {
        switch (news)
        {
            case WatchEvent.Complete complete:
                Volatile.Write(ref _objects, complete.Items.Select(i => Decode(i, log)).OfType<T>()
                    .ToImmutableSortedDictionary(Key, o => o, StringComparer.Ordinal));
                IsComplete = IsHeard = true;
                return true;
            case WatchEvent.Changed changed when Decode(changed.Item, log) is { } value:
                if (_objects.TryGetValue(Key(value), out T? known) && AreSame(known, value)) return false;
                Volatile.Write(ref _objects, _objects.SetItem(Key(value), value));
                return true;
            case WatchEvent.Gone gone when Decode(gone.Item, log) is { } value:
                Volatile.Write(ref _objects, _objects.Remove(Key(value)));
                return true;
            default:
                return false;
        }
    }

    private static string Key(T value) => $"{value.Metadata.Namespace}/{value.Metadata.Name}";

    private T? Decode(JsonObject item, ILogger log)
    {
        Decoded<T> decoded = HiveJson.Read<T>(Encoding.UTF8.GetBytes(item.ToJsonString()));
        if (decoded.Value is null) log.ObjectUnreadable(collection, $"{decoded.Error}");
        return decoded.Value;
    }
}
