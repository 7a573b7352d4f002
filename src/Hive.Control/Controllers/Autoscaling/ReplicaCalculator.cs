using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Control.Controllers;

/// <summary>
/// Kubernetes' rules for the number of replicas that a metric requires. Pods that have failed or
/// are being deleted do not count. For pods that are not ready or have no sample, the value with
/// the smallest effect is assumed.
/// </summary>
/// <param name="pods">The pods of the target.</param>
/// <param name="current">The current number of requested replicas.</param>
public sealed class ReplicaCalculator(IReadOnlyList<Pod> pods, int current, ScaleTolerance tolerance, Stamp now)
{
    /// <summary>
    /// Starting a pod uses processor time. During this time after its start, a sample counts only
    /// if the pod was ready for the whole measurement.
    /// </summary>
    private const long StartSeconds = 300;

    /// <summary>A pod that became unready within this time after its start was never ready.</summary>
    private const long FirstReadinessSeconds = 30;

    private const string Cpu = "cpu";

    private sealed class Groups
    {
        public int Ready { get; set; }
        public List<string> Unready { get; } = [];
        public List<string> Missing { get; } = [];
        public List<string> Ignored { get; } = [];
    }

    /// <summary>Resource usage in percent of the pods' requests.</summary>
    /// <param name="container">Use only this container. Empty: all containers.</param>
    public ReplicaProposal ByUtilization(string resource, string container, int percent, IReadOnlyDictionary<string, PodSample> samples)
    {
        var requests = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var pod in pods)
        {
            if (RequestOf(pod, resource, container, out long request) is { } error) return ReplicaProposal.Failed(error);
            requests[pod.Name] = request;
        }
        long full = Math.Max(100, percent);
        return Of(resource, samples, pod => requests[pod] * full / 100, counted =>
        {
            long used = 0, requested = 0;
            foreach (var (pod, milli) in counted)
            {
                used += milli;
                requested += requests[pod];
            }
            if (requested == 0) return null;
            int utilization = (int)(used * 100 / requested);
            var status = new MetricValueStatus
            {
                AverageUtilization = utilization,
                AverageValue = Quantity.FromMilli(used / counted.Count),
            };
            return ((double)utilization / percent, status);
        });
    }

    /// <summary>The average value of a metric over all pods.</summary>
    /// <param name="resource">The resource, if the metric is a resource usage. Otherwise empty.</param>
    public ReplicaProposal ByAverage(string resource, long targetMilli, IReadOnlyDictionary<string, PodSample> samples) =>
        Of(resource, samples, _ => targetMilli, counted =>
        {
            long average = counted.Values.Sum() / counted.Count;
            return ((double)average / targetMilli, new MetricValueStatus { AverageValue = Quantity.FromMilli(average) });
        });

    /// <summary>One value for all pods together, which should stay near the target.</summary>
    public ReplicaProposal ByValue(long milli, long targetMilli)
    {
        double ratio = (double)milli / targetMilli;
        int ready = pods.Count(pod => pod.Status.Phase == PodPhase.Running && PodStatuses.IsReady(pod));
        int wanted = current == 0 ? Ceiling(ratio) : tolerance.Covers(ratio) ? current : Ceiling(ratio * ready);
        return new ReplicaProposal(wanted, new MetricValueStatus { Value = Quantity.FromMilli(milli) });
    }

    /// <summary>One value for all pods together. The target is the share of each pod.</summary>
    /// <param name="present">Number of existing replicas.</param>
    public ReplicaProposal ByShare(long milli, long targetMilli, int present)
    {
        int wanted = present > 0 && tolerance.Covers((double)milli / ((double)targetMilli * present))
            ? present
            : Ceiling((double)milli / targetMilli);
        return new ReplicaProposal(wanted, new MetricValueStatus
        {
            AverageValue = Quantity.FromMilli(present == 0 ? milli : (long)Math.Ceiling((double)milli / present)),
        });
    }

    /// <param name="full">The assumed value of a pod without a sample if the number of replicas
    /// would shrink.</param>
    /// <param name="measure">Computes the ratio of current to target value from the samples. Null
    /// if they cannot be compared.</param>
    private ReplicaProposal Of(
        string resource, IReadOnlyDictionary<string, PodSample> samples, Func<string, long> full,
        Func<Dictionary<string, long>, (double Ratio, MetricValueStatus Status)?> measure)
    {
        if (pods.Count == 0) return ReplicaProposal.Failed("no pods returned by selector while calculating replica count");
        var groups = Group(resource, samples);
        var counted = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var pod in pods)
        {
            if (samples.TryGetValue(pod.Name, out var sample)) counted[pod.Name] = sample.Milli;
        }
        foreach (string pod in groups.Unready.Concat(groups.Ignored)) counted.Remove(pod);
        if (counted.Count == 0) return ReplicaProposal.Failed("did not receive metrics for targeted pods (pods might be unready)");
        if (measure(counted) is not var (ratio, status)) return ReplicaProposal.Failed("no metrics returned matched known pods");

        bool growsWithUnready = groups.Unready.Count > 0 && ratio > 1;
        if (!growsWithUnready && groups.Missing.Count == 0)
        {
            return new ReplicaProposal(tolerance.Covers(ratio) ? current : Ceiling(ratio * groups.Ready), status);
        }

        // Missing samples count against the change: as idle if the number would grow, and as fully used if it would shrink.
        foreach (string pod in groups.Missing)
        {
            if (ratio < 1) counted[pod] = full(pod);
            else if (ratio > 1) counted[pod] = 0;
        }
        if (growsWithUnready)
        {
            foreach (string pod in groups.Unready) counted[pod] = 0;
        }
        double again = measure(counted)!.Value.Ratio;
        int wanted = Ceiling(again * counted.Count);
        bool turns = (ratio < 1 && (again > 1 || wanted > current)) || (ratio > 1 && (again < 1 || wanted < current));
        return new ReplicaProposal(turns || tolerance.Covers(again) ? current : wanted, status);
    }

    private Groups Group(string resource, IReadOnlyDictionary<string, PodSample> samples)
    {
        var groups = new Groups();
        foreach (var pod in pods)
        {
            if (pod.Metadata.DeletionTimestamp is not null || pod.Status.Phase == PodPhase.Failed) groups.Ignored.Add(pod.Name);
            else if (pod.Status.Phase == PodPhase.Pending) groups.Unready.Add(pod.Name);
            else if (!samples.TryGetValue(pod.Name, out var sample)) groups.Missing.Add(pod.Name);
            else if (resource == Cpu && IsStarting(pod, sample)) groups.Unready.Add(pod.Name);
            else groups.Ready++;
        }
        return groups;
    }

    private bool IsStarting(Pod pod, PodSample sample)
    {
        if (PodRules.Condition(pod, PodConditionType.Ready) is not { } ready || pod.Status.StartTime is not { } started) return true;
        bool isReady = ready.Status != ConditionStatus.False;
        var since = ready.LastTransitionTime ?? default;
        if (Timers.IsFromWrongClock(started > since ? started : since, now.Wall.ToTime())) return !isReady;
        if (!now.HasReached(started.AddSeconds(StartSeconds))) return !isReady || sample.At < since.AddSeconds(sample.WindowSeconds);
        return !isReady && started.AddSeconds(FirstReadinessSeconds) > since;
    }

    /// <summary>Returns an error if a container has no request for the resource.</summary>
    private static string? RequestOf(Pod pod, string resource, string container, out long request)
    {
        request = 0;
        if (container.Length == 0 && pod.Spec.Resources?.Requests.Count > 0)
        {
            request = PodResources.Requests(pod.Spec).GetValueOrDefault(resource).MilliValue;
            return request > 0 ? null : $"missing pod-level request for {resource} in Pod {pod.Name}";
        }
        var all = pod.Spec.Containers.Concat(pod.Spec.InitContainers.Where(init => init.RestartPolicy == ContainerRestartPolicy.Always))
            .ToList();
        if (container.Length > 0 && all.All(one => one.Name != container)) return $"container {container} not found in Pod {pod.Name}";
        foreach (var one in all)
        {
            if (container.Length > 0 && one.Name != container) continue;
            if (!one.Resources.Requests.TryGetValue(resource, out var amount))
            {
                return $"{MessageParts.MissingRequest} for {resource} in container {one.Name} of Pod {pod.Name}";
            }
            request += amount.MilliValue;
        }
        return null;
    }

    private static int Ceiling(double replicas) => (int)Math.Min(int.MaxValue, Math.Ceiling(replicas));
}
