using Hive.Commands.Health;
using Hive.Network.Keepers;

namespace Hive.Doctor;

/// <summary>Shows whether this machine can take part in an encrypted pod network.</summary>
internal sealed class WireGuardCheck : ICheck
{
    private const string Subject = "wireguard";

    public async Task<IReadOnlyList<Finding>> LookAsync(Patient patient, CancellationToken cancellation)
    {
        if (patient.Cluster is not { Drones.Count: > 0 } cluster) return [];
        bool isOn = cluster.Drones.Any(drone => Directory.Exists(Path.Combine(cluster.DataFolder, drone.Name, "network", "wireguard")));
        if (!isOn && cluster.IsOnLoopback) return [];
        bool hasModule = Directory.Exists("/sys/module/wireguard")
            || await MachineProgram.AskAsync("/sbin/modprobe", ["--dry-run", "wireguard"], cancellation) is not null;
        bool hasProgram = File.Exists("/dev/net/tun")
            && await MachineProgram.AskAsync("wireguard-go", ["--version"], cancellation) is not null;
        if (hasModule || hasProgram)
        {
            return [new Finding(Subject, Verdict.Ok, $"encryptPodNetwork {(isOn ? "uses" : "would use")} "
                + $"{(hasModule ? "the kernel's module" : "wireguard-go")}, and UDP port {NodeNetwork.WireGuardPort} between the nodes")];
        }
        return isOn
            ? [new Finding(Subject, Verdict.Warning, "encryptPodNetwork is on, and without WireGuard the pods reach no other node",
                "install the package wireguard-go, which needs /dev/net/tun")]
            : [new Finding(Subject, Verdict.Ok, "not in use; encryptPodNetwork would need the package wireguard-go")];
    }
}
