using System.Threading.Channels;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>
/// Sends warnings about this node's network as events. Callers do not wait for a queen. While no queen
/// answers, the newest events wait.
/// </summary>
internal sealed class NetworkEvents(KubernetesClient client, NodeNetworkOptions options)
{
    private const int MostWaiting = 32;

    /// <summary>Limits the rate, for example while another program keeps deleting this drone's rules.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private readonly Channel<Event> _waiting =
        Channel.CreateBounded<Event>(new BoundedChannelOptions(MostWaiting) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <param name="about">Null: this node.</param>
    public void Warn(string reason, string message, ObjectReference? about = null, string component = "hive-network")
    {
        about ??= new ObjectReference { Kind = "Node", ApiVersion = "v1", Name = options.Node, Uid = options.Node };
        _waiting.Writer.TryWrite(Compose(options, reason, message, about, component));
    }

    public static Event Compose(NodeNetworkOptions options, string reason, string message, ObjectReference about, string component)
    {
        DateTimeOffset now = options.Clock.GetUtcNow();
        return new Event
        {
            Metadata = new ObjectMeta
            {
                Namespace = about.Namespace.Length > 0 ? about.Namespace : "default",
                Name = $"{options.Node}.{now.Ticks:x}",
            },
            InvolvedObject = about,
            Type = "Warning",
            Reason = reason,
            Message = message,
            Source = new EventSource { Component = component, Host = options.Node },
            FirstTimestamp = Time.From(now),
            LastTimestamp = Time.From(now),
            Count = 1,
        };
    }

    /// <summary>Sends events until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        await foreach (Event news in run.EachAsync(_waiting.Reader.ReadAllAsync(run.Cancellation)))
        {
            ApiAnswer answer;
            do
            {
                answer = await client.CreateAsync($"/api/v1/namespaces/{news.Metadata.Namespace}/events", HiveJson.ToNode(news),
                    run.Cancellation);
                await run.PauseAsync(Pause);
            }
            while (answer.Code is 0 or 502 or 503 or 504);
        }
    }
}
