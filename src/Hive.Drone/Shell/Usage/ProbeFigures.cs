using System.Collections.Concurrent;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;

namespace Hive.Drone.Shell;

/// <summary>The results and durations of probes, for <c>/metrics/probes</c>.</summary>
internal sealed class ProbeFigures
{
    private const string Total = "prober_probe_total", Durations = "prober_probe_duration_seconds";
    private readonly ConcurrentDictionary<(PodUid Pod, string Container, ProbeKind Kind), Line> _lines = new();

    public void Add(Order.Probe probe, OrderResult result, TimeSpan took)
    {
        Line line = _lines.GetOrAdd((probe.Pod, probe.Container, probe.Kind), static _ => new Line());
        line.Results.AddOrUpdate(result switch { OrderResult.Done => "successful", OrderResult.Refused => "failed", _ => "unknown" },
            1, static (_, count) => count + 1);
        line.Durations.Observe(took);
    }

    public void Forget(PodUid pod)
    {
        foreach (var key in _lines.Keys.Where(key => key.Pod == pod)) _lines.TryRemove(key, out _);
    }

    public void Write(MetricsText text, IEnumerable<PodView> pods)
    {
        // A pod that is being deleted may have the name of its successor, and Prometheus refuses equal labels.
        (string Labels, PodUid Uid, Line Line)[] lines =
        [
            .. from pod in pods.Select(view => view.Desired).OfType<Desired.DesiredPod>().OrderBy(pod => pod.Deleting)
                   .DistinctBy(pod => (pod.Namespace, pod.Name))
               join entry in _lines on pod.Uid equals entry.Key.Pod
               select ($"container={MetricsText.Quoted(entry.Key.Container)},namespace={MetricsText.Quoted(pod.Namespace)},"
                   + $"pod={MetricsText.Quoted(pod.Name)},probe_type=\"{entry.Key.Kind}\"", pod.Uid, entry.Value),
        ];
        text.Family(Total, "counter", "Probes of a container by their result.");
        foreach ((string labels, PodUid uid, Line line) in lines)
        {
            foreach ((string result, long count) in line.Results)
            {
                text.Sample(Total, $"{labels},pod_uid={MetricsText.Quoted(uid.Value)},result=\"{result}\"", count);
            }
        }
        text.Family(Durations, "histogram", "How long the probes of a container took.");
        foreach ((string labels, _, Line line) in lines) text.Histogram(Durations, labels, line.Durations);
    }

    private sealed class Line
    {
        public ConcurrentDictionary<string, long> Results { get; } = new(concurrencyLevel: 1, capacity: 3, StringComparer.Ordinal);

        public DurationHistogram Durations { get; } = DurationHistogram.Doubling(TimeSpan.FromMilliseconds(5), 12);
    }
}
