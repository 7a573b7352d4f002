using Hive.Drone.Tests.Support;
using Hive.Objects;
using Hive.TestKit;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Volumes;

/// <summary>A subPath leaves the machine's files and mounts as they are, wherever the drone's folder lies.</summary>
public abstract class SubPathTests(IPodEngine engine) : IDisposable
{
    private readonly MountFolder _machine = new();

    public void Dispose()
    {
        _machine.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData("folder")]
    [InlineData("link")]
    [InlineData("below a link")]
    [InlineData("bind mount")]
    public async Task Files_and_disks_below_a_subpath_reach_the_pod_and_outlive_it(string dataFolder)
    {
        string file = _machine.Write("mnt/media/file", "one ");
        _machine.Disk("mnt/media/disk");
        string onDisk = _machine.Write("mnt/media/disk/file", "two");
        string data = DataFolder(dataFolder);
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(engine.Runtime, engine.Socket, dataFolder: data);
        var mount = new VolumeMount { Name = "host", MountPath = "/media", SubPath = "media", ReadOnly = true };
        Pod pod = TestPods.Shell("reader", "cat /media/file /media/disk/file >/dev/termination-log; exit 1",
            c => c with { Image = engine.Shell, VolumeMounts = [mount] }, "Never");
        Volume[] volumes =
        [
            new() { Name = "host", HostPath = new HostPathVolumeSource { Path = _machine["mnt"] } },
            new() { Name = "memory", EmptyDir = new EmptyDirVolumeSource { Medium = StorageMedium.Memory } },
        ];

        drone.Queens.Put(pod with { Spec = pod.Spec with { Volumes = [.. volumes] } });
        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("reader").Phase == PodPhase.Failed);
        string read = Of(drone, "reader")!.State.Terminated!.Message;
        drone.Queens.Delete("reader", 0);

        Assert.True(File.Exists(file), "the volume's file was deleted");
        Assert.True(File.Exists(onDisk), "the machine's disk was unmounted or emptied");
        await drone.UntilAsync("nothing of the pod is left", () => Directory.GetDirectories(Path.Combine(data, "pods")).Length == 0);
        Assert.Equal("one two", read);
        Assert.Equal("one two", await File.ReadAllTextAsync(file) + await File.ReadAllTextAsync(onDisk));
    }

    private string DataFolder(string kind)
    {
        string real = _machine.Folder("large/drone");
        return kind switch
        {
            "link" => _machine.Link("data", "large/drone"),
            "below a link" => Path.Combine(_machine.Link("data", "large"), "drone"),
            "bind mount" => _machine.Bind("large/drone", "data"),
            _ => real,
        };
    }
}

public sealed class ProcessSubPathTests() : SubPathTests(new NoEngine());

[Collection("containerd")]
public sealed class ContainerdSubPathTests(ContainerdEngine engine) : SubPathTests(engine);
