using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// A pod that does what pods do: as another user, it reads a mounted file of the drone's folder, and
/// deletes a folder of its image. Its program is the applet <c>trial</c> of Cell/cell.c.
/// </summary>
internal static class TrialPod
{
    private const int User = 1000, FileNotRead = 10, FolderNotDeleted = 11;

    /// <summary>Writes the mounted file, and describes the container.</summary>
    /// <param name="folder">An existing folder on the drone's disk.</param>
    public static ContainerSpec Prepare(string folder, PodIdentity pod, ObservedSandbox sandbox)
    {
        string file = Path.Combine(folder, "mounted");
        WholeFiles.Write(file, "trial\n", WholeFiles.Public, Durability.Cache("each trial writes it"));
        return new ContainerSpec
        {
            Pod = pod,
            Container = "trial",
            Attempt = 0,
            SpecHash = 0,
            Image = BuiltInImages.Trial,
            ImageId = "",
            Sandbox = sandbox,
            Hostname = "trial",
            Mounts = [new MountSpec(file, "/mounted/file", ReadOnly: true, IsDirectory: false) { NeedsLabel = true }],
            User = User,
            Group = User,
            NoNewPrivileges = true,
            DropCapabilities = ["ALL"],
        };
    }

    /// <summary>Explains the end of the container. Returns null if it has done everything.</summary>
    /// <param name="error">What the runtime has said. It can be empty.</param>
    public static string? Judge(int? exitCode, string error) => exitCode switch
    {
        0 => null,
        FileNotRead => "a container cannot read a file that is mounted from the drone's folder",
        FolderNotDeleted => "a container cannot delete a folder of its image; images need a file system with extended attributes",
        _ => error.Length > 0 ? error : $"a container ended with the code {exitCode}",
    };
}
