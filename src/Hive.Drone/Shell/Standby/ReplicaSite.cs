using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>What all volumes of the class <c>standby</c> on one node share.</summary>
internal sealed record ReplicaSite(
    string Node, string DataDirectory, ClaimFolders Folders, IReplicaPeers Peers, TimeProvider Clock, ILogger Log)
{
    /// <summary>Returns true if a pod holds the folder with this path, or if that is not known yet.</summary>
    public required Func<string, bool> IsHeld { get; init; }

    /// <summary>Has a folder for each volume, with its image, its mount and its last order.</summary>
    public string Root => Path.Combine(DataDirectory, "standby");
}
