using Hive.Drone.Tests.Support;
using Hive.Objects;
using Hive.Platform;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests;

/// <summary>A machine starts again: its sandboxes and mounts are gone, and only the drone's folder is left.</summary>
public sealed class RebootTests
{
    private static readonly VolumeMount InMemory = new() { Name = "memory", MountPath = "/memory" };

    [Fact]
    public async Task Init_container_runs_again_and_its_volume_is_in_memory_again()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("pod", "exec sleep 600", c => c with
        {
            VolumeMounts = [InMemory],
            ReadinessProbe = new Probe
            {
                Exec = new ExecAction { Command = ["sh", "-c", "test -e /memory/key && test $(stat -f -c %T /memory) = tmpfs"] },
                PeriodSeconds = 1,
                TimeoutSeconds = 10,
            },
        });
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                InitContainers =
                    [new() { Name = "init", Image = "hive.io/host:1", Command = ["touch", "/memory/key"], VolumeMounts = [InMemory] }],
                Volumes = [new Volume { Name = "memory", EmptyDir = new EmptyDirVolumeSource { Medium = StorageMedium.Memory } }],
            },
        });
        await drone.UntilAsync("ready", () => IsReady(drone, "pod"));

        await PowerOffAsync(drone);
        await drone.StartAgainAsync();

        await drone.UntilAsync("ready again", () => Of(drone, "pod") is { RestartCount: 1, Ready: true });
        Assert.Equal(1, drone.Queens.StatusOf("pod").InitContainerStatuses[0].RestartCount);
    }

    [Fact]
    public async Task Pod_starts_without_queens_with_its_last_volumes_and_variables()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        string results = Directory.CreateDirectory(Path.Combine(drone.Directory, "results")).FullName, said = Path.Combine(results, "said");
        drone.Queens.ConfigMaps["settings"] = new() { Metadata = new() { Name = "settings" }, Data = StringMap.Of(("word", "hello")) };
        Pod pod = TestPods.Shell("pod", "echo $word $(cat /settings/word) >> /results/said; exec sleep 600", c => c with
        {
            EnvFrom =
                [new() { ConfigMapRef = new() { Name = "settings" } }, new() { SecretRef = new() { Name = "absent", Optional = true } }],
            VolumeMounts = [new() { Name = "settings", MountPath = "/settings" }, new() { Name = "results", MountPath = "/results" }],
        });
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                Volumes =
                [
                    new() { Name = "settings", ConfigMap = new() { Name = "settings" } },
                    new() { Name = "results", HostPath = new() { Path = results } },
                ],
            },
        });
        await drone.UntilAsync("started", () => new FileInfo(said) is { Exists: true, Length: > 0 } && IsReady(drone, "pod"));

        await PowerOffAsync(drone);
        drone.Queens.Unreachable = true;
        await drone.StartAgainAsync();

        await drone.UntilAsync("started again", () => File.ReadAllText(said) == "hello hello\nhello hello\n");
    }

    [Fact]
    public async Task Pod_gets_a_new_sandbox_after_a_restart_with_the_same_boot_id()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(hasPodNetwork: true);
        drone.Queens.Put(TestPods.Shell("pod", "exec sleep 600"));
        await drone.UntilAsync("ready", () => IsReady(drone, "pod"));
        await drone.StopAsync();

        Mounts.Clear(drone.Directory);
        await drone.StartAgainAsync();

        await drone.UntilAsync("ready again", () => Of(drone, "pod") is { RestartCount: 1, Ready: true });
    }

    private static async Task PowerOffAsync(DroneUnderTest drone)
    {
        drone.MachineStops = true;
        await drone.StopAsync();
        drone.MachineStops = false;
        Mounts.Clear(drone.Directory);
        // A real reboot ends the sandboxes by its new boot id.
        Directory.Delete(Path.Combine(drone.Directory, "process", "pods"), recursive: true);
    }
}
