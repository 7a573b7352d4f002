using Hive.Drone.Tests.Support;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

/// <summary>No deletion crosses a mount or follows a link. The mounts are real.</summary>
public sealed class FileTreeTests : IDisposable
{
    private readonly MountFolder _machine = new();

    public void Dispose() => _machine.Dispose();

    [Fact]
    public void Mounts_are_kept_and_named_and_everything_else_is_deleted()
    {
        string own = _machine.Write("tree/a/own"), file = _machine.Write("user/file");
        _machine.Disk("tree/disk");
        string onDisk = _machine.Write("tree/disk/file");
        string[] mounts = [_machine.Bind("user", "tree/b/same device"), _machine["tree/disk"], _machine.Bind("user/file", "tree/file")];

        var kept = Assert.Throws<MountsKeptException>(() => FileTree.Delete(_machine["tree"]));

        Assert.Equal(mounts, kept.Points.Order(StringComparer.Ordinal));
        Assert.Equal((true, true, false), (File.Exists(file), File.Exists(onDisk), Directory.Exists(Path.GetDirectoryName(own))));
    }

    [Fact]
    public void Folder_that_is_a_mount_is_not_entered()
    {
        string file = _machine.Write("user/file");

        Assert.Throws<MountsKeptException>(() => FileTree.Delete(_machine.Bind("user", "tree")));

        Assert.True(File.Exists(file));
    }

    [Theory]
    [InlineData("tree", "tree")]
    [InlineData("tree", "tree/")]
    [InlineData("tree/deep/link", "tree")]
    public void Link_is_deleted_and_its_target_is_kept(string link, string deleted)
    {
        string file = _machine.Write("user/file");
        _machine.Link(link, "user");

        FileTree.Delete(_machine[deleted]);

        Assert.Equal((true, false), (File.Exists(file), Path.Exists(_machine["tree"])));
    }

    [Theory]
    [InlineData("folder", true)]
    [InlineData("link", false)]
    [InlineData("mount", false)]
    public void Data_folder_that_is_a_link_or_a_mount_is_only_emptied(string kind, bool deleted)
    {
        string file = _machine.Write("large/queen/journal");
        string data = kind switch
        {
            "link" => _machine.Link("data", "large"),
            "mount" => _machine.Bind("large", "data"),
            _ => _machine["large"],
        };

        Assert.Equal(deleted, FileTree.DeleteDataFolder(data));

        Assert.Equal((false, !deleted), (File.Exists(file), Directory.Exists(data)));
    }

    [Fact]
    public void Clear_finds_stacked_mounts_through_a_link_and_leaves_their_sources_mounted()
    {
        _machine.Disk("user/disk");
        string file = _machine.Write("user/disk/file");
        _machine.Bind("user", "large/pod/copy");
        _machine.Disk("large/pod/memory");
        _machine.Disk("large/pod/memory");
        string pod = Path.Combine(_machine.Link("data", "large"), "pod");

        Mounts.Clear(pod);
        FileTree.Delete(pod);

        Assert.Equal((true, false), (File.Exists(file), Directory.Exists(pod)));
    }

    [Fact]
    public void Clear_does_not_follow_a_link_at_its_path()
    {
        _machine.Disk("user/disk");
        string file = _machine.Write("user/disk/file");

        Mounts.Clear(_machine.Link("pod", "user"));

        Assert.True(File.Exists(file));
    }

    [Theory]
    [InlineData("-sf")]
    [InlineData("-f")]
    public void Deletion_of_a_large_journal_file_keeps_its_content_under_another_name(string linkOption)
    {
        const int length = 2 * DiskRelease.StepBytes;
        string copy = _machine.Write("backup/segment", new string('x', length));
        var disk = new LinuxDisk(_machine.Folder("queen"));
        MountFolder.Run("ln", linkOption, copy, _machine["queen/segment"]);

        disk.Delete("segment");

        Assert.Equal((0, 0), (disk.Released.PendingBytes, disk.Released.Steps));
        Assert.Equal(length, new FileInfo(copy).Length);
    }
}
