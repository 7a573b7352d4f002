using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

/// <summary>What a pod's fsGroup does to the files that a claim has already.</summary>
public sealed class ClaimGroupTests
{
    private const uint Group = 1234;
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Fact]
    public async Task Whole_tree_goes_to_the_group_but_no_link_or_mount_is_followed()
    {
        Needs.Root();
        using var disk = new MountFolder();
        string file = disk.Write("data/deep/file"), outside = disk.Write("outside/file");
        File.SetUnixFileMode(file, Private | UnixFileMode.SetUser);
        disk.Link("data/link", "outside");
        disk.Bind("outside", "data/mounted");

        await PrepareAsync(disk, Local(disk));

        Assert.Equal((Group, (UnixFileMode)0b100_110_110_000), (HostCalls.GroupOf(file), File.GetUnixFileMode(file)));
        Assert.True(GroupOwnership.IsGiven(disk["data/deep"], Group));
        Assert.Equal((0u, 0u), (HostCalls.GroupOf(outside), HostCalls.GroupOf(disk["outside"])));
    }

    [Theory]
    [InlineData(PodFSGroupChangePolicy.Always, Group)]
    [InlineData(PodFSGroupChangePolicy.OnRootMismatch, 0)]
    public async Task Policy_decides_about_a_tree_whose_top_has_the_group(string policy, uint group)
    {
        Needs.Root();
        using var disk = new MountFolder();
        string file = disk.Write("data/file");
        await PrepareAsync(disk, Local(disk), policy);
        Assert.Equal(Group, HostCalls.GroupOf(file));
        HostCalls.ChangeGroup(file, 0);

        await PrepareAsync(disk, Local(disk), policy);

        Assert.Equal(group, HostCalls.GroupOf(file));
    }

    [Fact]
    public async Task Host_path_and_read_only_claim_keep_their_group()
    {
        Needs.Root();
        using var disk = new MountFolder();

        await PrepareAsync(disk, new PersistentVolumeSpec { HostPath = new HostPathVolumeSource { Path = disk.Folder("data") } });
        await PrepareAsync(disk, Local(disk), isReadOnly: true);

        Assert.Equal(0u, HostCalls.GroupOf(disk["data"]));
    }

    private static PersistentVolumeSpec Local(MountFolder disk) => new() { Local = new LocalVolumeSource { Path = disk["data"] } };

    private static async Task PrepareAsync(MountFolder disk, PersistentVolumeSpec source, string? policy = null, bool isReadOnly = false)
    {
        var queens = new QueensInMemory();
        queens.Claims["data"] = new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Uid = "claim" },
            Spec = new PersistentVolumeClaimSpec { VolumeName = "disk" },
            Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Bound },
        };
        queens.Volumes["disk"] = new PersistentVolume { Spec = source with { ClaimRef = new ObjectReference { Uid = "claim" } } };
        Pod pod = TestPods.Shell("user", ":");
        pod = pod with { Spec = pod.Spec with { SecurityContext = new() { FsGroup = Group, FsGroupChangePolicy = policy } } };
        var volume = new Volume { Name = "data", PersistentVolumeClaim = new() { ClaimName = "data", ReadOnly = isReadOnly } };

        OrderOutcome outcome = await TestClaims.DriverFor(queens, disk["drone"]).PrepareAsync(
            new DesiredPod(new PodUid("user"), pod, new Revision(1)), volume, disk[$"{pod.Metadata.Uid}/volumes/data"],
                CancellationToken.None);

        Assert.Equal(OrderOutcome.Done, outcome);
    }
}
