using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

public sealed class ClaimedVolumeTests
{
    [Fact]
    public async Task Claimed_volume_keeps_its_data_after_the_pod_is_deleted()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        var claim = new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Name = "data", Uid = "c1" },
            Status = new PersistentVolumeClaimStatus { Phase = "Pending" },
        };
        drone.Queens.Claims["data"] = claim;
        drone.Queens.Put(Using("writer", "echo kept > /data/file; exec sleep 600"));
        await drone.UntilAsync("it waits", () => drone.Queens.HasEventThatSays("persistentvolumeclaim \"data\" is not bound yet"));
        drone.Queens.Volumes["pv"] = new PersistentVolume
        {
            Metadata = new ObjectMeta { Name = "pv", Annotations = StringMap.Of((LocalStorage.UsedAnnotation, "false")) },
            Spec = new PersistentVolumeSpec
            {
                Csi = new CSIPersistentVolumeSource { Driver = LocalStorage.Provisioner, VolumeHandle = "pv" },
                ClaimRef = new ObjectReference { Uid = "c1" },
            },
        };
        drone.Queens.Claims["data"] = claim with
        {
            Spec = claim.Spec with { VolumeName = "pv" },
            Status = new PersistentVolumeClaimStatus { Phase = "Bound" },
        };
        string file = Path.Combine(drone.Directory, "claims", "pv", "file");
        await drone.UntilAsync("written", () => File.Exists(file) && new FileInfo(file).Length > 0);
        drone.Queens.Delete("writer", 0);
        await drone.UntilAsync("gone",
            () => !drone.Queens.Knows("writer") && Directory.GetDirectories(Path.Combine(drone.Directory, "pods")).Length == 0);
        drone.Queens.Put(Using("reader", "grep kept /data/file", "Never"));
        await drone.UntilAsync("read", () => drone.Queens.StatusOf("reader").Phase == "Succeeded");

        drone.Queens.Put(Using("later", "exec sleep 600"));
        await drone.UntilAsync("running", () => drone.Queens.StatusOf("later").Phase == "Running");
        await drone.StopAsync();
        // As after a reboot in which the volume's disk was not mounted.
        Directory.Move(Path.GetDirectoryName(file)!, Path.Combine(drone.Directory, "elsewhere"));
        await drone.StartAgainAsync();
        await drone.UntilAsync("the loss is reported", () => drone.Queens.HasEventThatSays("of persistentvolumeclaim \"data\" is missing"));
    }

    [Fact]
    public async Task Claim_for_one_pod_is_given_to_the_next_only_when_the_first_has_ended()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        TestClaims.Bind(drone.Queens, "data", new() { Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = "pv" } });
        PersistentVolumeClaim claim = drone.Queens.Claims["data"];
        drone.Queens.Claims["data"] = claim with { Spec = claim.Spec with { AccessModes = ["ReadWriteOncePod"] } };
        drone.Queens.Put(Using("first", "until [ -e /data/end ]; do sleep 0.1; done", "Never"));
        await drone.UntilAsync("the first runs", () => drone.Queens.StatusOf("first").Phase == "Running");

        drone.Queens.Put(Using("second", "test -e /data/end", "Never"));
        await drone.UntilAsync("the second waits", () => drone.Queens.HasEventThatSays("is already in use by another pod, first"));
        await File.WriteAllTextAsync(Path.Combine(drone.Directory, "claims", "pv", "end"), "");

        await drone.UntilAsync("the second has run", () => drone.Queens.StatusOf("second").Phase == "Succeeded");
    }

    [Theory]
    [InlineData("awaits", "waits for its data (a backup)")]
    [InlineData("moves", "is being moved")]
    [InlineData("is elsewhere", "is on the node other")]
    public async Task Pod_that_names_its_node_does_not_get_a_volume_without_its_data(string state, string words)
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        TestClaims.Bind(drone.Queens, "data", new()
        {
            Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = "pv" },
            NodeAffinity = state == "is elsewhere" ? LocalStorage.AffinityTo("other") : null,
        });
        (PersistentVolumeClaim claim, PersistentVolume volume) = (drone.Queens.Claims["data"], drone.Queens.Volumes["data"]);
        StringMap notes = StringMap.Of((LocalStorage.AwaitingData, "a backup"), (VolumeMove.To, "other"));
        if (state == "awaits") drone.Queens.Claims["data"] = claim with { Metadata = claim.Metadata with { Annotations = notes } };
        if (state == "moves") drone.Queens.Volumes["data"] = volume with { Metadata = volume.Metadata with { Annotations = notes } };

        drone.Queens.Put(Using("early", "true"));

        await drone.UntilAsync("it waits", () => drone.Queens.HasEventThatSays(words));
        Assert.False(Directory.Exists(Path.Combine(drone.Directory, "claims", "pv")));
    }

    [Theory]
    [InlineData("pvc-data", 0, true)]
    [InlineData("pvc-data", 60, false)]
    [InlineData("pvc-of-a-deleted-claim", 0, false)]
    public async Task Volume_without_a_mark_gets_a_folder_only_for_the_pod_that_it_was_made_for(string name, int podIsLater, bool isMade)
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        TestClaims.Bind(drone.Queens, "data", new() { Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = "pv" } });
        var made = new Time(1_700_000_000);
        drone.Queens.Volumes["data"] = drone.Queens.Volumes["data"] with { Metadata = new() { Name = name, CreationTimestamp = made } };
        Pod pod = Using("user", "true");
        string folder = Path.Combine(drone.Directory, "claims", "pv");

        drone.Queens.Put(pod with
        {
            Metadata = pod.Metadata with { CreationTimestamp = made.AddSeconds(podIsLater) },
            Status = new() { Phase = PodPhase.Pending },
        });

        await drone.UntilAsync("it has decided", () => Directory.Exists(folder) || drone.Queens.HasEventThatSays("is missing"));
        Assert.Equal(isMade, Directory.Exists(folder));
    }

    [Fact]
    public async Task Path_of_the_machine_cannot_be_used_as_a_block_device()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("raw", "sleep 600",
            c => c with { VolumeDevices = [new VolumeDevice { Name = "disk", DevicePath = "/dev/disk" }] });
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with { Volumes = [new Volume { Name = "disk", HostPath = new HostPathVolumeSource { Path = "/dev/null" } }] },
        });

        await drone.UntilAsync("it is refused",
            () => drone.Queens.HasEventThatSays("can only use volumes of the type persistentVolumeClaim or ephemeral"));
    }

    [Theory]
    [InlineData("/dev/null", "CharDevice", true)]
    [InlineData("/dev/null", "File", false)]
    [InlineData("/dev/null", "Socket", false)]
    [InlineData("/proc", "Directory", true)]
    [InlineData("/proc", "File", false)]
    [InlineData("/proc/version", "File", true)]
    [InlineData("/nosuch/file", "File", false)]
    [InlineData("/nosuch/file", "", true)]
    public void HostPath_must_have_the_requested_type(string path, string type, bool fits) =>
        Assert.Equal(fits, HostPaths.Prepare(new HostPathVolumeSource { Path = path, Type = type }).Result == OrderResult.Done);

    private static Pod Using(string name, string script, string restart = "Always")
    {
        Pod pod = TestPods.Shell(name, script, c => c with { VolumeMounts = [new VolumeMount { Name = "data", MountPath = "/data" }] },
            restart);
        return pod with
        {
            Spec = pod.Spec with
            {
                Volumes = [new Volume
                {
                    Name = "data",
                    PersistentVolumeClaim = new PersistentVolumeClaimVolumeSource { ClaimName = "data" },
                }],
            },
        };
    }
}
