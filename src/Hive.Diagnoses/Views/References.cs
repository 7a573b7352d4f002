namespace Hive.Diagnoses;

/// <summary>A ConfigMap or a Secret that a pod uses.</summary>
/// <param name="Key">Empty if the pod uses all keys.</param>
/// <param name="Use">Such as <c>variable TOKEN</c>.</param>
public readonly record struct Reference(KindDefinition Kind, string Name, string Key, bool IsOptional, string Use)
{
    /// <summary>True if a change of the ConfigMap or Secret concerns the keys that are used.</summary>
    public bool Reads(FieldChange change) => Fields.Touches(change, PathIn(".data")) || Fields.Touches(change, PathIn(".binaryData"));

    public bool IsVariable => !Use.StartsWith("volume ", StringComparison.Ordinal);

    public ObjectName NameIn(string space) => ClusterView.NameOf(Kind, space, Name);

    private string PathIn(string map) => Key.Length == 0 ? map : $"{map}.{Key}";
}

/// <summary>Finds the ConfigMaps and Secrets in a pod's specification.</summary>
public static class References
{
    /// <summary>Every pod mounts it, and a controller makes it in every namespace.</summary>
    private const string RootAuthority = "kube-root-ca.crt";

    private static readonly KindDefinition Maps = KindOf<ConfigMap>.Definition, Secrets = KindOf<Secret>.Definition;

    public static IEnumerable<Reference> Of(PodSpec spec) =>
        spec.InitContainers.Concat(spec.Containers).SelectMany(Of).Concat(spec.Volumes.SelectMany(Of));

    /// <summary>Only those that one container reads.</summary>
    public static IEnumerable<Reference> Of(PodSpec spec, Container container) => Of(container)
        .Concat(spec.Volumes.IntersectBy(container.VolumeMounts.Select(mount => mount.Name), volume => volume.Name).SelectMany(Of));

    public static bool HasKey(HiveObject value, string key) =>
        value is ConfigMap map ? map.Data.ContainsKey(key) || map.BinaryData.ContainsKey(key) : ((Secret)value).Data.ContainsKey(key);

    public static IEnumerable<string> KeysOf(HiveObject value) =>
        value is ConfigMap map ? map.Data.Keys.Concat(map.BinaryData.Keys) : ((Secret)value).Data.Keys;

    private static IEnumerable<Reference> Of(Container container)
    {
        foreach (EnvFromSource source in container.EnvFrom)
        {
            if (source.ConfigMapRef is { } map) yield return new(Maps, map.Name, "", map.Optional == true, "envFrom");
            if (source.SecretRef is { } secret) yield return new(Secrets, secret.Name, "", secret.Optional == true, "envFrom");
        }
        foreach (EnvVar variable in container.Env)
        {
            if (variable.ValueFrom?.ConfigMapKeyRef is { } map)
            {
                yield return new(Maps, map.Name, map.Key, map.Optional == true, $"variable {variable.Name}");
            }
            if (variable.ValueFrom?.SecretKeyRef is { } secret)
            {
                yield return new(Secrets, secret.Name, secret.Key, secret.Optional == true, $"variable {variable.Name}");
            }
        }
    }

    private static IEnumerable<Reference> Of(Volume volume)
    {
        IEnumerable<Reference> Items(KindDefinition kind, string name, IReadOnlyList<KeyToPath> items, bool? optional) => items
            .Select(item => item.Key).DefaultIfEmpty("")
                .Select(key => new Reference(kind, name, key, optional == true, $"volume {volume.Name}"));

        if (volume.ConfigMap is { } map) return Items(Maps, map.Name, map.Items, map.Optional);
        if (volume.Secret is { } secret) return Items(Secrets, secret.SecretName, secret.Items, secret.Optional);
        return volume.Projected?.Sources.SelectMany(source => source switch
        {
            { ConfigMap: { Name: not RootAuthority } part } => Items(Maps, part.Name, part.Items, part.Optional),
            { Secret: { } part } => Items(Secrets, part.Name, part.Items, part.Optional),
            _ => [],
        }) ?? [];
    }
}
