using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;

namespace Hive.EndToEnd.Kubelet;

/// <summary>Watches the pods and events of a namespace. It keeps the last state of a deleted pod.</summary>
internal sealed class PodWatcher : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, (JsonObject Pod, string[] Lines)> _pods = new();
    private readonly ConcurrentDictionary<string, ImmutableSortedSet<string>> _events = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _watches;

    public PodWatcher(KubernetesClient client, string space) => _watches = Task.WhenAll(
        FollowAsync(client, $"{space}/pods", TakePod),
        FollowAsync(client, $"{space}/events", TakeEvent));

    public JsonObject PodOf(string name) => _pods[name].Pod;

    public string[] LinesOf(string name) => _pods.TryGetValue(name, out var seen) ? [.. seen.Lines, .. EventsOf(name)] : [];

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _watches.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
        if (_watches.IsFaulted) await _watches;
    }

    private ImmutableSortedSet<string> EventsOf(string name) =>
        _events.GetValueOrDefault(name) ?? ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    private void TakePod(WatchLine line)
    {
        string[] lines = [.. PodLines.OfStatus(line.Object["status"]!.AsObject())];
        _pods[$"{line.Object["metadata"]!["name"]}"] = (line.Object, line.Type == "DELETED" ? [.. lines, "deleted"] : lines);
    }

    private void TakeEvent(WatchLine line)
    {
        string name = $"{line.Object["involvedObject"]!["name"]}";
        _events[name] = EventsOf(name).Add(PodLines.OfEvent(line.Object));
    }

    private async Task FollowAsync(KubernetesClient client, string collection, Action<WatchLine> take)
    {
        ApiAnswer list = await client.GetAsync(collection, _stop.Token);
        foreach (JsonNode? item in list.Body!["items"] as JsonArray ?? []) take(new WatchLine("ADDED", item!.AsObject()));
        string revision = list.ResourceVersion;
        while (!_stop.IsCancellationRequested)
        {
            await foreach (WatchLine line in client.WatchAsync(collection, revision, _stop.Token))
            {
                if (line.Type == "ERROR") throw new InvalidOperationException($"the watch of {collection} failed: {line.Object}");
                revision = $"{line.Object["metadata"]!["resourceVersion"]}";
                if (line.Type != "BOOKMARK") take(line);
            }
        }
    }
}
