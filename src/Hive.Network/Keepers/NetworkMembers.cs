using Hive.Client.Kubernetes;
using Hive.Network.Feed;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>Follows the namespaces while a Service names one of the <see cref="SharedNetworks"/>. Only then may a node read them.</summary>
internal sealed class NetworkMembers(KubernetesClient client, NetworkView view, NodeNetworkOptions options) : IAsyncDisposable
{
    private const string Name = "network-members";

    private Followed<Namespace>? _namespaces;
    private LoopGroup? _loops;

    /// <summary>Returns none before the first list has arrived. The view tells when it has.</summary>
    public async Task<IEnumerable<Namespace>> ReadAsync()
    {
        bool isNeeded = view.Services.All().Any(service => SharedNetworks.Of(service).Length > 0);
        if (!isNeeded)
        {
            await DisposeAsync();
            return [];
        }
        _namespaces ??= new("/api/v1/namespaces", options.StateFile(Name));
        _loops ??= options.Loops.Start(_namespaces.Loops(Name, client, options, view.NoteChange));
        return _namespaces.All();
    }

    public async ValueTask DisposeAsync()
    {
        if (_loops is not null) await _loops.DisposeAsync();
        (_loops, _namespaces) = (null, null);
    }
}
