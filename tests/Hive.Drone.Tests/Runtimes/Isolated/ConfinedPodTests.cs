using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Runtimes.Isolated;

[Collection("built-in")]
public sealed class ConfinedPodTests(BuiltInEngine engine)
{
    /// <summary>A user can bring a program in a volume, so even a built-in image runs that user's code.</summary>
    [Fact]
    public async Task Built_in_image_is_isolated_and_the_host_image_does_not_start()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);
        Pod brought = TestPods.Shell("brought", "", container => container with
        {
            Image = "hive.io/pause:1",
            Command = ["/tools/busybox", "sh", "-c", "echo $$$$; /tools/busybox grep CapEff /proc/self/status"],
            Args = [],
            VolumeMounts = [new() { Name = "tools", MountPath = "/tools", ReadOnly = true }],
        }, "Never");
        brought = brought with { Spec = brought.Spec with { Volumes = [new() { Name = "tools", HostPath = new() { Path = "/bin" } }] } };

        foreach (Pod pod in new[] { brought, TestPods.Shell("host", "sleep 600") })
        {
            drone.Queens.Put(pod with { Metadata = pod.Metadata with { Annotations = StringMap.Of((Confinement.Key, "true")) } });
        }

        Assert.Equal("1\nCapEff:\t00000000a80425fb\n", await drone.LogAsync($"brought/{brought.Spec.Containers[0].Name}", lines: 2));
        await drone.UntilAsync("the refusal", () =>
            Of(drone, "host")?.State.Waiting?.Message.Contains("confined", StringComparison.Ordinal) == true);
    }
}
