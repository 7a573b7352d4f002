using System.Formats.Tar;
using System.IO.Compression;
using Hive.Drone.Tests.Support;
using Hive.Images;
using Hive.Images.Layers;
using Hive.Images.Store;
using Hive.Primitives;
using Xunit;
using static Hive.TestKit.TestLayers;

namespace Hive.Drone.Tests.Images;

/// <summary>How layers change the tree below them. Links that lead outside point into the test's own folder.</summary>
public sealed class LayerTests : IDisposable
{
    private readonly StoreFolder _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("a/.wh.old", "a a/sub a/sub/old b")]
    [InlineData(".wh.a", "b")]
    [InlineData(".wh.a a/sub/.wh.old", "b")]
    [InlineData(".wh.a a/new", "a a/new b")]
    [InlineData("a/new .wh.a", "a a/new b")]
    [InlineData("a/.wh..wh..opq a/new", "a a/new b")]
    [InlineData("a/sub/new a/.wh..wh..opq", "a a/sub a/sub/new b")]
    [InlineData("a/new a/.wh.new", "a a/new a/old a/sub a/sub/old b")]
    [InlineData(".wh..wh..opq c", "c")]
    [InlineData("a .wh.missing", "a b")]
    public async Task Whiteouts_hide_only_what_lower_layers_have(string entries, string paths)
    {
        StoredImage image = await _store.ImportAsync("x", Of(File("a/old"), File("a/sub/old"), File("b")),
            Of([.. entries.Split(' ').Select(name => File(name))]));

        Assert.Equal(paths, await _store.PathsAsync(image));
    }

    [Fact]
    public async Task Entries_follow_the_links_of_lower_layers_inside_the_root()
    {
        StoredImage image = await _store.ImportAsync("x",
            Of(File("usr/bin/old", "first"), Link(TarEntryType.SymbolicLink, "bin", "/usr/bin")),
            Of(File("bin/new"), Link(TarEntryType.HardLink, "same", "bin/old")));

        Assert.Equal("bin same usr usr/bin usr/bin/new usr/bin/old", await _store.PathsAsync(image));
        Assert.Equal("first", await Script.RunAsync(_store.Mount(image), "test same -ef usr/bin/old; cat same"));
    }

    [Fact]
    public async Task Folder_that_a_layer_does_not_list_keeps_its_owner_and_mode()
    {
        TarEntry folder = Folder("tmp/");
        (folder.Mode, folder.Uid) = ((UnixFileMode)0b1_111_111_111, 7);

        StoredImage image = await _store.ImportAsync("x", Of(folder), Of(File("tmp/file")));

        Assert.Equal("1777 7\n", await Script.RunAsync(_store.Mount(image), "stat -c '%a %u' tmp"));
    }

    [Theory]
    [InlineData("../outside/kept")]
    [InlineData("OUTSIDE/kept")]
    [InlineData("absolute/kept")]
    [InlineData("relative/kept")]
    [InlineData("absolute/new/file")]
    [InlineData("absolute/.wh.kept")]
    [InlineData("relative/.wh..wh..opq")]
    [InlineData("to-file")]
    public async Task Nothing_outside_the_root_is_changed(string name)
    {
        (string root, string outside) = MakeNeighbours();
        const string Facts = "find . -printf '%p %y %m %U %s %T@\\n'";
        string before = await Script.RunAsync(outside, Facts);

        Apply(root, Link(TarEntryType.SymbolicLink, "absolute", outside), Link(TarEntryType.SymbolicLink, "relative", "../outside"),
            Link(TarEntryType.SymbolicLink, "to-file", outside + "/kept"),
            File(name.Replace("OUTSIDE", outside, StringComparison.Ordinal), "changed"));

        Assert.Equal(before, await Script.RunAsync(outside, Facts));
    }

    [Fact]
    public void Folder_that_becomes_a_link_does_not_pass_its_time_outside()
    {
        (string root, string outside) = MakeNeighbours();
        TarEntry old = Folder("a/outside/");
        old.ModificationTime = DateTimeOffset.UnixEpoch;

        Apply(root, old, Link(TarEntryType.SymbolicLink, "a", _store.Folder));

        Assert.NotEqual(DateTime.UnixEpoch, Directory.GetLastWriteTimeUtc(outside));
    }

    [Theory]
    [InlineData("../outside/kept")]
    [InlineData("way/kept")]
    public void Hard_link_to_a_file_outside_is_refused(string target)
    {
        (string root, string outside) = MakeNeighbours();

        Assert.Throws<ImageException>(() =>
            Apply(root, Link(TarEntryType.SymbolicLink, "way", outside), Link(TarEntryType.HardLink, "copy", target)));
    }

    [Theory]
    [InlineData("a/.wh...", "names no file")]
    [InlineData("a/.wh.", "names no file")]
    [InlineData("loop/file", "too many symbolic links")]
    public void Meaningless_entry_is_refused(string name, string reason) => Assert.Contains(reason, Assert.Throws<ImageException>(() =>
        Apply(MakeNeighbours().Root, Folder("a/"), Link(TarEntryType.SymbolicLink, "loop", "loop"), File(name))).Message,
            StringComparison.Ordinal);

    [Fact]
    public async Task Attributes_of_a_layer_cannot_steer_the_overlay()
    {
        var steering = new PaxTarEntry(TarEntryType.Directory, "a/",
            new Dictionary<string, string> { ["SCHILY.xattr.trusted.overlay.opaque"] = "y" });

        Assert.Equal("a a/old", await _store.PathsAsync(await _store.ImportAsync("x", Of(File("a/old")), Of(steering))));
    }

    [Fact]
    public async Task Image_with_the_most_layers_can_be_mounted_and_one_more_is_refused()
    {
        byte[][] layers = [.. Enumerable.Range(0, ImageLimits.Layers + 1).Select(number => Of(File($"{number}")))];

        Assert.Equal(ImageLimits.Layers, Directory.GetFiles(_store.Mount(await _store.ImportAsync("x", layers[..^1]))).Length);
        await Assert.ThrowsAsync<ImageException>(() => _store.ImportAsync("y", layers));
    }

    [Fact]
    public void Layer_that_unpacks_to_more_than_its_limit_is_refused()
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true)) gzip.Write(new byte[1 << 20]);
        packed.Position = 0;
        using var content = new LayerContent(packed, (1 << 20) - 1, CancellationToken.None);

        Assert.Contains("larger than", Assert.Throws<ImageException>(() => content.Finish()).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(TarEntryFormat.Ustar)]
    [InlineData(TarEntryFormat.Gnu)]
    [InlineData(TarEntryFormat.Pax)]
    public void Long_name_is_read_in_each_format(TarEntryFormat format)
    {
        string name = $"{new string('d', 90)}/{new string('f', 90)}";
        TarEntry entry = format switch
        {
            TarEntryFormat.Ustar => new UstarTarEntry(TarEntryType.RegularFile, name),
            TarEntryFormat.Gnu => new GnuTarEntry(TarEntryType.RegularFile, name) { Uid = 100_000_000 },
            _ => new PaxTarEntry(TarEntryType.RegularFile, name) { Uid = 100_000_000 },
        };

        TarItem item = new TarItems(new MemoryStream(Of(entry))).Next()!;

        Assert.Equal((name, (uint)entry.Uid), (item.Name, item.User));
    }

    [Theory]
    [InlineData("a/.wh..wh..opq")]
    [InlineData(".wh.a")]
    public void Ten_times_the_files_and_marks_take_at_most_15_times_the_steps(string mark)
    {
        long few = Unpack(30, mark, new WorkBudget());
        Assert.InRange(Unpack(300, mark, new WorkBudget()), few + 1, 15 * few);
    }

    [Fact]
    public void Layer_whose_paths_exceed_the_budget_is_refused() => Assert.Contains("too long paths",
        Assert.Throws<ImageException>(() => Unpack(30, ".wh.a", new WorkBudget(maxBytes: 50))).Message, StringComparison.Ordinal);

    private long Unpack(int files, string mark, WorkBudget budget)
    {
        string root = Directory.CreateDirectory(Path.Combine(_store.Folder, $"root-{files}")).FullName;
        IEnumerable<string> names = Enumerable.Range(0, files).Select(at => $"a/{at}").Concat(Enumerable.Repeat(mark, files / 10));
        new LayerChanges(root, _ => { }, budget).Apply(new MemoryStream(Of([.. names.Select(name => File(name))])));
        Assert.Equal(files, Directory.GetFiles(Path.Combine(root, "a")).Length);
        return budget.Steps;
    }

    private (string Root, string Outside) MakeNeighbours()
    {
        string outside = Directory.CreateDirectory(Path.Combine(_store.Folder, "outside")).FullName;
        System.IO.File.WriteAllText(Path.Combine(outside, "kept"), "kept");
        return (Directory.CreateDirectory(Path.Combine(_store.Folder, "root")).FullName, outside);
    }

    private static void Apply(string root, params TarEntry[] entries) =>
        new LayerChanges(root, _ => { }, new WorkBudget()).Apply(new MemoryStream(Of(entries)));
}
