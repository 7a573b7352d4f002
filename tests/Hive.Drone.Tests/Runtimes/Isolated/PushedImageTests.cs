using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Tests.Images;
using Hive.Drone.Tests.Support;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

/// <summary>The process runtime with an image of <c>hive image push</c>, without a drone. Its data folder is a link.</summary>
public sealed class PushedImageTests : IAsyncLifetime, IDisposable
{
    private const string Image = "local/pushed:1", Main = "u_main_0";
    private readonly StoreFolder _folder = new();
    private ProcessRuntime _runtime = null!;
    private ContainerSpec _spec = null!;

    public async Task InitializeAsync()
    {
        Needs.Installed("runc", "/bin/busybox");
        string node = Path.GetFileName(_folder.Folder);
        string data = Path.Combine(_folder.Folder, "data");
        Directory.CreateSymbolicLink(data, Directory.CreateDirectory(Path.Combine(_folder.Folder, "disk")).FullName);
        _runtime = await ProcessRuntime.OpenAsync(Path.Combine(data, "process"), node, "boot", default);
        Assert.Null(await _runtime.ImportImageAsync(TestLayers.Archive(Image, [], BuiltInEngine.Busybox()), default));
        _spec = new ContainerSpec
        {
            Pod = new PodIdentity(new PodUid("u"), "default", "only"),
            Container = "main",
            Attempt = 0,
            SpecHash = 1,
            Image = Image,
            ImageId = (await _runtime.FindImageAsync(Image, default))!.Id,
            Hostname = "only",
            Sandbox = new ObservedSandbox("u_POD_0", true, null, 0),
            Command = ["sh", "-c", "echo ran >>/out/trace; exec sleep 600"],
            Mounts = [new MountSpec(_folder.Folder, "/out", false, true)],
        };
    }

    public async Task DisposeAsync()
    {
        await RemoveContainerAsync();
        await _runtime.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Image_stays_while_a_container_has_it()
    {
        Assert.Equal(OrderOutcome.Done, await _runtime.StartContainerAsync(_spec, default));
        Assert.Null(await _runtime.ImportImageAsync(TestLayers.Archive(Image, []), default));
        Assert.False(await _runtime.RemoveImageAsync(_spec.ImageId, default));

        await RemoveContainerAsync();
        Assert.Null(await _runtime.ImportImageAsync(TestLayers.Archive(Image, []), default));

        Assert.Null(await _runtime.FindImageAsync(_spec.ImageId, default));
    }

    [Fact]
    public async Task Program_does_not_start_after_its_session_but_can_with_a_new_order()
    {
        ContainerSpec late = _spec with { StartBefore = HeldUpStart.Boottime() - TimeSpan.FromSeconds(1) };

        Assert.Equal(OrderOutcome.TooLate, await _runtime.StartContainerAsync(late, default));

        Assert.False(File.Exists(Path.Combine(_folder.Folder, "trace")));
        Assert.Equal(OrderOutcome.Done, await _runtime.StartContainerAsync(_spec, default));
        Assert.Equal(0, (await _runtime.ExecAsync(Main, ["true"], TimeSpan.FromSeconds(60), default)).ExitCode);
    }

    [Fact]
    public async Task Image_is_exported_by_any_spelling_of_its_name_and_other_data_is_refused()
    {
        await using Stream? archive = await _runtime.ExportImageAsync("docker.io/" + Image, default);

        Assert.NotNull(archive);
        Assert.Contains("no archive of images", await _runtime.ImportImageAsync(new MemoryStream(new byte[10_240]), default),
            StringComparison.Ordinal);
    }

    private async Task RemoveContainerAsync()
    {
        await _runtime.StopContainerAsync(Main, null, TimeSpan.Zero, CancellationToken.None).WaitAsync(Poll.Limit);
        await Poll.UntilAsync(async () => (await _runtime.RemoveAsync(Main, default)).Result != OrderResult.Retry, "the removal");
    }
}
