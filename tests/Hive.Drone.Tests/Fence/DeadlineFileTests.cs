using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Fence;

public sealed class DeadlineFileTests
{
    [Fact]
    public async Task Deadline_is_rewritten_only_while_there_is_a_unique_pod()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(hasShortSession: true);
        string file = Path.Combine(drone.Directory, "deadline");
        drone.Queens.Put(TestPods.Shell("many", "exec sleep 600"));
        await drone.UntilAsync("a pod and a deadline", () => IsReady(drone, "many") && File.Exists(file));
        string first = File.ReadAllText(file);

        await PassRenewalsAsync(drone, (int)(QueensInMemory.ShortSession / DroneLimits.RenewEvery) + 1);
        Assert.Equal(first, File.ReadAllText(file));

        // The stored deadline has passed by now. It must not end this pod.
        Pod only = TestPods.Shell("only", "exec sleep 600");
        drone.Queens.Put(only with { Metadata = only.Metadata with { Annotations = StringMap.Of((Fencing.UniqueAnnotation, "true")) } });
        await drone.UntilAsync("the unique pod", () => IsReady(drone, "only"));
        string second = File.ReadAllText(file);
        await PassRenewalsAsync(drone, 2);
        Assert.Equal(3, new[] { first, second, File.ReadAllText(file) }.Distinct().Count());
        Assert.True(Of(drone, "only") is { RestartCount: 0, State.Running: not null });
    }

    private static Task PassRenewalsAsync(DroneUnderTest drone, int count)
    {
        long last = drone.Queens.LastRenewal + count;
        return drone.UntilAsync($"{count} renewals", () => drone.Queens.LastRenewal >= last);
    }
}
