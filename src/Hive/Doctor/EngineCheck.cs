using System.Net;
using Hive.Commands.Health;
using Hive.Configuration;
using Hive.Drone.Shell;
using Hive.Local;
using Hive.Objects.Contracts;

namespace Hive.Doctor;

/// <summary>Checks the runtime that each drone of this machine would take, or a new drone if there is none.</summary>
internal sealed class EngineCheck : ICheck
{
    private const string Check = "container engine";

    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        DroneEntry?[] drones = [.. (patient.Cluster?.Drones ?? [])
            .Where(drone => LocalEntry.IsOfThisMachine(IPEndPoint.Parse(drone.Listen).Address)).DefaultIfEmpty()];
        var findings = new List<Finding>();
        foreach (DroneEntry? drone in drones)
        {
            // A drone's folder can be a disk of its own.
            string? own = drone is null ? null : Path.Combine(patient.DataFolder, drone.Name);
            string disk = Directory.Exists(own) ? own : patient.ExistingFolder;
            string scratch = Path.Combine(disk, $".hive-doctor-trial-{Path.GetRandomFileName()}");
            var place = new RuntimePlace(
                RuntimeNames.Find(drone?.Runtime) ?? RuntimeChoice.Auto,
                own ?? scratch,
                drone?.Socket ?? RuntimeCatalog.DockerSocket, drone?.Socket ?? RuntimeCatalog.ContainerdSocket,
                HasPodNetwork: Environment.IsPrivilegedProcess && MachineCheck.HasNft);
            RuntimeForecast forecast = await RuntimeForecast.MakeAsync(place, scratch, cancellation);
            findings.Add(Judge(drone?.Name ?? "a new drone", place, forecast, disk));
        }
        return findings;
    }

    private static Finding Judge(string drone, RuntimePlace place, RuntimeForecast forecast, string disk)
    {
        (string runtime, string advice) = forecast.Runtime switch
        {
            RuntimeChoice.Docker => ($"Docker at {place.DockerSocket}", "start or mend Docker, or set another \"runtime\" for the drone"),
            RuntimeChoice.Containerd =>
                ($"containerd at {place.ContainerdSocket}", "start or mend containerd, or set another \"runtime\" for the drone"),
            _ when forecast.Problem?.Contains("overlay", StringComparison.Ordinal) == true => ("the process runtime",
                $"this was tried in {disk}. A drone's data needs a file system that supports overlayfs, such as ext4 or XFS. "
                + $"An installed drone uses {InstalledPaths.StateFolder}"),
            _ when Environment.IsPrivilegedProcess =>
                ("the process runtime", "install crun or runc, or fix the named cause. Until then, this node runs only built-in images"),
            _ => ("the process runtime", "to run the images of registries, run the drone and this command as root, with crun or runc"),
        };
        string found = string.Join("; ", [$"{drone} takes {runtime}", .. forecast.Notices]);
        return forecast.Problem is null
            ? new Finding(Check, Verdict.Ok, found)
            : new Finding(Check, Verdict.Warning, $"{found}; {forecast.Problem}", advice);
    }
}
