using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests;

/// <summary>
/// A machine that shuts down and starts again. The processes and the drone are real; the queens are
/// in memory.
/// </summary>
public sealed class ShutdownTests
{
    [Fact]
    public async Task Pods_are_stopped_at_a_shutdown_and_start_again_on_the_same_node()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("pod", "trap 'exit 5' TERM; echo trapped; while true; do sleep 0.05; done");
        drone.Queens.Put(pod with { Spec = pod.Spec with { TerminationGracePeriodSeconds = 60 } });
        await drone.LogAsync("pod/main", 1);
        await drone.UntilAsync("ready", () => IsReady(drone, "pod"));
        string uid = drone.Queens.Uid("pod");

        drone.MachineStops = true;
        await drone.StopAsync();

        Assert.False(IsReady(drone, "pod"));
        Assert.Equal("Running", drone.Queens.StatusOf("pod").Phase);
        Assert.Equal(("True", "TerminationByKubelet"), (Disruption(drone, "pod")?.Status, Disruption(drone, "pod")?.Reason));
        Assert.True(NodeShutdown.IsShownBy(drone.Queens.Node!));
        Assert.Null(drone.Queens.AwayUntil);
        drone.MachineStops = false;
        await drone.StartAgainAsync();
        await drone.UntilAsync("it is ready again", () => IsReady(drone, "pod"));
        // The program had enough time to exit on its own.
        Assert.Equal((uid, 1, 5), (drone.Queens.Uid("pod"), Of(drone, "pod")!.RestartCount,
            Of(drone, "pod")!.LastState.Terminated!.ExitCode));
        Assert.Equal("False", Disruption(drone, "pod")?.Status);
    }

    [Fact]
    public async Task Work_that_answers_a_shutdown_with_exit_code_0_does_not_succeed()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        foreach ((string name, string policy) in new[] { ("once", "Never"), ("job", "OnFailure"), ("bare", "OnFailure") })
        {
            Pod pod = TestPods.Shell(name, "trap 'exit 0' TERM; echo trapped; while true; do sleep 0.05; done", c => c, policy);
            OwnerReference[] owners = name == "job" ? [new() { Kind = "Job", Controller = true }] : [];
            drone.Queens.Put(pod with { Metadata = pod.Metadata with { OwnerReferences = owners } });
            await drone.LogAsync($"{name}/main", 1);
            await drone.UntilAsync("ready", () => IsReady(drone, name));
        }

        drone.MachineStops = true;
        await drone.StopAsync();
        drone.MachineStops = false;
        PodStatus[] ended = [drone.Queens.StatusOf("once"), drone.Queens.StatusOf("job")];
        await drone.StartAgainAsync();

        Assert.All(ended, status => Assert.Equal(("Failed", "Terminated"), (status.Phase, status.Reason)));
        await drone.UntilAsync("the pod without a Job runs again", () => Of(drone, "bare") is { RestartCount: 1, Ready: true });
        Assert.Equal("True", Disruption(drone, "job")?.Status);
    }

    private static PodCondition? Disruption(DroneUnderTest drone, string pod) =>
        drone.Queens.StatusOf(pod).Conditions.Find(PodConditionType.DisruptionTarget);

    [Fact]
    public async Task Sidecar_starts_first_and_does_not_prevent_the_end_of_the_pod()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("main", "cat /v/ready",
            c => c with { VolumeMounts = [new VolumeMount { Name = "v", MountPath = "/v" }] }, "Never");
        var sidecar = new Container
        {
            Name = "sidecar",
            Image = "hive.io/host:1",
            RestartPolicy = "Always",
            Command = ["sh", "-c", "sleep 0.3; echo yes > /v/ready; exec sleep 600"],
            StartupProbe = new Probe
            {
                Exec = new ExecAction { Command = ["test", "-e", "/v/ready"] },
                PeriodSeconds = 1,
                TimeoutSeconds = 60,
                FailureThreshold = 120,
            },
            VolumeMounts = [new VolumeMount { Name = "v", MountPath = "/v" }],
        };
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                InitContainers = [sidecar],
                Volumes = [new Volume { Name = "v", EmptyDir = new EmptyDirVolumeSource() }],
            },
        });
        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("main").Phase == "Succeeded");
        Assert.NotNull(drone.Queens.StatusOf("main").InitContainerStatuses[0].State.Terminated);
    }
}
