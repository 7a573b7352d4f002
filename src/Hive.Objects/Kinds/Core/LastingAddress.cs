namespace Hive.Objects;

/// <summary>
/// Gives the names of a headless Service an address that stays when its pods are replaced. A second
/// Service has that address. Earlier releases ignore these annotations, and go on answering with the pods.
/// </summary>
public static class LastingAddress
{
    /// <summary>On a Service, with the value <c>true</c>: its cluster IP leads to the same port of its pods, for every port.</summary>
    public const string AllPortsAnnotation = "hive.io/all-ports";

    /// <summary>On a headless Service: the Services of its namespace whose cluster IPs its names get, separated by commas.</summary>
    public const string Annotation = "hive.io/lasting-address";

    /// <summary>On a Service with all ports: <c>2/3</c> leads to the second pod, the fifth, and so on.</summary>
    public const string ShareAnnotation = "hive.io/pod-share";

    /// <summary>Each address has rules for all pods of its name, so their number grows with the square.</summary>
    public const int MostAddresses = 16;

    /// <summary>On a pod: names that lead to the pod itself, separated by commas. Programs listen on their own name.</summary>
    public const string OwnNamesAnnotation = "hive.io/own-names";

    /// <summary>A Service with a cluster IP needs one port. Nothing checks whether a pod listens on the UDP port of "discard".</summary>
    public static ServicePort Placeholder { get; } = new() { Name = "all-ports", Protocol = "UDP", Port = 9 };

    public static bool HasAllPorts(Service service) =>
        service.Metadata.Annotations.Get(AllPortsAnnotation) == "true" && service.Spec.ClusterIP != "None";

    /// <summary>Returns the names of the Services that have a headless Service's lasting addresses.</summary>
    public static string[] Of(Service headless) => [.. ListOf(headless.Metadata, Annotation).Take(MostAddresses)];

    /// <summary>Returns the pods to which a Service leads. With fewer pods than addresses, several addresses lead to one pod.</summary>
    /// <param name="pods">They have the same order on all nodes.</param>
    public static IEnumerable<T> ShareOf<T>(Service service, IReadOnlyList<T> pods)
    {
        if (pods.Count == 0 || ReadShare(service) is not (int place, int count)) return pods;
        if (place >= pods.Count) return [pods[place % pods.Count]];
        return pods.Where((_, index) => index % count == place);
    }

    /// <summary>Leaves out names that would break a line of <c>/etc/hosts</c>.</summary>
    public static IEnumerable<string> OwnNamesOf(Pod pod) => ListOf(pod.Metadata, OwnNamesAnnotation)
        .Where(name => name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.'));

    /// <summary>Names the settings of a Service that have no effect.</summary>
    internal static IEnumerable<string> Warnings(Service service)
    {
        bool hasShare = service.Metadata.Annotations.ContainsKey(ShareAnnotation);
        if (hasShare && (!HasAllPorts(service) || ReadShare(service) is null))
        {
            yield return $"metadata.annotations[{ShareAnnotation}]: is ignored. It needs a value such as 2/3, and {AllPortsAnnotation}";
        }
        if (ListOf(service.Metadata, Annotation).Length > MostAddresses)
        {
            yield return $"metadata.annotations[{Annotation}]: only the first {MostAddresses} Services are used";
        }
        if (HasAllPorts(service) && service.Spec.SessionAffinity == ServiceAffinity.ClientIP)
        {
            yield return $"spec.sessionAffinity holds only for spec.ports, and not for the other ports of {AllPortsAnnotation}";
        }
    }

    /// <summary>Returns null if the annotation is missing or malformed. The first place is 0.</summary>
    private static (int Place, int Count)? ReadShare(Service service)
    {
        if (service.Metadata.Annotations.Get(ShareAnnotation)?.Split('/') is not [var first, var second]) return null;
        if (!int.TryParse(first, out int number) || !int.TryParse(second, out int count)) return null;
        return number >= 1 && number <= count ? (number - 1, count) : null;
    }

    private static string[] ListOf(ObjectMeta metadata, string annotation) =>
        (metadata.Annotations.Get(annotation) ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
