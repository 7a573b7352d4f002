using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace Hive.Client.Kubernetes;

/// <summary>
/// An event about a collection. Only <see cref="Complete"/> shows that an object no longer exists
/// by not containing it.
/// </summary>
public abstract record WatchEvent
{
    /// <summary>All objects of the collection at a revision.</summary>
    public sealed record Complete(long Revision, IReadOnlyList<JsonObject> Items) : WatchEvent;

    /// <summary>One object was created or changed.</summary>
    public sealed record Changed(long Revision, JsonObject Item) : WatchEvent;

    /// <summary>One object was deleted. The item is its last state.</summary>
    public sealed record Gone(long Revision, JsonObject Item) : WatchEvent;

    /// <summary>
    /// No queen answers, or the request was refused. The known objects stay valid, and the
    /// reflector continues to try.
    /// </summary>
    public sealed record Interrupted(string Problem) : WatchEvent;
}

/// <summary>
/// Lists a collection and then follows its changes. After a broken watch it continues at the last
/// revision. After a compaction it lists again.
/// </summary>
public static class Reflector
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Ends only when it is cancelled.</summary>
    /// <param name="collection">Path with an optional query, such as
    /// <c>/api/v1/pods?fieldSelector=spec.nodeName%3Dn1</c>.</param>
    public static IAsyncEnumerable<WatchEvent> FollowAsync(
        KubernetesClient client, string collection, TimeProvider clock, CancellationToken cancellation) =>
        FollowAsync(client, collection, KubernetesClient.Json, clock, cancellation);

    /// <inheritdoc cref="FollowAsync(KubernetesClient, string, TimeProvider, CancellationToken)"/>
    /// <param name="accept">The form of the objects, as an Accept header.</param>
    public static IAsyncEnumerable<WatchEvent> FollowAsync(
        KubernetesClient client, string collection, string accept, TimeProvider clock, CancellationToken cancellation) =>
        FollowAsync(client, collection, accept, _ => true, clock, cancellation);

    /// <param name="mayResume">Decides whether a watch that has ended at this revision continues without a list.</param>
    internal static async IAsyncEnumerable<WatchEvent> FollowAsync(
        KubernetesClient client, string collection, string accept, Func<long, bool> mayResume, TimeProvider clock,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            CancellationToken superseded = client.Superseded();
            ApiAnswer list = await client.GetAsync(collection, cancellation, accept);
            if (superseded.IsCancellationRequested) continue;
            if (!list.Ok || !long.TryParse(list.ResourceVersion, out long at))
            {
                yield return new WatchEvent.Interrupted(list.Message);
                await Task.Delay(Pause, clock, cancellation);
                continue;
            }
            yield return new WatchEvent.Complete(at, Items(list.Body));
            bool compacted = false;
            while (!compacted && !cancellation.IsCancellationRequested)
            {
                bool anything = false;
                await foreach (WatchLine line in client.WatchUntilAsync(collection, $"{at}", accept, clock, superseded, cancellation))
                {
                    if (superseded.IsCancellationRequested) break;
                    if (line.Type == "ERROR")
                    {
                        compacted = (int?)line.Object["code"] == 410;
                        if (!compacted) yield return new WatchEvent.Interrupted((string?)line.Object["message"] ?? "the watch was refused");
                        break;
                    }
                    anything = true;
                    if (long.TryParse((string?)line.Object["metadata"]?["resourceVersion"], out long revision)) at = Math.Max(at, revision);
                    if (line.Type == "DELETED") yield return new WatchEvent.Gone(revision, line.Object);
                    else if (line.Type is "ADDED" or "MODIFIED") yield return new WatchEvent.Changed(revision, line.Object);
                }
                if (superseded.IsCancellationRequested || !mayResume(at)) break;
                if (!anything && !compacted) await Task.Delay(Pause, clock, cancellation);
            }
        }
    }

    private static List<JsonObject> Items(JsonObject? list)
    {
        var items = new List<JsonObject>();
        if (list?["items"] is not JsonArray array) return items;
        foreach (JsonNode? item in array.ToArray())
        {
            array.Remove(item);
            if (item is JsonObject value) items.Add(value);
        }
        return items;
    }
}
