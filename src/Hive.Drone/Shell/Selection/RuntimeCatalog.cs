using Hive.Drone.Runtimes.Containerd;
using Hive.Drone.Runtimes.Docker;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Runtimes;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;

namespace Hive.Drone.Shell;

/// <summary>The runtimes: where their engines listen, and how they are opened.</summary>
public static class RuntimeCatalog
{
    /// <summary>The same place where Docker's own tools look.</summary>
    public static string DockerSocket =>
        Environment.GetEnvironmentVariable("DOCKER_HOST") is { } host && host.StartsWith("unix://", StringComparison.Ordinal)
            ? host["unix://".Length..]
            : "/var/run/docker.sock";

    /// <summary>The same place where containerd's own tools look.</summary>
    public static string ContainerdSocket =>
        Environment.GetEnvironmentVariable("CONTAINERD_ADDRESS") is { Length: > 0 } socket ? socket : "/run/containerd/containerd.sock";

    /// <summary>The runtime's own folder in the drone's data directory.</summary>
    internal static string FolderOf(RuntimeChoice runtime, string dataDirectory) => Path.Combine(dataDirectory, RuntimeNames.Of(runtime));

    /// <summary>Opens a runtime and greets its engine. The problem is null if it can run pods now.</summary>
    internal static async Task<(IContainerRuntime Runtime, string? Problem)> OpenAsync(
        RuntimeChoice runtime, DroneOptions options, string machineBoot, CancellationToken cancellation)
    {
        string cluster = new ClusterIdentityFile(options.DataDirectory, options.Authority).Read()[..16].ToLowerInvariant();
        string folder = FolderOf(runtime, options.DataDirectory);
        switch (runtime)
        {
            case RuntimeChoice.Docker:
                var docker = DockerRuntime.Open(options.DockerSocket, cluster, options.NodeName);
                return (docker, await docker.GreetAsync(cancellation));
            case RuntimeChoice.Containerd:
                var containerd = new ContainerdRuntime(options.ContainerdSocket, folder, cluster, options.NodeName);
                return (containerd, await containerd.GreetAsync(cancellation));
            case RuntimeChoice.Process:
                bool hasNetwork = options.Network is not null;
                string authorities = Path.Combine(options.DataDirectory, "registries");
                var own = new ProcessOptions { Settings = options.Settings, AuthorityFolder = authorities, Notice = options.Log.Notice };
                return (await ProcessRuntime.OpenAsync(folder, options.NodeName, machineBoot, cancellation, hasNetwork, own), null);
            default:
                throw new ArgumentOutOfRangeException(nameof(runtime), runtime, "not a runtime");
        }
    }
}
