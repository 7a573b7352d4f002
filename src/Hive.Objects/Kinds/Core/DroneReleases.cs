namespace Hive.Objects;

/// <summary>Tells the release of a node's drone from its status.</summary>
public static class DroneReleases
{
    private static readonly string[] BeforeVersion03 = ["+hive0.1.", "+hive0.2."];

    public static bool IsBeforeVersion03(Node node) =>
        BeforeVersion03.Any(mark => node.Status.NodeInfo.KubeletVersion.Contains(mark, StringComparison.Ordinal));

    public static bool IsBeforeVersion04(Node node) =>
        IsBeforeVersion03(node) || node.Status.NodeInfo.KubeletVersion.Contains("+hive0.3.", StringComparison.Ordinal);
}
