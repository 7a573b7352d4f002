namespace Hive.Objects;

/// <summary>Bounds the Ingresses of Hive's class, because every node holds the routes of all of them.</summary>
public static class IngressLimits
{
    public const int Paths = 2000, PathLength = 8192;

    /// <summary>Of all Ingresses in one namespace together. A node refuses the newest ones beyond these.</summary>
    public const int NamespacePaths = 20_000, NamespacePathLength = 2 << 20;

    public static IEnumerable<string> PathsOf(Ingress ingress) =>
        ingress.Spec.Rules.SelectMany(rule => rule.Http?.Paths ?? []).Select(path => path.Path);

    /// <summary>A stored Ingress above the limits can still be changed, as long as it does not grow.</summary>
    internal static void Validate(Ingress ingress, Ingress? stored, FieldErrors errors)
    {
        (int count, int longest) = Measure(ingress);
        (int storedCount, int storedLongest) = Measure(stored);
        if (count > Math.Max(Paths, storedCount)) errors.TooMany("spec.rules[*].http.paths", count, Paths);
        if (longest > Math.Max(PathLength, storedLongest)) errors.TooLong("spec.rules[*].http.paths[*].path", PathLength);
    }

    private static (int Count, int Longest) Measure(Ingress? ingress) => ingress is not null && HiveIngress.Serves(ingress)
        ? (PathsOf(ingress).Count(), PathsOf(ingress).Select(path => path.Length).DefaultIfEmpty().Max())
        : (0, 0);
}
