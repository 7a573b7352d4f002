using System.Globalization;
using System.Threading.Channels;
using Hive.Drone.Pods;
using Hive.Objects;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Sends pod events one after another as Event objects. A repeated event increases the count of its
/// object. If there are too many, the oldest are dropped.
/// </summary>
internal sealed class EventSender(IQueenLink link, string node, TimeProvider clock)
{
    private const int SessionWaits = 5;

    private readonly Channel<PodEvent> _waiting = Channel.CreateBounded<PodEvent>(
        new BoundedChannelOptions(DroneLimits.EventsWaiting) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });
    private readonly Dictionary<string, Event> _sent = new(StringComparer.Ordinal);
    private readonly Queue<string> _order = new();

    /// <summary>Name suffix of the newest event, in nanoseconds since 1970. It always increases.</summary>
    private long _lastName;

    public void Send(PodEvent news) => _waiting.Writer.TryWrite(news);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        await foreach (PodEvent news in run.EachAsync(_waiting.Reader.ReadAllAsync(cancellation)))
        {
            Event known = Count(news);
            LinkAnswer<Event> answer = await link.PostEventAsync(known, cancellation);
            // After a start, the session of the drone's last run may not have ended yet.
            for (int attempt = 0; answer.Fate == LinkFate.Conflict && attempt < SessionWaits; attempt++)
            {
                await run.PauseAsync(DroneLimits.FirstRetry);
                answer = await link.PostEventAsync(known, cancellation);
            }
            // Events only inform users. If the queens refuse one, it is dropped.
            if (!answer.Ok && answer.Fate == LinkFate.Unreachable) await run.PauseAsync(DroneLimits.FirstRetry);
        }
    }

    private Event Count(PodEvent news)
    {
        Time now = Time.From(clock.GetUtcNow());
        string key = $"{news.Pod.Uid}\0{news.Reason}\0{news.Container}\0{news.Message}";
        if (_sent.TryGetValue(key, out Event? before))
        {
            return _sent[key] = before with { Count = before.Count + 1, LastTimestamp = now };
        }
        if (_order.Count >= DroneLimits.EventsWaiting) _sent.Remove(_order.Dequeue());
        _order.Enqueue(key);
        // Event times are in whole seconds. Clients sort events of the same second by name.
        _lastName = Math.Max(_lastName + 1, (clock.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick);
        string path = news.Container.Length == 0 ? ""
            : news.Pod.Pod.Spec.InitContainers.Any(c => c.Name == news.Container) ? $"spec.initContainers{{{news.Container}}}"
            : news.Pod.Pod.Spec.EphemeralContainers.Any(c => c.Name == news.Container) ? $"spec.ephemeralContainers{{{news.Container}}}"
            : $"spec.containers{{{news.Container}}}";
        return _sent[key] = new Event
        {
            Metadata = new ObjectMeta
            {
                Name = string.Create(CultureInfo.InvariantCulture, $"{news.Pod.Name}.{_lastName:x16}"),
                Namespace = news.Pod.Namespace,
            },
            InvolvedObject = new ObjectReference
            {
                ApiVersion = "v1",
                Kind = "Pod",
                Namespace = news.Pod.Namespace,
                Name = news.Pod.Name,
                Uid = news.Pod.Uid.Value,
                FieldPath = path,
            },
            Reason = news.Reason,
            Message = news.Message,
            Type = news.Warning ? "Warning" : "Normal",
            Source = new EventSource { Component = "kubelet", Host = node },
            ReportingComponent = "kubelet",
            ReportingInstance = node,
            FirstTimestamp = now,
            LastTimestamp = now,
            Count = 1,
        };
    }
}
