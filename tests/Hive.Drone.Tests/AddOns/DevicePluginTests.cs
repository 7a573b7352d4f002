using Grpc.Core;
using Hive.Drone.Shell.PluginApi;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.AddOns;

public sealed class DevicePluginTests
{
    [Fact]
    public async Task Each_device_belongs_to_one_pod_also_after_a_restart_of_the_drone()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        await using var plugin = new TestPlugin(drone.VarFolder);
        await drone.UntilAsync("the drone listens", () => plugin.MayStart);
        await plugin.StartAsync("a", "b", "c", "d!");
        await ShowsAsync(drone, capacity: 4, allocatable: 3);

        // The container gets the device of the init container, and one more.
        Pod first = Asking("first", 2, "bc");
        drone.Queens.Put(first with
        {
            Spec = first.Spec with { InitContainers = [Container(1, """test "$DEVICES" = c""") with { Name = "init" }] },
        });
        await drone.UntilAsync("first is ready", () => IsReady(drone, "first"));
        Assert.Equal(2, plugin.PreStarts);
        await HasDevicesAsync(drone, "first", "b Healthy, c Healthy");
        plugin.List("a", "b!", "c");
        await HasDevicesAsync(drone, "first", "b Unhealthy, c Healthy");

        await drone.StopAsync();
        await plugin.DisposeAsync();
        await drone.StartAgainAsync();
        drone.Queens.Put(Asking("second", 1, "a"));
        await WaitsAsync(drone, "second", "has not registered");
        await ShowsAsync(drone, capacity: 0, allocatable: 0);
        await HasDevicesAsync(drone, "first", "b Unknown, c Unknown");
        await using var again = new TestPlugin(drone.VarFolder);
        await again.StartAsync("a", "b", "c");
        await drone.UntilAsync("second is ready", () => IsReady(drone, "second"));

        drone.Queens.Put(Asking("third", 1, "c"));
        await WaitsAsync(drone, "third", "too few free and healthy devices");
        drone.Queens.Delete("first", 0);
        await drone.UntilAsync("third is ready", () => IsReady(drone, "third"));

        again.List("a", "b!", "c");
        await ShowsAsync(drone, capacity: 3, allocatable: 2);
        again.End();
        await ShowsAsync(drone, capacity: 3, allocatable: 0);
        await HasDevicesAsync(drone, "third", "c Unhealthy");
    }

    [Theory]
    [InlineData("v1alpha", "widget.sock", TestPlugin.Resource, "only the version v1beta1")]
    [InlineData("v1beta1", "widget.sock", "memory", "needs a name such as")]
    [InlineData("v1beta1", "widget.sock", "node.kubernetes.io/widget", "needs a name such as")]
    [InlineData("v1beta1", "../widget.sock", TestPlugin.Resource, "the name of a socket")]
    public async Task Wrong_registration_is_refused_with_the_reason(string version, string endpoint, string resource, string reason)
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        await using var plugin = new TestPlugin(drone.VarFolder);
        await drone.UntilAsync("the drone listens", () => plugin.MayStart);

        RpcException refusal = await Assert.ThrowsAsync<RpcException>(
            () => plugin.RegisterAsync(new RegisterRequest { Version = version, Endpoint = endpoint, Resource = resource }));

        Assert.Contains(reason, refusal.Status.Detail, StringComparison.Ordinal);
    }

    private static Container Container(int count, string script) => TestPods.Shell("", script).Spec.Containers[0] with
    {
        Resources = new() { Limits = AddOnChecks.Amounts((TestPlugin.Resource, $"{count}")) },
    };

    /// <summary>The pod becomes ready only with these devices.</summary>
    private static Pod Asking(string name, int count, string devices) => TestPods.Of(name,
    [
        Container(count, "exec sleep 600") with
        {
            ReadinessProbe = new Probe
            {
                Exec = new ExecAction { Command = ["sh", "-c", $"test \"$DEVICES\" = {devices}"] },
                PeriodSeconds = 1,
                TimeoutSeconds = 20,
            },
        },
    ]);

    private static Task WaitsAsync(DroneUnderTest drone, string pod, string reason) =>
        drone.UntilAsync(reason, () => Of(drone, pod)?.State.Waiting?.Message.Contains(reason, StringComparison.Ordinal) == true);

    private static Task HasDevicesAsync(DroneUnderTest drone, string pod, string expected) => drone.UntilAsync(expected, () =>
        Of(drone, pod)?.AllocatedResourcesStatus is [{ Name: TestPlugin.Resource } status]
        && string.Join(", ", status.Resources.Select(device => $"{device.ResourceID} {device.Health}")) == expected);

    private static Task ShowsAsync(DroneUnderTest drone, long capacity, long allocatable) =>
        drone.UntilAsync($"{allocatable} of {capacity} devices", () => drone.Queens.Node?.Status is { } status
            && status.Capacity.TryGetValue(TestPlugin.Resource, out Quantity all)
            && (all.Value, status.Allocatable[TestPlugin.Resource].Value) == (capacity, allocatable));
}
