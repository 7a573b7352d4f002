using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests;

public sealed class FinishedPodTests
{
    [Fact]
    public async Task Pod_that_has_ended_on_a_former_machine_keeps_the_ends_of_its_containers()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("done", "true", container => container, "Never");
        string name = pod.Spec.Containers[0].Name;
        var ended = new ContainerStatus { Name = name, State = new() { Terminated = new() { Reason = "Completed" } } };

        drone.Queens.Put(pod with { Status = new() { Phase = PodPhase.Succeeded, ContainerStatuses = [ended] } });

        await drone.UntilAsync("the drone has written a status", () => drone.Queens.StatusOf("done").Conditions.Count > 0);
        Assert.Equal("Completed", Assert.Single(drone.Queens.StatusOf("done").ContainerStatuses).State.Terminated?.Reason);
    }
}
