using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// Folders, files, sockets and devices of this machine that pods use. Checks that they have the
/// requested type.
/// </summary>
internal sealed class HostPaths : IVolumeDriver
{
    private const UnixFileMode Folder = (UnixFileMode)0b111_101_101;

    public IReadOnlyList<string> Types => ["hostPath"];

    public bool Handles(Volume volume) => volume.HostPath is not null;

    public Task<OrderOutcome> PrepareAsync(DesiredPod pod, Volume volume, string path, CancellationToken cancellation) =>
        Task.FromResult(Prepare(volume.HostPath!));

    public string Source(Volume volume, string path) => volume.HostPath!.Path;

    public static OrderOutcome Prepare(HostPathVolumeSource source)
    {
        string path = source.Path;
        string type = source.Type ?? "";
        if (type == HostPathType.DirectoryOrCreate && !Path.Exists(path)) Directory.CreateDirectory(path, Folder);
        if (type == HostPathType.FileOrCreate && !Path.Exists(path)) File.WriteAllBytes(path, []);
        bool fits = type switch
        {
            "" => true,
            HostPathType.Directory or HostPathType.DirectoryOrCreate => Directory.Exists(path),
            HostPathType.File or HostPathType.FileOrCreate => Is(path, UnixFileType.Regular),
            HostPathType.Socket => Is(path, UnixFileType.Socket),
            HostPathType.CharDevice => Is(path, UnixFileType.CharacterDevice),
            HostPathType.BlockDevice => Is(path, UnixFileType.BlockDevice),
            _ => false,
        };
        return fits ? OrderOutcome.Done : OrderOutcome.Retry("FailedMount", $"hostPath type check failed: {path} is not a {Words(type)}");
    }

    /// <summary>A path without a type becomes a folder when a container mounts it, as container engines do it.</summary>
    /// <returns>False if the drone may not create it. An engine then does.</returns>
    public static bool CreateIfMissing(string path)
    {
        try
        {
            return Path.Exists(path) || Directory.CreateDirectory(path, Folder).Exists;
        }
        catch (Exception refused) when (refused is UnauthorizedAccessException or IOException)
        {
            return false;
        }
    }

    private static bool Is(string path, UnixFileType type) => HostCalls.TypeOf(path) == type;

    private static string Words(string type) => type switch
    {
        HostPathType.Directory or HostPathType.DirectoryOrCreate => "directory",
        HostPathType.File or HostPathType.FileOrCreate => "file",
        HostPathType.Socket => "socket file",
        HostPathType.CharDevice => "character device",
        HostPathType.BlockDevice => "block device",
        _ => $"thing of type {type}",
    };
}
