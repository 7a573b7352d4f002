namespace Hive.Objects;

/// <summary>Validates one metric of an autoscaler.</summary>
internal static class MetricValidation
{
    internal static void Validate(MetricSpec metric, string path, FieldErrors errors)
    {
        if (metric.Type.Length == 0) return;
        errors.OneOf($"{path}.type", metric.Type, MetricSourceType.ContainerResource, MetricSourceType.External, MetricSourceType.Object,
            MetricSourceType.Pods, MetricSourceType.Resource);
        (string Name, MetricTarget? Target, MetricIdentifier? Metric)[] sources =
        [
            ("object", metric.Object?.Target, metric.Object?.Metric), ("pods", metric.Pods?.Target, metric.Pods?.Metric),
            ("resource", metric.Resource?.Target, null), ("containerResource", metric.ContainerResource?.Target, null),
            ("external", metric.External?.Target, metric.External?.Metric),
        ];
        foreach (var (name, target, identifier) in sources)
        {
            var isExpected = name.Equals(metric.Type, StringComparison.OrdinalIgnoreCase);
            if (target is null && isExpected) errors.Required($"{path}.{name}", "must populate information for the given metric source");
            if (target is null) continue;
            if (!isExpected) errors.Forbidden($"{path}.{name}", "must populate the given metric source only");
            errors.Syntax($"{path}.{name}.metric.name", identifier?.Name, Names.PathSegment);
            Target(name, target, $"{path}.{name}.target", errors);
        }
        if (metric.Object is { } described) Reference(described.DescribedObject, $"{path}.object.describedObject", errors);
        if (metric.ContainerResource is not { } ofContainer) return;
        errors.Optional($"{path}.containerResource.name", ofContainer.Name, ResourceAmounts.ContainerName);
        errors.Optional($"{path}.containerResource.container", ofContainer.Container, Names.Label);
    }

    internal static void Reference(CrossVersionObjectReference reference, string path, FieldErrors errors)
    {
        errors.Syntax($"{path}.apiVersion", reference.ApiVersion, text => text.AsSpan().Count('/') > 1 ? "must be GROUP/VERSION" : null);
        errors.Syntax($"{path}.kind", reference.Kind, Names.PathSegment);
        errors.Syntax($"{path}.name", reference.Name, Names.PathSegment);
    }

    private static void Target(string source, MetricTarget target, string path, FieldErrors errors)
    {
        if (target.Value is { Sign: <= 0 }) errors.Invalid($"{path}.value", target.Value, "must be positive");
        if (target.AverageValue is { Sign: <= 0 }) errors.Invalid($"{path}.averageValue", target.AverageValue, "must be positive");
        errors.Positive($"{path}.averageUtilization", target.AverageUtilization);
        switch (source, target)
        {
            case ("resource" or "containerResource", { AverageUtilization: null, AverageValue: null }):
                errors.Required($"{path}.averageUtilization", "must set either a target raw value or a target utilization");
                break;
            case ("resource" or "containerResource", { AverageUtilization: not null, AverageValue: not null }):
                errors.Forbidden($"{path}.averageValue", "may not set both a target raw value and a target utilization");
                break;
            case ("pods", { AverageValue: null }):
                errors.Required($"{path}.averageValue", "must specify a positive target averageValue");
                break;
            case ("object" or "external", { Value: null, AverageValue: null }):
                errors.Required($"{path}.averageValue", "must set either a target value or averageValue");
                break;
            case ("external", { Value: not null, AverageValue: not null }):
                errors.Forbidden($"{path}.value", "may not set both a target value for metric and a per-pod target");
                break;
        }
    }
}
