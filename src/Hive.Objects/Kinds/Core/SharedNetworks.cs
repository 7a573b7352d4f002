namespace Hive.Objects;

/// <summary>
/// Lets the pods of several namespaces find each other's Services by short names. A member can take the
/// calls for a name, so a namespace is a member only by its label, which its editors cannot set.
/// </summary>
public static class SharedNetworks
{
    /// <summary>On a Service: the networks in which its name and its aliases are known, separated by commas.</summary>
    public const string Annotation = "hive.io/shared-networks";

    private const string LabelPrefix = "shared-network.hive.io/";

    /// <summary>On a namespace, its value is the name of that namespace. So a copy under another name takes no calls.</summary>
    public static string LabelOf(string network) => LabelPrefix + network;

    public static bool IsLabel(string key) => key.StartsWith(LabelPrefix, StringComparison.Ordinal);

    public static IEnumerable<string> Of(Namespace space) => space.Metadata.Labels
        .Where(label => IsLabel(label.Key) && label.Value == space.Name)
        .Select(label => label.Key[LabelPrefix.Length..]);

    /// <summary>A network counts only if the Service's namespace is its member.</summary>
    public static string[] Of(Service service) => (service.Metadata.Annotations.Get(Annotation) ?? "")
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
