using Hive.Drone.Runtimes.Process.Cells;
using Hive.Drone.Runtimes;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Runs the programs of the machine that mount volumes.</summary>
internal sealed class VolumePrograms(IReadOnlyList<string> folders)
{
    public static readonly IReadOnlyList<string> UsualFolders =
        ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

    /// <summary>Kubernetes gives a mount the same time.</summary>
    public static readonly TimeSpan MountPatience = TimeSpan.FromMinutes(2);

    /// <summary>The place in a pod's directory for a mount that the drone makes for one of its volumes.</summary>
    public static string PlaceFor(string volumePath) =>
        Path.GetFullPath(Path.Combine(volumePath, "..", "..", "mounts", Path.GetFileName(volumePath)));

    /// <summary>Does not touch the mount, which may hang.</summary>
    public static bool IsMounted(string place) => Mounts.Below(place).Count > 0;

    /// <summary>Shows a folder at a second place, with options such as <c>noexec</c>.</summary>
    public Task BindAsync(string folder, string place, IEnumerable<string> options, CancellationToken cancellation) =>
        MountAsync("mount", "mount", folder, place, options.Prepend("bind"), cancellation);

    /// <summary>Leaves nothing mounted if it fails.</summary>
    /// <param name="package">Debian's package of the program.</param>
    public async Task MountAsync(
        string program, string package, string source, string place, IEnumerable<string> options, CancellationToken cancellation)
    {
        Directory.CreateDirectory(place);
        try
        {
            await RunAsync(program, package, [source, place, "-o", string.Join(',', options)], MountPatience, cancellation);
        }
        catch (Exception failure) when (failure is VolumeException or OperationCanceledException)
        {
            Mounts.Clear(place);
            throw;
        }
    }

    /// <exception cref="VolumeException">The program is missing, has failed, or took too long.</exception>
    public async Task RunAsync(string program, string package, string[] arguments, TimeSpan patience, CancellationToken cancellation)
    {
        string file = folders.Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists)
            ?? throw new VolumeException($"this node has no program {program}; install the package {package} on it");
        ExecOutcome run = await CellCommand.RunAsync(file, arguments, patience, cancellation);
        if (run.ExitCode != 0) throw new VolumeException($"{program} failed: {$"{run.Output.Trim()} {run.Problem}".Trim()}");
    }
}
