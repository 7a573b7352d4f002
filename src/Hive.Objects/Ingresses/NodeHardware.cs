namespace Hive.Objects;

/// <summary>The hardware addresses of a node. They tell its answers to ARP from those of a machine outside the cluster.</summary>
public static class NodeHardware
{
    /// <summary>Each drone from version 0.4.0 on writes it. The values are separated by commas.</summary>
    public const string Annotation = "hive.io/hardware-addresses";

    public static bool IsToldBy(Node node) => node.Metadata.Annotations.ContainsKey(Annotation);

    public static string[] Of(Node node) =>
        (node.Metadata.Annotations.Get(Annotation) ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries);
}
