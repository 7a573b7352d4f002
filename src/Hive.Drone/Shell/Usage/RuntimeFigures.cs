using System.Collections.Concurrent;
using System.Diagnostics;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;

namespace Hive.Drone.Shell;

/// <summary>
/// Measures what the drone does with its container runtime, under the names of a kubelet.
/// </summary>
internal sealed class RuntimeFigures : IMetricsSource
{
    private const string Total = "kubelet_runtime_operations_total", Errors = "kubelet_runtime_operations_errors_total",
        Durations = "kubelet_runtime_operations_duration_seconds";
    private const string Steps = "kubelet_pod_worker_duration_seconds", Mounts = "storage_operation_duration_seconds";
    private const string List = "list_containers";

    private sealed class Line
    {
        public long Errors;
        public readonly DurationHistogram Durations = Histogram();
    }

    private readonly ConcurrentDictionary<string, Line> _operations = new(StringComparer.Ordinal);
    private readonly DurationHistogram _lists = Histogram(), _listIntervals = Histogram(), _podStarts = Histogram();

    /// <summary>When the first order for a pod came that has no container yet.</summary>
    private readonly ConcurrentDictionary<PodUid, long> _begun = new();
    private readonly DurationHistogram _steps = Histogram(), _mounts = Histogram(), _failedMounts = Histogram();
    private long _lastList, _goodLists;

    public ProbeFigures Probes { get; } = new();

    /// <summary>True once the drone's loop has been given a list of containers.</summary>
    public bool HasListed => Volatile.Read(ref _goodLists) > 1;

    /// <summary>Measures an order if it is an operation of the runtime.</summary>
    public async Task<OrderOutcome> MeasureAsync(Order order, Func<Task<OrderOutcome>> carry)
    {
        long now = Stopwatch.GetTimestamp();
        if (order is Order.StartSandbox { Attempt: 0 } or Order.PrepareVolume) _begun.TryAdd(order.Pod, now);
        OrderOutcome outcome = await carry();
        if (NameOf(order) is { } name) Add(name, Stopwatch.GetElapsedTime(now), outcome.Result != OrderResult.Done);
        TimeSpan took = Stopwatch.GetElapsedTime(now);
        if (order is Order.Probe probe) Probes.Add(probe, outcome.Result, took);
        else _steps.Observe(took);
        if (order is Order.PrepareVolume) (outcome.Result == OrderResult.Done ? _mounts : _failedMounts).Observe(took);
        if (order is Order.CleanUp) Probes.Forget(order.Pod);
        if (order is Order.CleanUp) _begun.TryRemove(order.Pod, out _);
        bool started = order is Order.StartContainer { Attempt: 0 } start && outcome.Result == OrderResult.Done
            && start.Container.Name == start.Of.Pod.Spec.Containers[^1].Name;
        if (started && _begun.TryRemove(order.Pod, out long begun)) _podStarts.Observe(Stopwatch.GetElapsedTime(begun));
        return outcome;
    }

    /// <summary>The drone has asked the runtime for all containers.</summary>
    /// <param name="began">Timestamp of the request.</param>
    public void Listed(long began, bool failed)
    {
        TimeSpan took = Stopwatch.GetElapsedTime(began);
        Add(List, took, failed);
        _lists.Observe(took);
        if (!failed) Interlocked.Increment(ref _goodLists);
        long last = Interlocked.Exchange(ref _lastList, began);
        if (last != 0) _listIntervals.Observe(Stopwatch.GetElapsedTime(last, began));
    }

    public void Write(MetricsText text)
    {
        KeyValuePair<string, Line>[] operations = [.. _operations.ToArray().OrderBy(operation => operation.Key, StringComparer.Ordinal)];
        text.Family(Total, "counter", "Operations of the container runtime.");
        foreach ((string name, Line line) in operations)
        {
            text.Sample(Total, LabelOf(name), line.Durations.CountUpTo(line.Durations.BoundCount));
        }
        text.Family(Errors, "counter", "Operations of the container runtime that failed.");
        foreach ((string name, Line line) in operations) text.Sample(Errors, LabelOf(name), Volatile.Read(ref line.Errors));
        text.Family(Durations, "histogram", "How long operations of the container runtime took.");
        foreach ((string name, Line line) in operations) text.Histogram(Durations, LabelOf(name), line.Durations);
        Single("kubelet_pod_start_duration_seconds",
            "Time from the first step of a pod's start until its last container was started.", _podStarts);
        Single("kubelet_pleg_relist_duration_seconds", "How long it took to list all containers, which is done to notice changes.", _lists);
        Single("kubelet_pleg_relist_interval_seconds", "Time between two such lists.", _listIntervals);
        text.Family(Steps, "histogram", "How long one step for a pod took, such as a pull, a start or a stop.");
        text.Histogram(Steps, "operation_type=\"sync\"", _steps);
        text.Family(Mounts, "histogram", "How long it took to prepare or update a volume.");
        text.Histogram(Mounts, "operation_name=\"volume_mount\",status=\"success\"", _mounts);
        text.Histogram(Mounts, "operation_name=\"volume_mount\",status=\"fail-unknown\"", _failedMounts);

        void Single(string name, string help, DurationHistogram durations)
        {
            text.Family(name, "histogram", help);
            text.Histogram(name, "", durations);
        }
    }

    private void Add(string name, TimeSpan took, bool failed)
    {
        Line line = _operations.GetOrAdd(name, static _ => new Line());
        line.Durations.Observe(took);
        if (failed) Interlocked.Increment(ref line.Errors);
    }

    private static string? NameOf(Order order) => order switch
    {
        Order.EnsureImage { Pull: true } => "pull_image",
        Order.StartSandbox => "run_podsandbox",
        Order.StopSandbox => "stop_podsandbox",
        Order.StartContainer => "start_container",
        Order.StopContainer => "stop_container",
        Order.Remove => "remove_container",
        _ => null,
    };

    private static string LabelOf(string operation) => $"operation_type=\"{operation}\"";

    private static DurationHistogram Histogram() => DurationHistogram.Doubling(TimeSpan.FromMilliseconds(5), 15);
}
