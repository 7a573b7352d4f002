namespace Hive.Objects;

/// <summary>The marks of a confined namespace, whose users cannot reach the nodes or take what other namespaces have.</summary>
public static class Confinement
{
    /// <summary>A label of the namespace. Its pods get an annotation with the same key, because drones read no namespaces.</summary>
    public const string Key = "hive.io/confined";

    /// <summary>An annotation that the queens add to the namespace. Those of earlier releases do not, and confine nothing.</summary>
    public const string Since = "hive.io/confined-since";

    /// <summary>An annotation of an Ingress or HTTPRoute: the namespaces that may use its hosts too, separated by commas.</summary>
    public const string ShareHosts = "hive.io/share-hosts";

    /// <summary>The image that is the node's own file system.</summary>
    public const string HostImage = "hive.io/host:1";

    public static bool IsConfined(Namespace? space) => space?.Metadata.Labels.Get(Key) == "true";

    public static bool IsConfined(Pod pod) => pod.Metadata.Annotations.Get(Key) == "true";

    public static bool SharesHostsWith(ObjectMeta route, string space) =>
        (route.Annotations.Get(ShareHosts) ?? "").Split(',', StringSplitOptions.TrimEntries).Contains(space);
}
