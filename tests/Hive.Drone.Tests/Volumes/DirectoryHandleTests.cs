using Hive.Platform;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

public sealed class DirectoryHandleTests : IDisposable
{
    private readonly string _outside = Directory.CreateTempSubdirectory("hive-beneath-").FullName;
    private readonly string _volume;

    public DirectoryHandleTests()
    {
        _volume = Path.Combine(_outside, "volume");
        Directory.CreateDirectory(Path.Combine(_volume, "a", "b"));
        File.WriteAllText(Path.Combine(_volume, "a", "b", "file"), "inside");
        File.WriteAllText(Path.Combine(_outside, "secret"), "outside");
    }

    public void Dispose() => Directory.Delete(_outside, recursive: true);

    [Theory]
    [InlineData("../secret", false)]
    [InlineData("../secret", true)]
    [InlineData("../volume/a/b/file", false)]
    [InlineData("../volume/a/b/file", true)]
    [InlineData("/etc/hostname", false)]
    [InlineData("/etc/hostname", true)]
    public void Symbolic_link_to_outside_of_a_directory_is_rejected(string target, bool byHand)
    {
        File.CreateSymbolicLink(Path.Combine(_volume, "link"), target);
        using DirectoryHandle volume = DirectoryHandle.Open(_volume);
        Assert.Throws<PathEscapeException>(() => Find(volume, "link", byHand));
        Assert.Throws<PathEscapeException>(() => Find(volume, "a/../link", byHand));
        Assert.Throws<PathEscapeException>(() => Find(volume, "a/../../secret", byHand));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Symbolic_links_inside_a_directory_are_followed(bool byHand)
    {
        File.CreateSymbolicLink(Path.Combine(_volume, "a", "up"), "../a/b");
        File.CreateSymbolicLink(Path.Combine(_volume, "twice"), "a/up/file");
        using DirectoryHandle volume = DirectoryHandle.Open(_volume);
        using SafeFileHandle found = Find(volume, "twice", byHand);
        Assert.Equal("inside", File.ReadAllText(DirectoryHandle.PathOf(found)));
        Assert.Throws<FileNotFoundException>(() => Find(volume, "a/none", byHand));
    }

    [Fact]
    public void Resolved_directory_is_mounted_even_if_a_link_replaces_it_meanwhile()
    {
        Needs.Root();
        string place = Path.Combine(_outside, "place");
        Directory.CreateDirectory(place);
        using DirectoryHandle volume = DirectoryHandle.Open(_volume);
        using SafeFileHandle found = volume.Resolve("a/b");
        Directory.Move(Path.Combine(_volume, "a"), Path.Combine(_volume, "moved"));
        File.CreateSymbolicLink(Path.Combine(_volume, "a"), "/");

        Mounts.BindTo(DirectoryHandle.PathOf(found), place);

        Assert.Equal([Path.Combine(place, "file")], Directory.GetFileSystemEntries(place));
        Mounts.Clear(_outside);
        Assert.Empty(Directory.GetFileSystemEntries(place));
        Assert.True(File.Exists(Path.Combine(_volume, "moved", "b", "file")));
    }

    [Fact]
    public void Deletion_removes_symbolic_links_but_not_their_targets()
    {
        File.CreateSymbolicLink(Path.Combine(_volume, "a", "out"), _outside);
        using DirectoryHandle volume = DirectoryHandle.Open(_volume);
        volume.Delete("a");
        volume.Delete("a");
        Assert.Empty(Directory.GetFileSystemEntries(_volume));
        Assert.True(File.Exists(Path.Combine(_outside, "secret")));
    }

    [Fact]
    public void Missing_directories_are_never_created_outside_through_a_link()
    {
        using DirectoryHandle volume = DirectoryHandle.Open(_volume);
        using (DirectoryHandle made = volume.MakeDirectory("a/new/deep", (UnixFileMode)0b111_111_111))
        {
            Assert.Equal((UnixFileMode)0b111_111_111, File.GetUnixFileMode(made.Path));
        }
        File.CreateSymbolicLink(Path.Combine(_volume, "out"), "..");
        Assert.Throws<PathEscapeException>(() => volume.MakeDirectory("out/planted", (UnixFileMode)0b111_111_111));
        Assert.False(Directory.Exists(Path.Combine(_outside, "planted")));
    }

    private static SafeFileHandle Find(DirectoryHandle volume, string path, bool byHand) =>
        byHand ? volume.Walk(path, 0) : volume.Resolve(path);
}
