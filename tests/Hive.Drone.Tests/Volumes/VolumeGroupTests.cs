using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

/// <summary>Volumes of pods with an fsGroup. The processes are real.</summary>
public sealed class VolumeGroupTests
{
    [Theory]
    [InlineData("")]
    [InlineData("part")]
    public async Task New_files_in_a_volume_belong_to_the_fsGroup_of_the_pod(string part)
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("writer", "touch /vol/file && [ $(stat -c %g /vol/file) = 1234 ] || exit 3",
            c => c with { VolumeMounts = [new VolumeMount { Name = "work", MountPath = "/vol", SubPath = part }] }, "Never");
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                SecurityContext = new PodSecurityContext { FsGroup = 1234 },
                Volumes = [new Volume { Name = "work", EmptyDir = new EmptyDirVolumeSource() }],
            },
        });
        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("writer").Phase is "Succeeded" or "Failed");
        Assert.Equal("Succeeded", drone.Queens.StatusOf("writer").Phase);
    }
}
