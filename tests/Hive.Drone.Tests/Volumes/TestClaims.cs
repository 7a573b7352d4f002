using Hive.Client.Connections;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects;

namespace Hive.Drone.Tests.Volumes;

internal static class TestClaims
{
    public static ClaimedVolumes DriverFor(QueensInMemory queens, string data, string? programFolder = null)
    {
        var programs = new VolumePrograms(programFolder is null ? VolumePrograms.UsualFolders : [programFolder]);
        var options = new DroneOptions
        {
            NodeName = "n1",
            Queens = new QueenAddresses([new Uri("https://127.0.0.1:1")]),
            Certificate = DroneUnderTest.Signer.Certificate,
            Authority = DroneUnderTest.Signer.Certificate,
            DataDirectory = data,
        };
        var csi = new CsiVolumes(queens, options);
        var folders = new ClaimFolders(data);
        return new ClaimedVolumes(queens, folders, new ClaimHolders(folders, (_, _) => data, csi, new()), programs, csi);
    }

    /// <summary>The claim and its volume get the same name.</summary>
    public static void Bind(QueensInMemory queens, string name, PersistentVolumeSpec spec, bool isUsed = false)
    {
        queens.Volumes[name] = new PersistentVolume
        {
            Metadata = new() { Name = name, Annotations = StringMap.Of((LocalStorage.UsedAnnotation, isUsed ? "true" : "false")) },
            Spec = spec with { ClaimRef = new ObjectReference { Uid = name } },
        };
        queens.Claims[name] = new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Name = name, Uid = name },
            Spec = new PersistentVolumeClaimSpec { VolumeName = name },
            Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Bound, Capacity = spec.Capacity },
        };
    }

    public static Volume Claim(string name) => new() { Name = "data", PersistentVolumeClaim = new() { ClaimName = name } };

    public static Pod Using(Volume volume, string name, string script, string restart = "Never")
    {
        Pod pod = TestPods.Shell(name, script, c => c with { VolumeMounts = [new VolumeMount { Name = "data", MountPath = "/data" }] },
            restart);
        return pod with { Spec = pod.Spec with { Volumes = [volume] } };
    }
}
