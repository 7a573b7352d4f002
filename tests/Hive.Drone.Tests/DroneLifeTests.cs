using Hive.Drone.Serving;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Microsoft.Extensions.Logging;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests;

/// <summary>
/// The output of a drone about itself and its node: to the queens, in its log, and on the terminal.
/// </summary>
public sealed class DroneLifeTests
{
    [Fact]
    public async Task Pods_that_the_drone_removed_at_its_stop_start_again_without_a_failure()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(removePodsAtExit: true);
        drone.Queens.Put(TestPods.Web("web"));
        await drone.UntilAsync("ready", () => IsReady(drone, "web"));

        await drone.StopAsync();
        await drone.StartAgainAsync();

        await drone.UntilAsync("ready again", () => IsReady(drone, "web") && Of(drone, "web")?.RestartCount == 1);
        Assert.Equal("DroneStopped", Of(drone, "web")!.LastState.Terminated?.Reason);
        Assert.DoesNotContain(drone.Queens.History,
            status => status.ContainerStatuses.Any(c => c.LastState.Terminated?.Reason == "ContainerStatusUnknown"));
    }

    [Fact]
    public async Task Node_has_start_events_and_reserves_resources_for_the_system()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();

        foreach (string reason in new[] { "Starting", "NodeHasSufficientMemory", "NodeHasNoDiskPressure",
            "NodeHasSufficientPID", "NodeReady" })
        {
            await drone.UntilAsync($"event {reason}", () => drone.Queens.HasEvent(reason));
        }
        NodeStatus status = drone.Queens.Node!.Status;
        Assert.Equal(100L << 20, status.Capacity["memory"].Value - status.Allocatable["memory"].Value);
        Assert.True(status.Allocatable["ephemeral-storage"].Value < status.Capacity["ephemeral-storage"].Value);
        Assert.Equal(status.Capacity["cpu"], status.Allocatable["cpu"]);
    }

    /// <summary>
    /// <c>hive dev</c> shows only warnings, so problems of the drone must be logged as warnings.
    /// </summary>
    [Fact]
    public async Task Drone_that_cannot_reach_the_queens_warns()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(hasShortSession: true);
        await drone.UntilAsync("ready", () => drone.Daemon.IsReady);

        drone.Queens.Unreachable = true;

        await drone.UntilAsync("a warning", () => drone.Log.Lines.Any(line => line.Level >= LogLevel.Warning));
    }

    [Fact]
    public async Task Only_queens_and_administrators_can_read_the_metrics()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Web("web"));
        await drone.UntilAsync("ready", () => IsReady(drone, "web"));
        var address = new Uri($"https://127.0.0.1:{drone.Daemon.Port}/metrics");

        using HttpClient admin = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("hive-admin", "system:masters"));
        string text = await admin.GetStringAsync(address);
        Assert.Contains("\nkubelet_running_pods 1\n", text, StringComparison.Ordinal);
        Assert.Contains("\nkubelet_running_containers{container_state=\"running\"} 1\n", text, StringComparison.Ordinal);
        Assert.Contains("\nkubelet_runtime_operations_total{operation_type=\"start_container\"} 1\n", text, StringComparison.Ordinal);
        Assert.Contains("\nkubelet_pod_start_duration_seconds_count 1\n", text, StringComparison.Ordinal);

        using HttpClient node = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("system:node:n2", "system:nodes"));
        using HttpResponseMessage refused = await node.GetAsync(address);
        Assert.Equal(System.Net.HttpStatusCode.Forbidden, refused.StatusCode);
    }

    [Fact]
    public void Escape_sequences_of_a_task_are_printed_as_text()
    {
        var printed = new List<string>();

        new TaskEndpoint(printed.Add).Do(new TaskBody("two\nlines \u001b]0;title\u0007\u009b31m", null, ""));

        Assert.Equal(["two\nlines \\u001b]0;title\\u0007\\u009b31m"], printed);
    }
}
