using System.Text.Json.Nodes;
using Hive.Drone.Runtimes;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

/// <summary>Ordinary images in a pod with <c>hostUsers: false</c>.</summary>
[Collection("built-in")]
public sealed class OwnUsersTests(BuiltInEngine engine)
{
    private const string Image = "local/own-users:1";

    [Theory]
    [InlineData(0, "echo a >/dev/stdout && echo b >/dev/stderr")]
    [InlineData(1000, "echo a >/dev/stdout && echo b >/dev/stderr")]
    [InlineData(0, "echo a >/data/beside && echo b >/data/db/inside")]
    public async Task Container_writes_where_it_could_without_a_user_namespace(long user, string script)
    {
        JsonObject config = JsonNode.Parse("""{"Volumes": {"/data/db": {}}}""")!.AsObject();
        await engine.ImportAsync(Image, config, BuiltInEngine.Busybox());
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);

        Put(drone, new Container { Image = Image, Command = ["sh", "-c", script], SecurityContext = new() { RunAsUser = user } });

        await drone.UntilAsync("it ends", () => Shown.Of(drone, "own")?.State.Terminated is not null || IsRefused(drone));
        if (!IsRefusedByMachine(drone)) Assert.Equal(0, Shown.Of(drone, "own")!.State.Terminated?.ExitCode);
    }

    [Fact]
    public async Task Built_in_image_runs()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket);

        Put(drone, new Container { Image = BuiltInImages.Pause });

        await drone.UntilAsync("it runs", () => Shown.IsReady(drone, "own") || IsRefused(drone));
        Assert.True(Shown.IsReady(drone, "own") || IsRefusedByMachine(drone));
    }

    private static void Put(DroneUnderTest drone, Container container)
    {
        Pod pod = TestPods.Of("own", [container with { Name = "main" }], "Never");
        drone.Queens.Put(pod with { Spec = pod.Spec with { HostUsers = false } });
    }

    private static bool IsRefused(DroneUnderTest drone) => drone.Queens.HasEventThatSays("(hostUsers: false), but");

    /// <summary>An older kernel has no idmapped mounts.</summary>
    private static bool IsRefusedByMachine(DroneUnderTest drone) =>
        IsRefused(drone) && !drone.Queens.HasEventThatSays("without crun or runc");
}
