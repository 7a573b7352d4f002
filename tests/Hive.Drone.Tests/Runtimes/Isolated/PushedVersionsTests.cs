using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes.Process;
using Hive.Drone.Shell;
using Hive.Drone.Tests.Images;
using Hive.Images;
using Hive.Images.Pushed;
using Hive.Images.Store;
using Hive.Objects;
using Hive.TestKit;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Drone.Tests.Runtimes.Isolated;

public sealed class PushedVersionsTests : IAsyncLifetime, IDisposable
{
    private const string Image = "shop:prod";
    private static readonly byte[] Base = TestLayers.Of([TestLayers.File("base", "shared by all versions")]);
    private readonly StoreFolder _folder = new();
    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow) { AutoAdvanceAmount = TimeSpan.FromSeconds(1) };
    private readonly PodViews _views = new();
    private ProcessRuntime _runtime = null!;
    private PushedVersions _versions = null!;

    public async Task InitializeAsync()
    {
        _runtime = await ProcessRuntime.OpenAsync(PathOf("process"), Path.GetFileName(_folder.Folder), "boot", default);
        _versions = new PushedVersions(PathOf("pushed"), _runtime, new SharedImages(PathOf("shared")), _clock, _views);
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

    [Theory]
    [InlineData(false, 60, true)]
    [InlineData(true, 1, true)]
    [InlineData(true, 60, false)]
    public async Task Unused_tag_keeps_only_its_blobs_and_can_be_installed_again(bool isUnused, int minutes, bool staysUnpacked)
    {
        Digest version = await PushAsync("1");
        string record = PushedImages.RecordName(Image)!;
        var records = new PushedRecords(new Dictionary<string, string> { [record] = $"{version}" }, isUnused ? [record] : []);
        _clock.Advance(TimeSpan.FromMinutes(minutes));

        await _versions.RemoveUnpackedAsync(records, default);

        Assert.Equal(staysUnpacked, await _runtime.FindImageAsync(Image, default) is not null);
        Assert.Equal(staysUnpacked ? null : version, (await _versions.FindPackedAsync(Image, default))?.Digest);
        Assert.Equal(version, (await _versions.InstallAsync(Image, version, default)).Digest);
    }

    [Fact]
    public async Task Blob_of_a_failed_push_counts_as_abandoned_after_an_hour()
    {
        await PushAsync("1");
        byte[] part = "never installed"u8.ToArray();
        var digest = Digest.Parse($"sha256:{Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(part))}");
        await _versions.Blobs.ReceiveAsync(digest, new MemoryStream(part), default);
        Dictionary<string, string> records = [];
        Assert.Empty(_versions.FindAbandonedBlobs(records));

        _clock.Advance(TimeSpan.FromHours(2));

        Assert.Equal(digest.Hex, Assert.Single(_versions.FindAbandonedBlobs(records)).Name);
    }

    [Fact]
    public async Task Size_of_a_version_leaves_out_the_layer_that_it_shares()
    {
        Digest first = await PushAsync("1");
        long alone = _versions.MeasureOwnBlobs().Values.Single();

        await PushAsync("2");

        Assert.Equal(alone - Base.Length, _versions.MeasureOwnBlobs()[(PushedImages.RecordName(Image)!, first)]);
    }

    [Fact]
    public async Task Version_with_a_damaged_blob_stays_unpacked()
    {
        Digest version = await PushAsync("1");
        await File.WriteAllTextAsync(PathOf($"pushed/blobs/{Digest.Of(Base).Hex}"), "damaged");

        await _versions.RemoveUnpackedAsync((await _runtime.FindImageAsync(Image, default))!.Id, default);

        Assert.NotNull(await _versions.FindInstalledAsync(Image, version, default));
    }

    [Fact]
    public async Task Only_a_replaced_version_of_a_needed_tag_may_go_for_room()
    {
        Digest first = await PushAsync("1"), second = await PushAsync("2");
        _clock.Advance(TimeSpan.FromHours(1));
        var records = new PushedRecords(new Dictionary<string, string> { [PushedImages.RecordName(Image)!] = $"{second}" }, []);
        var forgotten = new PushedRecords(new Dictionary<string, string>(), []);

        Assert.Equal([first], records.UnusedOf(_versions.ListSettled()).Select(version => version.Digest));
        Assert.Empty(forgotten.UnusedOf(_versions.ListSettled()));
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
        _views.Publish([new PodView(uid, new(uid, pod, default), PodMemory.New, null)]);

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
