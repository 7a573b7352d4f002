using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>The result of one metric of an autoscaler.</summary>
/// <param name="Name">The metric's name in events.</param>
/// <param name="Failure">Reason for the condition if the metric has no proposal.</param>
internal sealed record MetricOutcome(ReplicaProposal Proposal, MetricStatus Status, string Name, string Failure);

/// <summary>
/// Reads the metrics of an autoscaler from the metrics APIs. Hive serves <c>metrics.k8s.io</c>
/// itself; other programs may provide <c>custom.metrics.k8s.io</c> and
/// <c>external.metrics.k8s.io</c>.
/// </summary>
/// <param name="ask">Returns the API server's answer for a path. Null while it is pending.</param>
internal sealed class MetricSources(IView view, Func<string, ApiAnswer?> ask, string ns, ScaleTarget target, ReplicaCalculator calculator)
{
    private const string Custom = "/apis/custom.metrics.k8s.io/v1beta1", External = "/apis/external.metrics.k8s.io/v1beta1",
        Resource = "/apis/metrics.k8s.io/v1beta1";

    /// <summary>Null while an answer is pending.</summary>
    public MetricOutcome? Read(MetricSpec metric) => metric switch
    {
        { Type: MetricSourceType.Resource, Resource: { } source } => ReadResource(source.Name, "", source.Target, $"{source.Name} resource",
            current => new MetricStatus
            {
                Type = metric.Type,
                Resource = new ResourceMetricStatus { Name = source.Name, Current = current },
            }),
        { Type: MetricSourceType.ContainerResource, ContainerResource: { } source } => ReadResource(source.Name, source.Container,
            source.Target, $"{source.Name} container resource",
            current => new MetricStatus
            {
                Type = metric.Type,
                ContainerResource = new ContainerResourceMetricStatus
                {
                    Name = source.Name,
                    Container = source.Container,
                    Current = current,
                },
            }),
        { Type: MetricSourceType.Pods, Pods: { } source } => ReadPods(source),
        { Type: MetricSourceType.Object, Object: { } source } => ReadObject(source),
        { Type: MetricSourceType.External, External: { } source } => ReadExternal(source),
        _ => new MetricOutcome(ReplicaProposal.Failed($"unknown metric source type \"{metric.Type}\""), new MetricStatus
        {
            Type = metric.Type,
        }, metric.Type, "InvalidMetricSourceType"),
    };

    private MetricOutcome? ReadResource(
        string resource, string container, MetricTarget wanted, string name, Func<MetricValueStatus, MetricStatus> status)
    {
        if (ask($"{Resource}/namespaces/{ns}/pods") is not { } answer) return null;
        ReplicaProposal proposal;
        if (!answer.TryRead(out var items, out string error))
        {
            proposal = ReplicaProposal.Failed(
                $"unable to get metrics for resource {resource}: unable to fetch metrics from resource metrics API: {error}");
        }
        else if (SamplesOf(items, resource, container) is not { Count: > 0 } samples)
        {
            proposal = ReplicaProposal.Failed(
                $"unable to get metrics for resource {resource}: no metrics returned from resource metrics API");
        }
        else if (wanted.AverageValue is { } average) proposal = calculator.ByAverage(resource, average.MilliValue, samples);
        else proposal = calculator.ByUtilization(resource, container, wanted.AverageUtilization ?? 100, samples);
        if (proposal.Error.Length > 0) proposal = ReplicaProposal.Failed($"failed to get {resource} utilization: {proposal.Error}");
        string shown = wanted.AverageValue is null ? $"{name} utilization (percentage of request)" : name;
        return new MetricOutcome(proposal, status(proposal.Current), shown,
            container.Length > 0 ? "FailedGetContainerResourceMetric" : "FailedGetResourceMetric");
    }

    private MetricOutcome? ReadPods(PodsMetricSource source)
    {
        string path =
            $"{Custom}/namespaces/{ns}/pods/%2A/{Segment(source.Metric.Name)}?labelSelector={Uri.EscapeDataString(target.Replicas.Selector)}{Selector("&metricLabelSelector=", source.Metric)}";
        if (ask(path) is not { } answer) return null;
        ReplicaProposal proposal;
        if (!answer.TryRead(out var items, out string error))
        {
            proposal = ReplicaProposal.Failed(
                $"unable to get metric {source.Metric.Name}: unable to fetch metrics from custom metrics API: {error}");
        }
        else proposal = calculator.ByAverage("", (source.Target.AverageValue ?? default).MilliValue, ValuesOf(items));
        var status = new MetricStatus
        {
            Type = MetricSourceType.Pods,
            Pods = new PodsMetricStatus { Metric = source.Metric, Current = proposal.Current },
        };
        return new MetricOutcome(proposal, status, $"pods metric {source.Metric.Name}", "FailedGetPodsMetric");
    }

    private MetricOutcome? ReadObject(ObjectMetricSource source)
    {
        var described = source.DescribedObject;
        string resource = view.TryFindResource(described.ApiVersion, described.Kind, out string known, out _)
            ? known
            : described.Kind.ToLowerInvariant() + "s";
        string path =
            $"{Custom}/namespaces/{ns}/{Segment(resource)}/{Segment(described.Name)}/{Segment(source.Metric.Name)}{Selector("?metricLabelSelector=", source.Metric)}";
        if (ask(path) is not { } answer) return null;
        var proposal = answer.TryRead(out var items, out string error) ? OfTotal(items, source.Target)
            : ReplicaProposal.Failed(
                $"unable to get metric {source.Metric.Name}: {described.Kind} on {ns} {described.Name}/unable to fetch metrics from custom metrics API: {error}");
        var status = new MetricStatus
        {
            Type = MetricSourceType.Object,
            Object = new ObjectMetricStatus { Metric = source.Metric, DescribedObject = described, Current = proposal.Current },
        };
        return new MetricOutcome(proposal, status, $"{described.Kind} metric {source.Metric.Name}", "FailedGetObjectMetric");
    }

    private MetricOutcome? ReadExternal(ExternalMetricSource source)
    {
        if (ask($"{External}/namespaces/{ns}/{Segment(source.Metric.Name)}{Selector("?labelSelector=", source.Metric)}") is not { } answer)
        {
            return null;
        }
        var proposal = answer.TryRead(out var items, out string error) ? OfTotal(items, source.Target)
            : ReplicaProposal.Failed(
                $"unable to get external metric {ns}/{source.Metric.Name}: unable to fetch metrics from external metrics API: {error}");
        var status = new MetricStatus
        {
            Type = MetricSourceType.External,
            External = new ExternalMetricStatus { Metric = source.Metric, Current = proposal.Current },
        };
        return new MetricOutcome(proposal, status, $"external metric {source.Metric.Name}", "FailedGetExternalMetric");
    }

    private ReplicaProposal OfTotal(JsonArray items, MetricTarget wanted)
    {
        if (items.Count == 0) return ReplicaProposal.Failed("no metrics returned from the metrics API");
        long total = items.Sum(item => Milli(item?["value"]));
        return wanted.AverageValue is { } share
            ? calculator.ByShare(total, share.MilliValue, target.Replicas.Present)
            : calculator.ByValue(total, (wanted.Value ?? default).MilliValue);
    }

    /// <summary>
    /// The resource usage of each pod, or of one container in each pod. Pods with incomplete data
    /// are left out.
    /// </summary>
    private static Dictionary<string, PodSample> SamplesOf(JsonArray items, string resource, string container)
    {
        var samples = new Dictionary<string, PodSample>(StringComparer.Ordinal);
        foreach (var item in items)
        {
            var containers = (item?["containers"] as JsonArray ?? []).Where(
                one => container.Length == 0 || (string?)one?["name"] == container).ToList();
            if (containers.Count == 0 || containers.Any(one => one?["usage"]?[resource] is null)) continue;
            Time.TryParse((string?)item!["timestamp"] ?? "", out var at);
            samples[(string?)item["metadata"]?["name"] ?? ""] = new PodSample(containers.Sum(one => Milli(one!["usage"]![resource])), at,
                SecondsOf((string?)item["window"]));
        }
        return samples;
    }

    private static Dictionary<string, PodSample> ValuesOf(JsonArray items)
    {
        var samples = new Dictionary<string, PodSample>(StringComparer.Ordinal);
        foreach (var item in items) samples[(string?)item?["describedObject"]?["name"] ?? ""] = new PodSample(Milli(item?["value"]));
        return samples;
    }

    /// <summary>
    /// One element of a path. The API server is called with full permissions, so a name from a user
    /// must not lead to another path. An unsafe name is replaced by one that does not exist.
    /// </summary>
    private static string Segment(string name) =>
        name.Trim('.').Length == 0 || name.AsSpan().ContainsAny("/\\%") ? "-" : Uri.EscapeDataString(name);

    private static long Milli(JsonNode? value) => Quantity.TryParse(value?.ToString() ?? "", out var quantity) ? quantity.MilliValue : 0;

    private static long SecondsOf(string? window) =>
        window is not null && Duration.TryParse(window, out var duration) ? duration.Nanoseconds / 1_000_000_000 : 0;

    private static string Selector(string parameter, MetricIdentifier metric) =>
        metric.Selector is not null && LabelQuery.TryCompile(metric.Selector, out var query) && !query.MatchesEverything
            ? parameter + Uri.EscapeDataString(query.ToString())
            : "";
}
