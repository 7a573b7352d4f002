using Hive.Drone.Contracts;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests;

/// <summary>A drone starts with the folder of a node whose name another machine has.</summary>
public sealed class CopiedMachineTests
{
    [Theory]
    [InlineData(LinkFate.Conflict)]
    [InlineData(LinkFate.Disputed)]
    public async Task Drone_writes_and_starts_nothing_until_it_gets_the_session(LinkFate answer)
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        await drone.UntilAsync("registered", () => drone.Daemon.IsReady);
        await drone.StopAsync();
        Node? before = drone.Queens.Node;
        drone.Queens.Put(TestPods.Shell("db", "exec sleep 600"));

        await StartWithAsync(drone, answer);

        Assert.Same(before, drone.Queens.Node);
        Assert.False(Directory.Exists(Path.Combine(drone.Directory, "process", "pods", drone.Queens.Uid("db"))));
        drone.Queens.SessionFate = LinkFate.Ok;
        await drone.UntilAsync("the pod runs", () => IsReady(drone, "db"));
        Assert.True(Directory.Exists(Path.Combine(drone.Directory, "process", "pods", drone.Queens.Uid("db"))));
    }

    [Fact]
    public async Task Rebooted_machine_starts_its_pods_while_its_old_session_lives()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        await drone.UntilAsync("registered", () => drone.Daemon.IsReady);
        await drone.StopAsync();
        drone.Queens.Put(TestPods.Shell("db", "echo started; exec sleep 600"));

        await StartWithAsync(drone, LinkFate.EarlierBoot);

        await drone.LogAsync("db/main", 1);
        Assert.False(drone.Queens.SessionRequests.First().IsOnOtherHardware);
        drone.Queens.SessionFate = LinkFate.Ok;
    }

    [Fact]
    public async Task Refused_drone_stops_its_pods_and_remembers_the_refusal()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("db", "trap 'echo stopped; exit' TERM; echo trapped; while true; do sleep 0.05; done");
        drone.Queens.Put(pod with { Spec = pod.Spec with { TerminationGracePeriodSeconds = 60 } });
        await drone.LogAsync("db/main", 1);
        await drone.StopAsync();
        DateTimeOffset? announced = drone.Queens.AwayUntil;

        await StartWithAsync(drone, LinkFate.Disputed);
        await drone.LogAsync("db/main", 2);
        await drone.StopAsync();

        Assert.Equal(announced, drone.Queens.AwayUntil);
        await StartWithAsync(drone, LinkFate.Unreachable);
        Assert.All(drone.Queens.SessionRequests, request => Assert.True(request.WasRefused));
        drone.Queens.SessionFate = LinkFate.Ok;
        await drone.UntilAsync("the pod runs again", () => Of(drone, "db") is { RestartCount: 1, Ready: true });
    }

    [Fact]
    public async Task Refused_drone_does_not_become_the_holder_of_a_deleted_node()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        await drone.StopAsync();
        await File.WriteAllTextAsync(Path.Combine(drone.Directory, "refused"), "uid-of-the-deleted-node");
        drone.Queens.Node = null;

        await StartWithAsync(drone, LinkFate.Disputed);

        Assert.All(drone.Queens.SessionRequests, request => Assert.True(request.WasRefused));
        Assert.Null(NodeDispute.HolderOf(drone.Queens.Node!));
        drone.Queens.SessionFate = LinkFate.Ok;
        await drone.UntilAsync("the chosen machine has its address there", () => NodeDispute.HolderOf(drone.Queens.Node!) is not null);
    }

    [Fact]
    public async Task Lock_that_cannot_be_written_is_not_blamed_on_another_drone()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        DroneStartException held = await Assert.ThrowsAsync<DroneStartException>(drone.StartAgainAsync);
        string file = Path.Combine(drone.Directory, "drone.lock");
        File.Delete(file);
        File.CreateSymbolicLink(file, Path.Combine(drone.Directory, "missing", "lock"));

        DroneStartException broken = await Assert.ThrowsAsync<DroneStartException>(drone.StartAgainAsync);

        Assert.StartsWith("another drone uses", held.Message, StringComparison.Ordinal);
        Assert.Contains("cannot be written; check its disk", broken.Message, StringComparison.Ordinal);
    }

    private static async Task StartWithAsync(DroneUnderTest drone, LinkFate answer)
    {
        drone.Queens.SessionFate = answer;
        drone.Queens.SessionRequests.Clear();
        await drone.StartAgainAsync();
        await drone.UntilAsync("three requests for a session", () => drone.Queens.SessionRequests.Count >= 3);
    }
}
