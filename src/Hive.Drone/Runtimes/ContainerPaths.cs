using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>Where a runtime keeps a container's files on this machine. Each is empty if it is not known.</summary>
/// <param name="Log">The current log file. The one before it is <see cref="LogFiles.Older"/>.</param>
/// <param name="Layer">The folder with the files that the container has written outside its volumes.</param>
public sealed record ContainerPaths(string Log, string Layer)
{
    /// <summary>Finds the layer of a running container among the overlay mounts, whose mount points are named after containers.</summary>
    public static string LayerOf(string runtimeId)
    {
        IEnumerable<string> options = SystemFile.EachLine("/proc/self/mountinfo").Select(line => line.Split(' '))
            .Where(fields => fields[4].Split('/').Contains(runtimeId) && fields[^3] == "overlay")
            .SelectMany(fields => fields[^1].Split(','));
        return FindUpperFolder(options)?.Replace(@"\040", " ", StringComparison.Ordinal) ?? "";
    }

    /// <summary>Finds the writable layer in the options of an overlay mount. Returns null if they name none.</summary>
    public static string? FindUpperFolder(IEnumerable<string> options)
    {
        const string Upper = "upperdir=";
        return options.FirstOrDefault(option => option.StartsWith(Upper + "/", StringComparison.Ordinal))?[Upper.Length..];
    }
}
