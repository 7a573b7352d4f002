namespace Hive.Objects;

/// <summary>Finds and drops the fields of <see cref="ApiFeatures"/>, at any depth of a built-in object.</summary>
public static class FeatureFields
{
    private static readonly Func<string, bool> EveryPart = _ => true;

    /// <summary>The fields of features that a write uses, and that the stored object does not use yet.</summary>
    /// <param name="current">Null for a creation.</param>
    public static IReadOnlyList<(ApiFeature Feature, string Path)> NewIn(object item, object? current)
    {
        var schema = TypeSchema.Of(item.GetType());
        if (Find(schema, item) is not { } uses) return [];
        var before = current is null ? null : Find(schema, current)?.Select(use => use.Feature).ToHashSet();
        return before is null ? uses : uses.FindAll(use => !before.Contains(use.Feature));
    }

    /// <summary>Drops the fields of features that are off, unless the stored object uses them. Also drops misused fields.</summary>
    internal static T DropDisabled<T>(T item, T? current) where T : class
    {
        foreach (Drop drop in DropsOf(item, current))
        {
            item = (T)Without(TypeSchema.Of(typeof(T)), item, drop.Feature, drop.IsChosen);
        }
        return item;
    }

    /// <summary>Says what <see cref="DropDisabled"/> drops, and why.</summary>
    internal static IEnumerable<string> DropWarnings(object item, object? current) =>
        DropsOf(item, current).SelectMany(drop => drop.Warnings);

    private static Drop[] DropsOf(object item, object? current) =>
        Find(TypeSchema.Of(item.GetType()), item) is { } uses ? DropsAmong(uses, item, current) : [];

    private static Drop[] DropsAmong(List<(ApiFeature Feature, string Path)> uses, object item, object? current) =>
        [.. uses.GroupBy(use => use.Feature, use => use.Path).Select(paths => FindDrop(paths.Key, paths, item, current)).OfType<Drop>()];

    /// <summary>Returns null if the write keeps all fields of the feature.</summary>
    private static Drop? FindDrop(ApiFeature feature, IEnumerable<string> paths, object item, object? current)
    {
        if (feature.IsOn && !KubeletFeatures.FormerlyDropped.Contains(feature)) return null;
        bool isNew = NewIn(item, current).Any(use => use.Feature == feature);
        if (!feature.IsOn) return isNew ? new Drop(feature, EveryPart, paths.Select(path => Warning(feature, path))) : null;

        // A pod or Job that lost such a field in an earlier release must still accept its own manifest.
        if (isNew && current is Pod or Job)
        {
            return new Drop(feature, EveryPart, [InPlaceOfRefusal(paths, "to add it to an existing pod or Job")]);
        }
        return FindMisuse(feature, paths, item, current);
    }

    private static Drop? FindMisuse(ApiFeature feature, IEnumerable<string> paths, object item, object? current)
    {
        IReadOnlyList<StatusCause> faults = MisusedFields.FaultsOf(item, current, feature);
        if (faults.Count == 0) return null;
        bool IsFaulty(string part) => MisusedFields.HasFault(faults, part);
        IEnumerable<string> faulty = paths.Where(path => IsFaulty(MisusedFields.PartOf(path)));
        return new Drop(feature, IsFaulty, [InPlaceOfRefusal(faulty, FieldErrors.Describe(faults))]);
    }

    private static string InPlaceOfRefusal(IEnumerable<string> paths, string refused) =>
        $"{string.Join(", ", paths)}: dropped, because Kubernetes would refuse {refused}";

    /// <summary>The object without the fields of one feature.</summary>
    public static HiveObject Without(HiveObject item, ApiFeature feature) =>
        (HiveObject)Without(TypeSchema.Of(item.GetType()), item, feature, EveryPart);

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

    private static object Without(TypeSchema schema, object owner, ApiFeature dropped, Func<string, bool> isChosen)
    {
        if (owner is PodSpec pod && KubeletFeatures.FormerlyDropped.Contains(dropped)) return MisusedFields.Without(pod, dropped, isChosen);
        var copy = schema.Clone(owner);
        foreach (var (field, feature) in schema.FeatureCarriers.Where(carrier => !carrier.Field.IsEmpty(copy)))
        {
            if (feature is null) field.ChangeObjects(copy, (type, value) => Without(type, value, dropped, isChosen));
            else if (feature == dropped) field.Set(copy, field.Get(schema.Create()));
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

    private static bool HasPolicy(Container container) => container.RestartPolicy is not null;

    private static bool HasInitPolicy(Container container) => container.RestartPolicy is not (null or RestartPolicy.Always);

    /// <param name="IsChosen">Chooses the parts of a pod that lose the feature, such as <c>containers[1]</c>.</param>
    private sealed record Drop(ApiFeature Feature, Func<string, bool> IsChosen, IEnumerable<string> Warnings);
}
