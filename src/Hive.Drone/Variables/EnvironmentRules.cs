using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Objects;

namespace Hive.Drone.Variables;

/// <summary>
/// Objects for a pod's variables and files, fetched in advance. An object that does not exist is
/// null.
/// </summary>
public sealed record VariableSources(
    SortedDictionary<string, ConfigMap?> ConfigMaps, SortedDictionary<string, Secret?> Secrets,
    ImmutableArray<Service> Services, PodFacts Facts)
{
    /// <summary>Answers a <c>fileKeyRef</c>.</summary>
    public Func<FileKeySelector, FileValue> Files { get; init; } = _ => new FileValue(null);

    public static VariableSources Empty(PodFacts facts) => new(new(StringComparer.Ordinal), new(StringComparer.Ordinal), [], facts);
}

/// <summary>Facts about the pod's location that it can request. The amounts are the node's allocatable ones.</summary>
public sealed record PodFacts(
    AddressPair PodAddress, AddressPair HostAddress, string NodeName, long NodeMilliCpu, long NodeMemoryBytes, long NodeStorageBytes = 0);

/// <summary>The variables of a container, or the reason why they are not available yet.</summary>
public sealed record EnvironmentResult(VariableSet Variables, string Problem)
{
    public static EnvironmentResult Failed(string problem) => new(new VariableSet(), problem);
}

/// <summary>
/// Builds a container's environment in Kubernetes' order: Services, then envFrom, then env. Later
/// values win.
/// </summary>
public static class EnvironmentRules
{
    /// <summary>The ConfigMaps and Secrets that the container refers to.</summary>
    public static (SortedSet<string> ConfigMaps, SortedSet<string> Secrets) References(Container container)
    {
        var maps = new SortedSet<string>(StringComparer.Ordinal);
        var secrets = new SortedSet<string>(StringComparer.Ordinal);
        foreach (EnvFromSource from in container.EnvFrom)
        {
            if (from.ConfigMapRef is { } map) maps.Add(map.Name);
            if (from.SecretRef is { } secret) secrets.Add(secret.Name);
        }
        foreach (EnvVar variable in container.Env)
        {
            if (variable.ValueFrom?.ConfigMapKeyRef is { } map) maps.Add(map.Name);
            if (variable.ValueFrom?.SecretKeyRef is { } secret) secrets.Add(secret.Name);
        }
        return (maps, secrets);
    }

    public static EnvironmentResult Build(Pod pod, Container container, VariableSources sources)
    {
        var values = new VariableSet();
        foreach ((string name, string value) in ServiceVariables.Of(sources.Services))
        {
            if (!values.TrySet(name, value)) return EnvironmentResult.Failed(VariableSet.TooLarge);
        }
        foreach (EnvFromSource from in container.EnvFrom)
        {
            if (AddAll(values, from, sources) is { } problem) return EnvironmentResult.Failed(problem);
        }
        foreach (EnvVar variable in container.Env)
        {
            string? value = null;
            if (variable.ValueFrom is { } source)
            {
                if (TryResolve(pod, container, source, sources, out value) is { } problem) return EnvironmentResult.Failed(problem);
            }
            else if (!values.TryExpand(variable.Value, out value))
            {
                return EnvironmentResult.Failed(VariableSet.TooLarge);
            }
            if (value is not null && !values.TrySet(variable.Name, value)) return EnvironmentResult.Failed(VariableSet.TooLarge);
        }
        return new EnvironmentResult(values, "");
    }

    private static string? AddAll(VariableSet values, EnvFromSource from, VariableSources sources)
    {
        if (from.ConfigMapRef is { } mapRef)
        {
            if (sources.ConfigMaps.GetValueOrDefault(mapRef.Name) is not { } map)
            {
                return mapRef.Optional == true ? null : $"configmap \"{mapRef.Name}\" not found";
            }
            foreach ((string key, string value) in map.Data)
            {
                if (!TryAddNamed(values, from.Prefix + key, value)) return VariableSet.TooLarge;
            }
        }
        if (from.SecretRef is { } secretRef)
        {
            if (sources.Secrets.GetValueOrDefault(secretRef.Name) is not { } secret)
            {
                return secretRef.Optional == true ? null : $"secret \"{secretRef.Name}\" not found";
            }
            foreach ((string key, Bytes value) in secret.Data)
            {
                if (!TryAddNamed(values, from.Prefix + key, value.ToString())) return VariableSet.TooLarge;
            }
        }
        return null;
    }

    /// <summary>
    /// Skips keys that are not valid variable names, as in Kubernetes. False if the size limit is
    /// exceeded.
    /// </summary>
    private static bool TryAddNamed(VariableSet values, string name, string value) =>
        name.Length == 0 || name.Contains('=', StringComparison.Ordinal) || values.TrySet(name, value);

    private static string? TryResolve(Pod pod, Container container, EnvVarSource source, VariableSources sources, out string? value)
    {
        value = null;
        if (source.ConfigMapKeyRef is { } mapKey)
        {
            ConfigMap? map = sources.ConfigMaps.GetValueOrDefault(mapKey.Name);
            value = map?.Data.Get(mapKey.Key);
            if (value is not null || mapKey.Optional == true) return null;
            return map is null
                ? $"configmap \"{mapKey.Name}\" not found"
                : $"couldn't find key {mapKey.Key} in ConfigMap {pod.Namespace}/{mapKey.Name}";
        }
        if (source.SecretKeyRef is { } secretKey)
        {
            Secret? secret = sources.Secrets.GetValueOrDefault(secretKey.Name);
            value = secret is not null && secret.Data.TryGetValue(secretKey.Key, out Bytes bytes) ? bytes.ToString() : null;
            if (value is not null || secretKey.Optional == true) return null;
            return secret is null
                ? $"secret \"{secretKey.Name}\" not found"
                : $"couldn't find key {secretKey.Key} in Secret {pod.Namespace}/{secretKey.Name}";
        }
        if (source.FileKeyRef is { } file)
        {
            (value, string? problem) = sources.Files(file);
            string place = $"file \"{file.Path}\" of volume {file.VolumeName}";
            if (problem is not null) return $"couldn't parse env {place}: {problem}";
            return value is not null || file.Optional == true ? null : $"environment variable key \"{file.Key}\" not found in {place}";
        }
        if (source.FieldRef is { } field)
        {
            return DownwardRules.TryField(pod, field.FieldPath, sources.Facts, out value)
                ? null
                : $"unsupported fieldPath: {field.FieldPath}";
        }
        if (source.ResourceFieldRef is { } resource)
        {
            return DownwardRules.TryResource(pod, container, resource, sources.Facts, out value)
                ? null
                : $"unsupported container resource: {resource.Resource}";
        }
        return "the valueFrom of a variable has a source that this drone does not support";
    }
}
