using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Drone.Volumes;
using Hive.Objects;
using Hive.Platform;
using Hive.TestKit;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Volumes;

/// <summary>
/// Containers must not reach files of the host through their volumes. Real processes with their own
/// root file systems; the queens are in memory.
/// </summary>
public sealed class VolumeSafetyTests
{
    private static readonly Volume Work = new() { Name = "work", EmptyDir = new EmptyDirVolumeSource() };

    [Fact]
    public async Task Symbolic_link_in_a_volume_cannot_expose_files_of_the_host()
    {
        Needs.Root();
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        Pod pod = TestPods.Shell("thief", "ls /loot; sleep 600",
            c => c with { VolumeMounts = [new VolumeMount { Name = "work", MountPath = "/loot", SubPath = "out" }] });
        drone.Queens.Put(pod with { Spec = pod.Spec with { Volumes = [Work], InitContainers = [Step("ln -s / /vol/out")] } });
        await drone.UntilAsync("refused", () => Of(drone, "thief")?.State.Waiting?.Reason == "CreateContainerConfigError");
        Assert.StartsWith("failed to prepare subPath for volumeMount \"work\" of container \"main\"",
            Of(drone, "thief")!.State.Waiting!.Message, StringComparison.Ordinal);
    }

    /// <summary>The kernel gives the same error for a mount that is removed while the container starts.</summary>
    [Fact]
    public async Task Mount_of_the_machine_that_cannot_be_copied_does_not_stop_a_container_of_the_host_image()
    {
        Needs.Root();
        using var folder = new MountFolder();
        MountFolder.Run("mount", "--make-unbindable", folder[""]);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.Put(TestPods.Shell("plain", "true", restart: "Never"));
        await drone.UntilAsync("ended", () => Of(drone, "plain")?.State.Terminated is not null);
        Assert.Equal("Completed", Of(drone, "plain")!.State.Terminated!.Reason);
    }

    [Fact]
    public async Task Subpath_of_a_host_folder_survives_the_pod()
    {
        Needs.Root();
        string folder = Directory.CreateTempSubdirectory("hive-host-").FullName;
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(folder, "part")).FullName, "kept"), "kept");
        await using (DroneUnderTest drone = await DroneUnderTest.StartAsync())
        {
            Pod pod = TestPods.Shell("part", "cp /part/kept /part/$HOSTNAME; echo x > /made/x; sleep 600", c => c with
            {
                Env = [new EnvVar { Name = "WHICH", Value = "made" }],
                VolumeMounts = [new VolumeMount { Name = "host", MountPath = "/part", SubPath = "part" }, new VolumeMount
                {
                    Name = "host",
                    MountPath = "/made",
                    SubPathExpr = "$(WHICH)/new",
                }],
            });
            drone.Queens.Put(pod with
            {
                Spec = pod.Spec with { Volumes = [new Volume { Name = "host", HostPath = new HostPathVolumeSource { Path = folder } }] },
            });
            await drone.UntilAsync("written", () => File.Exists(Path.Combine(folder, "made", "new", "x")));
            await drone.UntilAsync("nothing of the host is left mounted below the drone",
                () => Mounts.Below(drone.Directory).All(at => !at.Contains("subpaths", StringComparison.Ordinal)));
            drone.Queens.Delete("part", 0);
            await drone.UntilAsync("nothing of the pod is left",
                () => !drone.Queens.Knows("part") && Directory.GetDirectories(Path.Combine(drone.Directory, "pods")).Length == 0);
        }
        Assert.Equal("kept", await File.ReadAllTextAsync(Path.Combine(folder, "part", "kept")));
        Assert.Equal("kept", await File.ReadAllTextAsync(Path.Combine(folder, "part", "part")));
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Volumes_of_config_maps_and_secrets_are_read_only()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync();
        drone.Queens.ConfigMaps["settings"] = new ConfigMap
        {
            Metadata = new ObjectMeta { Name = "settings" },
            Data = StringMap.Of(("word", "hello")),
        };
        Pod pod = TestPods.Shell("reader", "cat /s/word; ln -s / /s/planted 2>/dev/null || echo x 2>/dev/null > /s/word || exit 3",
            c => c with { VolumeMounts = [new VolumeMount { Name = "s", MountPath = "/s" }] }, "Never");
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with { Volumes = [new Volume { Name = "s", ConfigMap = new ConfigMapVolumeSource { Name = "settings" } }] },
        });
        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("reader").Phase is "Succeeded" or "Failed");
        Assert.Equal(3, Of(drone, "reader")!.State.Terminated!.ExitCode);
    }

    [Fact]
    public void Refresh_of_a_volume_does_not_follow_symbolic_links()
    {
        string folder = Directory.CreateTempSubdirectory("hive-refresh-").FullName, volume = Path.Combine(folder, "volume"),
            victim = Path.Combine(folder, "victim");
        Directory.CreateDirectory(victim);
        File.WriteAllText(Path.Combine(victim, "word"), "precious");
        AtomicFolder.Replace(volume, [new VolumeFile("word", "one"u8.ToArray(), 0b110_100_100),
            new VolumeFile("deep/word", "one"u8.ToArray(), 0b110_100_100)], null);
        Assert.Equal("one", File.ReadAllText(Path.Combine(volume, "deep", "word")));
        File.Delete(Path.Combine(volume, "..data"));
        File.CreateSymbolicLink(Path.Combine(volume, "..data"), victim);
        File.Delete(Path.Combine(volume, "word"));
        File.CreateSymbolicLink(Path.Combine(volume, "word"), Path.Combine(victim, "word"));
        File.CreateSymbolicLink(Path.Combine(volume, "..planted"), victim);

        AtomicFolder.Replace(volume, [new VolumeFile("word", "two"u8.ToArray(), 0b110_100_100)], null);

        Assert.Equal("two", File.ReadAllText(Path.Combine(volume, "word")));
        Assert.Equal("precious", File.ReadAllText(Path.Combine(victim, "word")));
        Assert.Equal(3, Directory.GetFileSystemEntries(volume).Length);
        Directory.Delete(folder, recursive: true);
    }

    private static Container Step(string script) => new()
    {
        Name = "step",
        Image = "hive.io/host:1",
        Command = ["sh", "-c", script],
        VolumeMounts = [new VolumeMount { Name = "work", MountPath = "/vol" }],
    };
}
