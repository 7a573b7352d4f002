namespace Hive.Objects;

/// <summary>The ingress class that Hive's nodes implement.</summary>
public static class HiveIngress
{
    public const string ClassName = "hive";

    /// <summary>Name of the controller in the class.</summary>
    public const string Controller = "hive.io/ingress";

    /// <summary>
    /// Annotation of a Node with the ports at which it accepts traffic for Ingresses, such as
    /// <c>80,443</c>.
    /// </summary>
    public const string PortsAnnotation = "hive.io/ingress-ports";

    /// <summary>Annotation of a Node on which a port for Ingresses does not serve.</summary>
    public const string FaultAnnotation = "hive.io/ingress-fault";

    /// <summary>Annotation of a Node whose drone protects routes as their annotations ask.</summary>
    public const string GuardsAnnotation = "hive.io/ingress-guards";

    /// <summary>Marks the class that applies to Ingresses without a class.</summary>
    public const string DefaultClassAnnotation = "ingressclass.kubernetes.io/is-default-class";

    /// <summary>
    /// The deprecated annotation for the class of an Ingress, from before there was a field.
    /// </summary>
    public const string ClassAnnotation = "kubernetes.io/ingress.class";

    public static bool Serves(Ingress ingress) =>
        (ingress.Spec.IngressClassName ?? ingress.Metadata.Annotations.Get(ClassAnnotation)) == ClassName;

    /// <summary>Whether the nodes need a Secret for the TLS or the passwords of an Ingress that they serve.</summary>
    public static bool Needs(Ingress ingress, string secret) => Serves(ingress)
        && (ingress.Spec.Tls.Any(tls => tls.SecretName == secret)
            || AuthAnnotations.Basic(new AnnotationReader(ingress.Metadata.Annotations), ingress)?.Secret == secret);

    /// <summary>True if each port that the routes need is open on the node, and answers.</summary>
    public static bool IsServing(Node node) => HasOpenPort(node) && FaultOf(node).Length == 0;

    /// <summary>True if the node takes calls of Ingresses, perhaps not on all ports.</summary>
    public static bool HasOpenPort(Node node) => node.Metadata.Annotations.Get(PortsAnnotation) is { Length: > 0 };

    public static bool HasOpen(Node node, int port) =>
        node.Metadata.Annotations.Get(PortsAnnotation)?.Split(',').Contains($"{port}") == true;

    /// <summary>
    /// Names the ports that do not serve. Empty if there is none. A drone of an earlier release leaves
    /// the annotation behind, so it counts only beside the ports with which it was written.
    /// </summary>
    public static string FaultOf(Node node)
    {
        if (node.Metadata.Annotations.Get(FaultAnnotation) is not { } text) return "";
        string start = FaultText(node.Metadata.Annotations.Get(PortsAnnotation) ?? "", "");
        return text.StartsWith(start, StringComparison.Ordinal) ? text[start.Length..] : "";
    }

    /// <summary>The value of <see cref="FaultAnnotation"/>.</summary>
    public static string FaultText(string openPorts, string fault) => $"open [{openPorts}]: {fault}";

    /// <summary>False for a drone of an earlier release, which serves each route to all callers.</summary>
    public static bool Guards(Node node) => node.Metadata.Annotations.Get(GuardsAnnotation) == "true";
}
