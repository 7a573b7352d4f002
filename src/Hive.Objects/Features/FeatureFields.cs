namespace Hive.Objects;

/// <summary>Finds and drops the fields of <see cref="ApiFeatures"/>, at any depth of a built-in object.</summary>
public static class FeatureFields
{
    /// <summary>The fields of features that a write uses, and that the stored object does not use yet.</summary>
    /// <param name="current">Null for a creation.</param>
    public static IReadOnlyList<(ApiFeature Feature, string Path)> NewIn(object item, object? current)
    {
        var schema = TypeSchema.Of(item.GetType());
        if (Find(schema, item) is not { } uses) return [];
        var before = current is null ? null : Find(schema, current)?.Select(use => use.Feature).ToHashSet();
        return before is null ? uses : uses.FindAll(use => !before.Contains(use.Feature));
    }

    /// <summary>Drops the fields of features that are off or misused, unless the stored object uses the feature.</summary>
    internal static T DropDisabled<T>(T item, T? current) where T : class
    {
        var uses = NewIn(item, current);
        if (uses.Count == 0) return item;
        HashSet<ApiFeature> dropped = [.. uses.Select(use => use.Feature)];
        dropped.RemoveWhere(feature => feature.IsOn && FindFault(item, current, feature) is null);
        return dropped.Count == 0 ? item : (T)Without(TypeSchema.Of(typeof(T)), item, dropped);
    }

    /// <summary>Says what <see cref="DropDisabled"/> drops, and why.</summary>
    internal static IEnumerable<string> DropWarnings(object item, object? current)
    {
        foreach (var paths in NewIn(item, current).GroupBy(use => use.Feature, use => use.Path))
        {
            if (!paths.Key.IsOn)
            {
                foreach (var path in paths) yield return Warning(paths.Key, path);
            }
            else if (FindFault(item, current, paths.Key) is { } fault)
            {
                yield return $"{string.Join(", ", paths)}: dropped, because Kubernetes would refuse {fault}";
            }
        }
    }

    /// <summary>A pod or Job that lost such a field in an earlier release must still accept its own manifest.</summary>
    private static string? FindFault(object item, object? current, ApiFeature feature) =>
        current is Pod or Job && KubeletFeatures.FormerlyDropped.Contains(feature)
            ? "to add it to an existing pod or Job"
            : KubeletFieldValidation.FindFault(item, feature);

    /// <summary>The object without the fields of one feature.</summary>
    public static HiveObject Without(HiveObject item, ApiFeature feature) =>
        (HiveObject)Without(TypeSchema.Of(item.GetType()), item, [feature]);

    internal static string Warning(ApiFeature feature, string path) => feature.Lack is { } lack
        ? $"{path}: dropped, because the feature {feature.Name} is off in Hive: {lack}"
        : $"{path}: dropped, because the feature {feature.Name} is off in Kubernetes 1.{HiveVersion.KubernetesMinor} and in Hive";

    /// <summary>The fields of a type that belong to a feature, or that hold objects.</summary>
    internal static (FieldSchema Field, ApiFeature? Feature)[] Of(TypeSchema schema)
    {
        var found = new List<(FieldSchema, ApiFeature?)>();
        foreach (var field in schema.Fields.Where(field => field.Name != "metadata"))
        {
            var name = $"{schema.Type.Name}.{field.Name}";
            var feature = ApiFeatures.All.FirstOrDefault(one => one.Fields.Contains(name));
            if (feature is not null || (field.Shape.Element ?? field.Shape).Kind == ShapeKind.Object) found.Add((field, feature));
        }
        return [.. found];
    }

    // Every write passes here. Paths are built on the way back, so that an object without such fields costs no text.
    private static List<(ApiFeature Feature, string Path)>? Find(TypeSchema schema, object owner)
    {
        List<(ApiFeature, string)>? uses = owner is PodSpec pod ? RestartPolicies(pod) : null;
        foreach (var (field, feature) in schema.FeatureCarriers)
        {
            if (field.IsEmpty(owner)) continue;
            if (feature is not null) (uses ??= []).Add((feature, field.Name));
            else if (field.Shape.Type is { } type)
            {
                if (Find(type, field.Get(owner)!) is { } inner) Add(field.Name, inner);
            }
            else if (field.Get(owner) is IReadOnlyList<object> list)
            {
                for (var i = 0; i < list.Count; i++)
                {
                    if (Find(field.Shape.Element!.Type!, list[i]) is { } inner) Add($"{field.Name}[{i}]", inner);
                }
            }
            // No other map holds objects with such fields.
            else if (field.Get(owner) is OrdinalMap<DeviceCapacity> map)
            {
                foreach (var (key, value) in map)
                {
                    if (Find(field.Shape.Element!.Type!, value) is { } inner) Add($"{field.Name}[{key}]", inner);
                }
            }
        }
        return uses;

        void Add(string parent, List<(ApiFeature, string)> inner)
        {
            foreach (var (feature, path) in inner) (uses ??= []).Add((feature, $"{parent}.{path}"));
        }
    }

    private static object Without(TypeSchema schema, object owner, HashSet<ApiFeature> features)
    {
        if (owner is PodSpec spec && features.Contains(KubeletFeatures.RestartRules)) owner = WithoutRestartPolicies(spec);
        var copy = schema.Clone(owner is PodSpec pod && features.Contains(KubeletFeatures.ImageVolume) ? WithoutImages(pod) : owner);
        foreach (var (field, feature) in schema.FeatureCarriers.Where(carrier => !carrier.Field.IsEmpty(copy)))
        {
            if (feature is null) field.ChangeObjects(copy, (type, value) => Without(type, value, features));
            else if (features.Contains(feature)) field.Set(copy, field.Get(schema.Create()));
        }
        return copy;
    }

    private static List<(ApiFeature, string)>? RestartPolicies(PodSpec spec)
    {
        if (!spec.Containers.Any(HasPolicy) && !spec.InitContainers.Any(HasInitPolicy)) return null;
        var places = spec.Containers.At("containers").Where(one => HasPolicy(one.Item))
            .Concat(spec.InitContainers.At("initContainers").Where(one => HasInitPolicy(one.Item)));
        return [.. places.Select(one => (KubeletFeatures.RestartRules, $"{one.Path}.restartPolicy"))];
    }

    private static PodSpec WithoutRestartPolicies(PodSpec spec) => spec with
    {
        Containers = PodContainers.Each(spec.Containers, one => one with { RestartPolicy = null }),
        InitContainers = PodContainers.Each(spec.InitContainers, one => HasInitPolicy(one) ? one with { RestartPolicy = null } : one),
    };

    private static bool HasPolicy(Container container) => container.RestartPolicy is not null;

    private static bool HasInitPolicy(Container container) => container.RestartPolicy is not (null or RestartPolicy.Always);

    // A volume without its source would be an emptyDir, so the whole volume goes, with its mounts.
    private static PodSpec WithoutImages(PodSpec spec)
    {
        var names = spec.Volumes.Where(volume => volume.Image is not null).Select(volume => volume.Name).ToHashSet(StringComparer.Ordinal);
        spec = spec with { Volumes = [.. spec.Volumes.Where(volume => volume.Image is null)] };
        return PodContainers.Change(spec,
            one => one with { VolumeMounts = [.. one.VolumeMounts.Where(mount => !names.Contains(mount.Name))] });
    }
}
