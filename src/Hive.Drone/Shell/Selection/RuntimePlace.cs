using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>What decides on a drone's runtime.</summary>
/// <param name="DataDirectory">The drone's folder. It need not exist.</param>
public sealed record RuntimePlace(
    RuntimeChoice Runtime, string DataDirectory, string DockerSocket, string ContainerdSocket, bool HasPodNetwork)
{
    internal static RuntimePlace Of(DroneOptions options) =>
        new(options.Runtime, options.DataDirectory, options.DockerSocket, options.ContainerdSocket, options.Network is not null);
}
