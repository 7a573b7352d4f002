using Hive.Drone.Pods;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Images;
using Hive.Images;
using Hive.Images.Pushed;
using Hive.Images.Store;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

public sealed class PushedVersionsTests : IAsyncLifetime, IDisposable
{
    private const string Image = "shop:prod";
    private static readonly byte[] Base = TestLayers.Of([TestLayers.File("base", "shared by all versions")]);
    private readonly StoreFolder _folder = new();
    private ProcessRuntime _runtime = null!;
    private PushedVersions _versions = null!;

    public async Task InitializeAsync()
    {
        _runtime = await ProcessRuntime.OpenAsync(PathOf("process"), Path.GetFileName(_folder.Folder), "boot", default);
        _versions = new PushedVersions(PathOf("pushed"), _runtime, new SharedImages(PathOf("shared")), TimeProvider.System);
    }

    public async Task DisposeAsync() => await _runtime.DisposeAsync();

    public void Dispose()
    {
        _versions.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Replaced_version_stays_for_an_undo_and_then_leaves_the_shared_layer()
    {
        Digest first = await PushAsync("1"), second = await PushAsync("2");
        Dictionary<string, string> records = new() { [PushedImages.RecordName(Image)!] = second.ToString() };

        await _versions.SweepAsync(records, TimeSpan.FromDays(1), default);
        Assert.Empty(_versions.Blobs.Reserve(first));
        await _versions.SweepAsync(records, TimeSpan.Zero, default);

        Assert.Equal(_versions.Blobs.PartsOf(second).Count(), Directory.GetFiles(PathOf("pushed/blobs")).Length);
        Assert.Empty(_versions.Blobs.Reserve(second));
        Assert.NotNull(await _versions.FindInstalledAsync(Image, second, default));
    }

    [Fact]
    public async Task Removal_of_a_tag_leaves_another_with_the_same_content()
    {
        Digest version = await PushAsync("1");
        await _versions.InstallAsync("shop:1", version, default);

        Assert.True(await _versions.TryRemoveAsync("shop:1", default));

        Assert.Empty(_versions.Blobs.Reserve(version));
        Assert.NotNull(await _versions.FindInstalledAsync(Image, version, default));
    }

    [Fact]
    public async Task Image_that_a_pod_mounts_is_not_removed()
    {
        Digest version = await PushAsync("1");
        var pod = new Pod { Spec = new() { Volumes = [new() { Image = new() { Reference = Image } }] } };
        var uid = new PodUid("p");
        _versions.Pods = () => [new PodView(uid, new(uid, pod, default), PodMemory.New, null)];

        Assert.False(await _versions.TryRemoveAsync(Image, default));

        Assert.NotNull(await _versions.FindInstalledAsync(Image, version, default));
    }

    [Fact]
    public async Task Damaged_layer_is_not_installed_and_is_asked_for_again()
    {
        Digest first = await PushAsync("1");
        await PushAsync("2");
        await File.WriteAllTextAsync(PathOf($"pushed/blobs/{Digest.Of(Base).Hex}"), "damaged");

        await Assert.ThrowsAnyAsync<IOException>(() => _versions.InstallAsync(Image, first, default));

        Assert.Equal([Digest.Of(Base)], _versions.Blobs.Reserve(first));
    }

    [Fact]
    public async Task Shortened_upload_leaves_no_file()
    {
        await Assert.ThrowsAnyAsync<IOException>(() => _versions.Blobs.ReceiveAsync(Digest.Of(Base), new MemoryStream(Base[..9]), default));

        Assert.Empty(Directory.GetFiles(PathOf("pushed/blobs")));
    }

    private async Task<Digest> PushAsync(string content)
    {
        byte[] top = TestLayers.Of([TestLayers.File("version", content)]);
        await using (FileStream file = File.Create(PathOf("image.tar"))) await TestLayers.Archive(Image, [], Base, top).CopyToAsync(file);
        using var archive = new ImageArchive(PathOf("image.tar"), default);
        var blobs = new ArchivedBlobs(archive, archive.Images[0]);
        while (_versions.Blobs.Reserve(blobs.Version) is [var missing, ..])
        {
            await using Stream blob = blobs.Open(missing);
            await _versions.Blobs.ReceiveAsync(missing, blob, default);
        }
        await _versions.InstallAsync(Image, blobs.Version, default);
        return blobs.Version;
    }

    private string PathOf(string name) => Path.Combine(_folder.Folder, name);
}
