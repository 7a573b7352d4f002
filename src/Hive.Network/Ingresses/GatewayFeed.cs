using Hive.Client.Kubernetes;
using Hive.Network.Feed;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network.Ingresses;

/// <summary>Follows the objects of Gateway API while the cluster has a class of Hive. Other clusters pay nothing for it.</summary>
internal sealed class GatewayFeed(KubernetesClient client, NodeNetworkOptions options) : IAsyncDisposable
{
    /// <summary>If the queens answer but cannot list these kinds, a starting proxy serves its Ingresses after this time.</summary>
    private static readonly TimeSpan LongestStart = TimeSpan.FromSeconds(10);

    /// <summary>Stored Gateways get longer, because a table without them deletes their stored certificates.</summary>
    private static readonly TimeSpan LongestRecall = TimeSpan.FromMinutes(1);

    private long? _start;
    private Dictionary<string, Followed<CustomObject>> _collections = [];
    private Followed<Namespace>? _namespaces;
    private LoopGroup? _loops;
    private IngressState _state = IngressState.None;
    private GatewayRoutes? _routes;
    private volatile bool _isOutdated = true;

    /// <summary>Called when an object has changed.</summary>
    public Action Changed { get; set; } = () => { };

    /// <summary>Starts or stops following. Returns null while a starting proxy should wait for the objects.</summary>
    /// <param name="hasQueens">If false, the wait has no end, because an unknown route may close a path of an Ingress.</param>
    public async Task<GatewayRoutes?> ApplyAsync(IngressState state, bool hasQueens)
    {
        if (!state.GatewayResources.SequenceEqual(_state.GatewayResources)) await FollowAsync(state.GatewayResources);
        if (!state.ReadsGatewaysLike(_state)) _isOutdated = true;
        _state = state;
        bool isComplete = _namespaces?.IsComplete != false && _collections.Values.All(one => one.IsComplete);
        if (isComplete && _isOutdated) _routes = Read();
        if (_routes is not null || !hasQueens) return _routes;
        _start ??= options.Clock.GetTimestamp();
        TimeSpan patience = File.Exists(options.StateFile(GatewayApi.Gateways)) ? LongestRecall : LongestStart;
        if (options.Clock.GetElapsedTime(_start.Value) >= patience) _routes = GatewayRoutes.None;
        return _routes;
    }

    public ValueTask DisposeAsync() => _loops?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>A new status changes no route. A label can, because policy objects select routes by their labels.</summary>
    internal static bool AreSame(CustomObject known, CustomObject next) =>
        known.Metadata.Uid == next.Metadata.Uid
        && known.Metadata.Generation == next.Metadata.Generation
        && known.Metadata.Labels.Equals(next.Metadata.Labels)
        && known.Metadata.Annotations.Equals(next.Metadata.Annotations);

    private GatewayRoutes Read()
    {
        _isOutdated = false;
        var objects = _collections.ToDictionary(one => one.Key, one => one.Value.All().ToLookup(item => item.Namespace));
        Dictionary<string, Namespace> namespaces = (_namespaces?.All() ?? []).ToDictionary(one => one.Name);
        IEnumerable<HiveObject> Scan(string plural, string space)
        {
            if (!objects.TryGetValue(plural, out var bySpace)) return [];
            return space == "" ? bySpace.SelectMany(items => items) : bySpace[space];
        }
        return GatewayRoutes.Of(new GatewaySource(_state, Scan, namespaces.GetValueOrDefault));
    }

    private async Task FollowAsync(IReadOnlyList<string> resources)
    {
        await DisposeAsync();
        (_loops, _namespaces, _collections, _isOutdated) = (null, null, [], true);
        if (resources.Count == 0) return;
        _namespaces = new("/api/v1/namespaces", options.StateFile("namespaces"));
        List<BackgroundLoop> loops = [.. _namespaces.Loops("namespaces", client, options, NoteChange)];
        foreach (string plural in GatewayApi.Followed)
        {
            if (resources.FirstOrDefault(one => one.Split('/')[^1] == plural) is not { } resource) continue;
            _collections[plural] = new($"/apis/{GatewayApi.Group}/{resource}", options.StateFile(plural)) { AreSame = AreSame };
            loops.AddRange(_collections[plural].Loops(plural, client, options, NoteChange));
        }
        _loops = options.Loops.Start([.. loops]);
    }

    private void NoteChange()
    {
        _isOutdated = true;
        Changed();
    }
}
