namespace Hive.Drone.Runtimes;

/// <summary>The root file system of a container, which is still there after its program has ended.</summary>
/// <param name="Folder">Its place on this machine. The container's volumes are not mounted there.</param>
/// <param name="Command">The program and its arguments.</param>
public sealed record ContainerRoot(string Folder, long User, string WorkingDirectory, IReadOnlyList<string> Command);
