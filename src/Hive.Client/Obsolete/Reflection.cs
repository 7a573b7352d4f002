using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace Hive.Client.Kubernetes;

/// <summary>The former name of <see cref="WatchEvent"/>.</summary>
[Obsolete("Use WatchEvent.")]
public abstract record News
{
    public sealed record Complete(long Revision, IReadOnlyList<JsonObject> Items) : News;

    public sealed record Changed(long Revision, JsonObject Item) : News;

    public sealed record Gone(long Revision, JsonObject Item) : News;

    public sealed record Interrupted(string Problem) : News;
}

/// <summary>The former name of <see cref="Reflector"/>.</summary>
[Obsolete("Use Reflector.")]
public static class Reflection
{
    public static async IAsyncEnumerable<News> FollowAsync(
        KubernetesClient client, string collection, TimeProvider clock, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (WatchEvent happened in Reflector.FollowAsync(client, collection, clock, cancellation))
        {
            yield return happened switch
            {
                WatchEvent.Complete all => new News.Complete(all.Revision, all.Items),
                WatchEvent.Changed changed => new News.Changed(changed.Revision, changed.Item),
                WatchEvent.Gone gone => new News.Gone(gone.Revision, gone.Item),
                WatchEvent.Interrupted interrupted => new News.Interrupted(interrupted.Problem),
                _ => throw Invariant.Fail($"{happened.GetType().Name} has no counterpart in News"),
            };
        }
    }
}
