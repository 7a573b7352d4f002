using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Tests.Pods;
using Hive.Drone.Tests.Support;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

/// <summary>The sample <c>image-volume</c> shows the files on each runtime.</summary>
public sealed class ImageVolumeTests(BuiltInEngine engine) : IClassFixture<BuiltInEngine>
{
    [Fact]
    public void Failed_pull_shows_in_the_status_and_backs_off()
    {
        var mount = new VolumeMount { Name = "model", MountPath = "/model" };
        var pod = new ScriptedPod(new PodSpec
        {
            Containers = [ScriptedPod.Named("main") with { VolumeMounts = [mount] }],
            Volumes = [new Volume { Name = "model", Image = new() { Reference = "model:1" } }],
        });

        pod.Answer<Order.PrepareVolume>(OrderOutcome.Retry(ImageReasons.Pull, "not found"));
        pod.Advance(9);

        Assert.Equal(ImageReasons.Pull, pod.Status.ContainerStatuses[0].State.Waiting?.Reason);
        Assert.Empty(pod.Pending);
        pod.Advance(1);
        pod.Answer<Order.PrepareVolume>(OrderOutcome.Done);
        Assert.Equal(["main"], pod.Started);
    }

    [Fact]
    public async Task Image_stays_while_its_volume_exists_and_the_host_image_is_refused()
    {
        string folder = Path.GetDirectoryName(engine.Socket)!;
        string volume = Directory.CreateDirectory(Path.Combine(folder, "volume")).FullName;
        await using ProcessRuntime runtime = await ProcessRuntime.OpenAsync(folder, Path.GetFileName(folder), "boot", default);
        string id = (await runtime.FindImageAsync(engine.Shell, default))!.Id;

        await Assert.ThrowsAsync<IOException>(() => runtime.KeepLayersAsync(Confinement.HostImage, "", volume, default));
        await runtime.KeepLayersAsync(engine.Shell, id, volume, default);

        Assert.False(await runtime.RemoveImageAsync(id, default));
        Directory.Delete(volume);
        Assert.True(await runtime.RemoveImageAsync(id, default));
    }
}
