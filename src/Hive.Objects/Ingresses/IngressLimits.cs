namespace Hive.Objects;

/// <summary>Bounds the Ingresses of Hive's class, because every node holds the routes of all of them.</summary>
public static class IngressLimits
{
    public const int Paths = 2000, PathLength = 8192;

    /// <summary>Of all Ingresses in one namespace together. A node refuses the newest ones beyond these.</summary>
    public const int NamespacePaths = 20_000, NamespacePathLength = 2 << 20;

    public static readonly string BeyondShare =
        $"the Ingresses of its namespace have more than {NamespacePaths} paths, or more than {NamespacePathLength >> 20} MiB of them";

    /// <summary>The names of the Ingresses of one namespace that are beyond its share.</summary>
    public static HashSet<string> Excess(IEnumerable<Ingress> ofNamespace)
    {
        HashSet<string> names = [];
        long paths = 0, length = 0;
        foreach (Ingress ingress in ofNamespace.Where(one => HiveIngress.Serves(one) && !DerivedIngress.Is(one))
            .OrderBy(one => one.Metadata.CreationTimestamp?.UnixSeconds ?? 0).ThenBy(one => one.Name, StringComparer.Ordinal))
        {
            foreach (string path in PathsOf(ingress)) (paths, length) = (paths + 1, length + path.Length);
            if (paths > NamespacePaths || length > NamespacePathLength) names.Add(ingress.Name);
        }
        return names;
    }

    public static IEnumerable<string> PathsOf(Ingress ingress) =>
        ingress.Spec.Rules.SelectMany(rule => rule.Http?.Paths ?? []).Select(path => path.Path);

    /// <summary>A stored Ingress above the limits can still be changed, as long as it does not grow.</summary>
    internal static void Validate(Ingress ingress, Ingress? stored, FieldErrors errors)
    {
        (int count, int longest) = Measure(ingress);
        (int storedCount, int storedLongest) = Measure(stored);
        if (count > Math.Max(NamespacePaths, storedCount)) errors.TooMany("spec.rules[*].http.paths", count, NamespacePaths);
        if (longest > Math.Max(PathLength, storedLongest)) errors.TooLong("spec.rules[*].http.paths[*].path", PathLength);
    }

    /// <summary>Returns null unless the Ingress takes a large part of its namespace's share.</summary>
    internal static string? SizeWarning(Ingress ingress) => Measure(ingress).Count is > Paths and var count
        ? $"this Ingress has {count} paths, and the nodes serve at most {NamespacePaths} for one namespace"
        : null;

    private static (int Count, int Longest) Measure(Ingress? ingress) => ingress is not null && HiveIngress.Serves(ingress)
        ? (PathsOf(ingress).Count(), PathsOf(ingress).Select(path => path.Length).DefaultIfEmpty().Max())
        : (0, 0);
}
