using System.Security.Cryptography;
using Hive.Drone.Tests.Images;
using Hive.Drone.Tests.Support;
using Hive.Images;
using Hive.Images.Pushed;
using Hive.Images.Store;
using Hive.Objects;
using Hive.Platform;
using Hive.TestKit;
using Xunit;
using static Hive.Drone.Tests.Support.Shown;

namespace Hive.Drone.Tests.Usage;

/// <summary>A drone whose folder is a small disk, with pulled images under crun or runc.</summary>
public sealed class FullDiskTests : IAsyncLifetime, IDisposable
{
    private readonly MountFolder _disks = new();
    private ScriptedRegistry _registry = null!;

    private string Data => _disks["data"];

    public async Task InitializeAsync()
    {
        Needs.Installed("runc", "/bin/busybox");
        MountFolder.Run("mount", "-t", "tmpfs", "-o", "size=120m", "tmpfs", _disks.Folder("data"));
        _registry = await ScriptedRegistry.StartAsync();
    }

    public async Task DisposeAsync() => await _registry.DisposeAsync();

    public void Dispose() => _disks.Dispose();

    [Fact]
    public async Task Pod_that_fills_the_disk_to_the_last_byte_is_evicted_and_its_files_are_removed()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: Data);
        drone.Queens.Put(Running("fill", Publish("shell", 0), "cat /dev/zero >/f; exec sleep 600"));

        await drone.UntilAsync("evicted", () => drone.Queens.StatusOf("fill") is { Phase: "Failed", Reason: "Evicted" });

        await drone.UntilAsync("room", () => DiskCalls.SpaceAt(Data)!.Value.AvailableBytes > 90 << 20);
        Assert.Equal((137, "Error"), Of(drone, "fill")!.State.Terminated is { } end ? (end.ExitCode, end.Reason) : default);
    }

    [Fact]
    public async Task Probes_run_and_an_exit_code_is_kept_on_a_full_disk()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: Data);
        Pod pod = Running("job", Publish("shell", 0), "until test -e /dev/shm/done; do sleep 0.1; done; exit 7");
        var probe = new Objects.Probe
        {
            Exec = new() { Command = ["sh", "-c", "test -e /signs/full && : >/dev/shm/done"] },
            PeriodSeconds = 1,
        };
        drone.Queens.Put(pod with
        {
            Spec = pod.Spec with
            {
                Priority = 2_000_000_000,
                Volumes = [new Volume { Name = "signs", HostPath = new() { Path = _disks.Folder("signs") } }],
                Containers = [pod.Spec.Containers[0] with
                {
                    ReadinessProbe = probe with { TimeoutSeconds = 30 },
                    VolumeMounts = [new VolumeMount { Name = "signs", MountPath = "/signs" }],
                }],
            },
        });
        await drone.UntilAsync("running", () => Of(drone, "job")?.State.Running is not null);

        await FillAsync();
        _disks.Write("signs/full");

        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("job").Phase == "Failed");
        Assert.Equal(7, Of(drone, "job")!.State.Terminated!.ExitCode);
    }

    [Fact]
    public async Task Pull_that_does_not_fit_removes_an_unused_image()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: Data);
        foreach (string name in (string[])["first", "second"])
        {
            drone.Queens.Put(Running(name, Publish(name, 20), "true"));
            await drone.UntilAsync($"{name} has run", () => drone.Queens.StatusOf(name).Phase == "Succeeded");
            drone.Queens.Delete(name, 0);
            await drone.UntilAsync("gone",
                () => !drone.Queens.Knows(name) && Directory.GetDirectories(_disks["data/pods"]).Length == 0);
        }
    }

    [Fact]
    public async Task Push_that_does_not_fit_removes_an_unused_image()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: Data);
        drone.Queens.Put(Running("old", Publish("large", 20), "true"));
        await drone.UntilAsync("given back", () =>
            drone.Queens.StatusOf("old").Phase == "Succeeded" && Directory.GetDirectories(_disks["data/pods"]).Length == 0);
        byte[] layer = new byte[40 << 20];
        byte[] manifest = new PushedManifest(BlobOf([]), [BlobOf(layer)]).ToJson();
        using HttpClient queen = DroneUnderTest.Client(DroneUnderTest.Signer.Issue("queen-1", "hive:queens"));
        string UrlOf(byte[] blob) => $"https://127.0.0.1:{drone.Daemon.Port}/images?name=app:1&digest={BlobOf(blob).Digest}";
        (await queen.PutAsync(UrlOf(manifest), new ByteArrayContent(manifest))).EnsureSuccessStatusCode();
        (await queen.GetAsync(UrlOf(manifest))).EnsureSuccessStatusCode();

        using HttpResponseMessage answer = await queen.PutAsync(UrlOf(layer), new ByteArrayContent(layer));

        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        Assert.Contains(drone.Queens.Events, news => news.Reason == "LogsRemoved");
    }

    [Fact]
    public async Task Finished_pod_frees_what_it_wrote_to_its_root()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: Data);

        drone.Queens.Put(Running("job", Publish("shell", 0), "head -c 50000000 /dev/zero >/f; echo done"));

        await drone.UntilAsync("ended", () => drone.Queens.StatusOf("job").Phase == "Succeeded");
        await drone.UntilAsync("room", () => DiskCalls.SpaceAt(Data)!.Value.AvailableBytes > 100 << 20);
        Assert.Equal("done\n", await drone.LogAsync("job/main", 1));
    }

    [Fact]
    public async Task Image_that_only_a_finished_pod_has_goes_when_room_is_short_and_other_logs_stay()
    {
        await using DroneUnderTest drone = await DroneUnderTest.StartAsync(dataFolder: Data);
        drone.Queens.Put(Running("old", Publish("large", 20), "echo old"));
        drone.Queens.Put(TestPods.Shell("other", "echo other", restart: "Never"));
        await drone.UntilAsync("ended", () => drone.Queens.Names().All(name => drone.Queens.StatusOf(name).Phase == "Succeeded"));
        await drone.UntilAsync("given back", () => Directory.GetDirectories(_disks["data/pods"]).Length == 0);
        long free = DiskCalls.SpaceAt(Data)!.Value.AvailableBytes;

        await Script.RunAsync(Data, $"fallocate -l {free - (12 << 20)} filler");

        await drone.UntilAsync("room", () => DiskCalls.SpaceAt(Data)!.Value.AvailableBytes > 30 << 20);
        Assert.Contains(drone.Queens.Events, news => news.Reason == "LogsRemoved");
        Assert.Equal("Completed", Of(drone, "old")!.State.Terminated!.Reason);
        Assert.Equal("other\n", await drone.LogAsync("other/main", 1));
    }

    [Fact]
    public async Task Image_is_removed_from_a_disk_without_a_free_byte()
    {
        var store = new ImageStore(Path.Combine(Data, "store"));
        byte[] layer = TestLayers.Of(TestLayers.File("big", new byte[1 << 20]));
        await ImageImport.RunAsync(store, TestLayers.Archive("a", [], layer), same => same, CancellationToken.None);
        await FillAsync();

        Assert.True(store.Remove(store.Find("a")!.Id));
        store.Collect();

        Assert.InRange(DiskCalls.SpaceAt(Data)!.Value.AvailableBytes, 1 << 20, 3 << 20);
        Assert.Empty(new ImageStore(Path.Combine(Data, "store")).All);
    }

    private async Task FillAsync()
    {
        await Script.RunAsync(Data, "cat /dev/zero >filler 2>/dev/null || true");
        Assert.Equal(0, DiskCalls.SpaceAt(Data)!.Value.AvailableBytes);
    }

    private string Publish(string tag, int megabytes)
    {
        byte[][] layers = [BuiltInEngine.Busybox(), TestLayers.Of(TestLayers.File(tag, new byte[megabytes << 20]))];
        _registry.Publish(tag, TestLayers.Config([], layers), layers);
        return $"{_registry.Address.Authority}/shop:{tag}";
    }

    private static Blob BlobOf(byte[] content) =>
        new(Digest.Parse($"sha256:{Convert.ToHexStringLower(SHA256.HashData(content))}"), content.Length);

    private static Pod Running(string name, string image, string script) =>
        TestPods.Shell(name, script, container => container with { Image = image }, "Never");
}
