using System.Text;
using Hive.Drone.Tests.Support;
using Hive.Images;
using Hive.Images.Store;
using Xunit;
using static Hive.TestKit.TestLayers;

namespace Hive.Drone.Tests.Images;

public sealed class ImageStoreTests
{
    private static readonly byte[] Base = Of(File("base"));

    [Fact]
    public async Task Layer_is_shared_and_goes_with_the_last_image_that_has_it()
    {
        using var folder = new StoreFolder();
        StoredImage one = await folder.ImportAsync("one", Base, Of(File("one"))),
            two = await folder.ImportAsync("two", Base, Of(File("two")));
        Assert.Equal(one.Layers[0], two.Layers[0]);

        Assert.True(folder.Store.Remove(one.Id));
        folder.Store.Collect();
        Assert.False(Directory.Exists(one.Layers[1]));
        Assert.Equal("base two", await folder.PathsAsync(two));

        Assert.True(folder.Store.Remove(two.Id));
        folder.Store.Collect();
        Assert.Empty(folder.Content);
    }

    [Fact]
    public async Task Opening_keeps_finished_images_and_deletes_what_a_crash_has_left()
    {
        using var folder = new StoreFolder();
        StoredImage image = await folder.ImportAsync("one", Base);
        string[] finished = folder.Content;
        Directory.CreateDirectory(Path.Combine(folder.Root, "scratch", "half", "upper"));
        Directory.CreateDirectory(Path.Combine(folder.Root, "layers", new string('0', 64)));

        var again = new ImageStore(folder.Root);

        Assert.Equal(image.Id, again.Find("one")?.Id);
        Assert.Equal(finished, folder.Content);
    }

    [Fact]
    public async Task Pushed_image_goes_on_to_another_store_with_the_same_id()
    {
        using StoreFolder first = new(), second = new();
        StoredImage image = await first.ImportAsync("one", Base, Of(File("one")));

        await using Stream archive = first.Store.OpenArchive("one")!;
        await ImageImport.RunAsync(second.Store, archive, same => same, CancellationToken.None);

        Assert.Equal(image.Id, second.Store.Find("one")?.Id);
    }

    [Fact]
    public async Task Name_moves_to_a_new_image_and_the_old_one_stays_by_its_id()
    {
        using var folder = new StoreFolder();
        StoredImage old = await folder.ImportAsync("one", Base), fresh = await folder.ImportAsync("one", Of(File("other")));

        Assert.NotEqual(old.Id, fresh.Id);
        Assert.Empty(folder.Store.Find(old.Id)!.Names);
        Assert.Single(Directory.GetFiles(Path.Combine(folder.Root, "archives")));
    }

    [Fact]
    public async Task Image_that_would_fill_the_disk_is_refused_and_leaves_nothing()
    {
        using var folder = new StoreFolder(() => ImageLimits.ReservedBytes + (1 << 20));

        var failure = await Assert.ThrowsAsync<ImageException>(() => folder.ImportAsync("big", Base, Of(File("big", new byte[9 << 20]))));

        Assert.Contains("no space left", failure.Message, StringComparison.Ordinal);
        Assert.Empty(folder.Content);
    }

    [Fact]
    public void Index_of_level_3_is_read_and_written_unchanged()
    {
        string sample = Sample();

        Assert.Equal(sample.Trim(), Encoding.UTF8.GetString(ImageIndex.Parse(Encoding.UTF8.GetBytes(sample), "index.json").ToJson()));
    }

    /// <summary>The sample is a whole store with one pushed image. Its second layer deletes a file, and replaces a folder.</summary>
    [Fact]
    public async Task Store_of_level_3_opens_with_its_layers_and_its_archive()
    {
        const string Name = "docker.io/library/shop:1";
        using StoreFolder folder = new(), other = new();
        await using (FileStream sample = System.IO.File.Create(Path.Combine(folder.Folder, "sample")))
        {
            await typeof(ImageStoreTests).Assembly.GetManifestResourceStream("store-level-3.tar.gz")!.CopyToAsync(sample);
        }
        await Script.RunAsync(folder.Root, "tar --xattrs --xattrs-include='*' --numeric-owner -xzf ../sample");

        var store = new ImageStore(folder.Root);

        StoredImage image = store.Find(Name)!;
        Assert.Equal(("1000", "/shop"), (image.Defaults.User, image.Defaults.Arguments.Single()));
        Assert.Equal("etc etc/changed etc/own link var var/new", await folder.PathsAsync(image));
        Assert.Equal("newmine1000:100\n", await Script.RunAsync(folder.Mount(image), "cat etc/changed link; stat -c %u:%g etc/own"));
        // A later pull finds the stored layers only if it gives them the same names.
        await using Stream archive = store.OpenArchive(Name)!;
        await ImageImport.RunAsync(other.Store, archive, same => same, CancellationToken.None);
        Assert.Equal(image.Layers.Select(Path.GetFileName), other.Store.Find(image.Id)!.Layers.Select(Path.GetFileName));
    }

    [Theory]
    [InlineData("\"level\": 3", "\"level\": 4", "needs a later release")]
    [InlineData("\"images\"", "\"other\"", "is malformed")]
    public async Task Index_that_is_not_understood_stops_the_store_and_keeps_its_layers(string old, string changed, string reason)
    {
        using var folder = new StoreFolder();
        await folder.ImportAsync("one", Base);
        string[] before = folder.Content;
        await System.IO.File.WriteAllTextAsync(Path.Combine(folder.Root, "index.json"),
            Sample().Replace(old, changed, StringComparison.Ordinal));

        Assert.Contains(reason, Assert.Throws<ImageException>(() => new ImageStore(folder.Root)).Message, StringComparison.Ordinal);
        Assert.Equal(before, folder.Content);
    }

    private static string Sample()
    {
        using var reader = new StreamReader(typeof(ImageStoreTests).Assembly.GetManifestResourceStream("index-level-3.json")!);
        return reader.ReadToEnd();
    }
}
