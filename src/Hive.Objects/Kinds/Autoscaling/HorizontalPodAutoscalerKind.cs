using System.Globalization;

namespace Hive.Objects;

/// <summary>Autoscalers in version v2, in which they are stored.</summary>
internal sealed class HorizontalPodAutoscalerKind : KindDefinition<HorizontalPodAutoscaler>
{
    internal const int DefaultUtilization = 80;
    private const int MaxWindowSeconds = 3600;
    private const int MaxPeriodSeconds = 1800;
    private const int ShownMetrics = 2;
    public HorizontalPodAutoscalerKind() : base("horizontalpodautoscalers")
    {
        ShortNames = ["hpa"];
        Categories = ["all"];
        SubResources = [SubResource.Status("HorizontalPodAutoscaler")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns => AutoscalerColumns;

    /// <summary>The columns of both versions.</summary>
    internal static IReadOnlyList<TableColumnDefinition> AutoscalerColumns { get; } =
    [
        Column("Name"), Column("Reference", description: "The object that is scaled."),
        Column("Targets", description: "Current and wanted values."), Column("MinPods"), Column("MaxPods"),
        Column("Replicas", description: "The current number of replicas."), Column("Age"),
    ];

    protected override HorizontalPodAutoscaler Default(HorizontalPodAutoscaler item)
    {
        var spec = item.Spec;
        if (spec.Metrics.Count == 0)
        {
            var target = new MetricTarget { Type = MetricTargetType.Utilization, AverageUtilization = DefaultUtilization };
            spec = spec with
            {
                Metrics = [new MetricSpec
                {
                    Type = MetricSourceType.Resource,
                    Resource = new ResourceMetricSource { Name = "cpu", Target = target },
                }],
            };
        }
        if (spec.Behavior is { } behavior)
        {
            spec = spec with
            {
                Behavior = new HorizontalPodAutoscalerBehavior
                {
                    ScaleUp = ScaleUp(behavior.ScaleUp),
                    ScaleDown = ScaleDown(behavior.ScaleDown),
                },
            };
        }
        return item with { Spec = spec };
    }

    protected override void Validate(HorizontalPodAutoscaler item, FieldErrors errors)
    {
        var spec = item.Spec;
        if (spec.MinReplicas is < 1) errors.Invalid("spec.minReplicas", spec.MinReplicas, "must be greater than or equal to 1");
        if (spec.MinReplicas == 0 && !spec.Metrics.Any(metric => metric.Type is "Object" or "External"))
        {
            errors.Forbidden("spec.metrics", "must specify at least one Object or External metric to support scaling to zero replicas");
        }
        if (spec.MaxReplicas < 1) errors.Invalid("spec.maxReplicas", spec.MaxReplicas, "must be greater than 0");
        else if (spec.MaxReplicas < spec.MinReplicas)
        {
            errors.Invalid("spec.maxReplicas", spec.MaxReplicas, "must be greater than or equal to `minReplicas`");
        }
        MetricValidation.Reference(spec.ScaleTargetRef, "spec.scaleTargetRef", errors);
        foreach (var (metric, at) in spec.Metrics.At("spec.metrics")) MetricValidation.Validate(metric, at, errors);
        Rules(spec.Behavior?.ScaleUp, "spec.behavior.scaleUp", errors);
        Rules(spec.Behavior?.ScaleDown, "spec.behavior.scaleDown", errors);
    }

    /// <summary>Kubernetes 1.34 refuses such a target, but earlier releases of Hive accepted it.</summary>
    protected override IEnumerable<string> Warnings(HorizontalPodAutoscaler item) =>
        item.Spec.ScaleTargetRef is { Kind: not "ReplicationController" } target && target.ApiVersion.IndexOf('/') <= 0
            ? ["spec.scaleTargetRef.apiVersion: the autoscaler finds its target only with an API group, such as apps/v1"]
            : [];

    protected override void ValidateStatus(HorizontalPodAutoscaler item, FieldErrors errors) => WorkloadStatus.Counts(item.Status, errors);

    protected override void Fill(TableCells cells, HorizontalPodAutoscaler item, Time now) =>
        cells.Text(item.Metadata.Name)
            .Text($"{item.Spec.ScaleTargetRef.Kind}/{item.Spec.ScaleTargetRef.Name}")
            .Text(Targets(item))
            .Text(item.Spec.MinReplicas?.ToString(CultureInfo.InvariantCulture) ?? "<unset>")
            .Number(item.Spec.MaxReplicas)
            .Number(item.Status.CurrentReplicas)
            .Age(item, now);

    // Scale up at once, by 4 pods or by 100 % within 15 s, whichever is more.
    private static HPAScalingRules ScaleUp(HPAScalingRules? rules) => (rules ?? new HPAScalingRules()) with
    {
        StabilizationWindowSeconds = rules?.StabilizationWindowSeconds ?? 0,
        SelectPolicy = rules?.SelectPolicy ?? ScalingPolicySelect.Max,
        Policies = rules is { Policies.Count: > 0 } ? rules.Policies :
        [
            new HPAScalingPolicy { Type = HPAScalingPolicyType.Pods, Value = 4, PeriodSeconds = 15 },
            new HPAScalingPolicy { Type = HPAScalingPolicyType.Percent, Value = 100, PeriodSeconds = 15 },
        ],
    };

    private static HPAScalingRules ScaleDown(HPAScalingRules? rules) => (rules ?? new HPAScalingRules()) with
    {
        SelectPolicy = rules?.SelectPolicy ?? ScalingPolicySelect.Max,
        Policies = rules is { Policies.Count: > 0 }
            ? rules.Policies
            : [new HPAScalingPolicy { Type = HPAScalingPolicyType.Percent, Value = 100, PeriodSeconds = 15 }],
    };

    private static void Rules(HPAScalingRules? rules, string field, FieldErrors errors)
    {
        if (rules is null) return;
        errors.OneOf($"{field}.selectPolicy", rules.SelectPolicy, ScalingPolicySelect.Disabled, ScalingPolicySelect.Max,
            ScalingPolicySelect.Min);
        errors.NotNegative($"{field}.tolerance", rules.Tolerance);
        if (rules.StabilizationWindowSeconds is < 0)
        {
            errors.Invalid($"{field}.stabilizationWindowSeconds", rules.StabilizationWindowSeconds,
                "must be greater than or equal to zero");
        }
        if (rules.StabilizationWindowSeconds > MaxWindowSeconds)
        {
            errors.Invalid($"{field}.stabilizationWindowSeconds", rules.StabilizationWindowSeconds,
                $"must be less than or equal to {MaxWindowSeconds}");
        }
        for (var i = 0; i < rules.Policies.Count; i++)
        {
            var policy = rules.Policies[i];
            var at = PodValidation.Item($"{field}.policies", i);
            if (policy.Value <= 0) errors.Invalid($"{at}.value", policy.Value, "must be greater than zero");
            if (policy.PeriodSeconds <= 0) errors.Invalid($"{at}.periodSeconds", policy.PeriodSeconds, "must be greater than zero");
            if (policy.PeriodSeconds > MaxPeriodSeconds)
            {
                errors.Invalid($"{at}.periodSeconds", policy.PeriodSeconds, $"must be less than or equal to {MaxPeriodSeconds}");
            }
        }
    }

    private static string Targets(HorizontalPodAutoscaler item)
    {
        if (item.Spec.Metrics.Count == 0) return "<none>";
        var texts = item.Spec.Metrics.Take(ShownMetrics)
            .Select((metric, i) => Target(metric, i < item.Status.CurrentMetrics.Count ? item.Status.CurrentMetrics[i] : null));
        var text = string.Join(", ", texts);
        return item.Spec.Metrics.Count <= ShownMetrics
            ? text
            : string.Create(CultureInfo.InvariantCulture, $"{text} + {item.Spec.Metrics.Count - ShownMetrics} more...");
    }

    private static string Target(MetricSpec metric, MetricStatus? status)
    {
        var wanted = metric.Object?.Target ?? metric.Pods?.Target ?? metric.Resource?.Target ?? metric.ContainerResource?.Target
            ?? metric.External?.Target ?? new MetricTarget();
        var current = status?.Object?.Current ?? status?.Pods?.Current ?? status?.Resource?.Current ?? status?.ContainerResource?.Current
            ?? status?.External?.Current;
        var name = metric.Resource?.Name ?? metric.ContainerResource?.Name;
        var prefix = name is null ? "" : $"{name}: ";
        if (wanted.AverageUtilization is { } percent)
        {
            return string.Create(CultureInfo.InvariantCulture,
                $"{prefix}{(current?.AverageUtilization is { } used ? $"{used}%" : "<unknown>")}/{percent}%");
        }
        if (wanted.AverageValue is { } average)
        {
            return $"{prefix}{current?.AverageValue?.ToString() ?? "<unknown>"}/{average}{(name is null && metric.Pods is null ? " (avg)" : "")}";
        }
        return $"{prefix}{current?.Value?.ToString() ?? "<unknown>"}/{wanted.Value}";
    }
}
