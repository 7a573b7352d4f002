namespace Hive.Drone;

/// <summary>
/// The condition of a node that cannot reach the pods of other ready nodes. It causes no taint, because
/// the node does not know at which end the path is broken.
/// </summary>
public static class PodNetworkCondition
{
    public const string Type = "PodNetworkDegraded";
}
