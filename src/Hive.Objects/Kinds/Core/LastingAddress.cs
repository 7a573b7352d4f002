namespace Hive.Objects;

/// <summary>
/// Gives the names of a headless Service an address that stays when its pods are replaced. A second
/// Service has that address. Earlier releases ignore these annotations, and go on answering with the pods.
/// </summary>
public static class LastingAddress
{
    /// <summary>On a Service, with the value <c>true</c>: its cluster IP leads to the same port of its pods, for every port.</summary>
    public const string AllPortsAnnotation = "hive.io/all-ports";

    /// <summary>On a headless Service: the Service of its namespace whose cluster IP its names get.</summary>
    public const string Annotation = "hive.io/lasting-address";

    /// <summary>On a pod: names that lead to the pod itself, separated by commas. Programs listen on their own name.</summary>
    public const string OwnNamesAnnotation = "hive.io/own-names";

    /// <summary>A Service with a cluster IP needs one port. Nothing checks whether a pod listens on the UDP port of "discard".</summary>
    public static ServicePort Placeholder { get; } = new() { Name = "all-ports", Protocol = "UDP", Port = 9 };

    public static bool HasAllPorts(Service service) =>
        service.Metadata.Annotations.Get(AllPortsAnnotation) == "true" && service.Spec.ClusterIP != "None";

    /// <summary>Returns the name of the Service that has a headless Service's lasting address, or null.</summary>
    public static string? Of(Service headless) => headless.Metadata.Annotations.Get(Annotation);

    /// <summary>Leaves out names that would break a line of <c>/etc/hosts</c>.</summary>
    public static IEnumerable<string> OwnNamesOf(Pod pod) => (pod.Metadata.Annotations.Get(OwnNamesAnnotation) ?? "")
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Where(name => name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.'));
}
