using Hive.Drone.Shell;
using Hive.Drone.Tests.Support;
using Hive.Platform;
using Hive.TestKit;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

public sealed class ClaimFolderTests : IDisposable
{
    private readonly MountFolder _disk = new();

    private ClaimFolders Folders => new(_disk[""]);

    public void Dispose() => _disk.Dispose();

    [Fact]
    public async Task Failed_fill_leaves_nothing()
    {
        await Assert.ThrowsAsync<EndOfStreamException>(() => Folders.FillAsync("v", folder =>
        {
            File.WriteAllText(Path.Combine(folder, "half"), "");
            throw new EndOfStreamException();
        }));
        Assert.Empty(Directory.GetFileSystemEntries(_disk["claims"]));
    }

    [Fact]
    public async Task Fill_keeps_data_that_appears_meanwhile()
    {
        _disk.Folder("claims/v");
        await Assert.ThrowsAsync<IOException>(() => Folders.FillAsync("v", _ => _disk.Write("claims/v/file")));
        Assert.True(File.Exists(_disk["claims/v/file"]));
    }

    [Fact]
    public async Task Removal_follows_no_link()
    {
        string photo = _disk.Write("photos/one");
        _disk.Link("claims/v/link", "photos");
        _disk.Link("claims/linked", "photos");

        await Folders.RemoveAsync("v");
        await Folders.RemoveAsync("linked");

        Assert.Empty(Directory.GetFileSystemEntries(_disk["claims"]));
        Assert.True(File.Exists(photo));
    }

    [Theory]
    [InlineData("claims/v")]
    [InlineData("claims/v/inner")]
    public async Task Folder_with_a_mount_is_not_removed(string point)
    {
        _disk.Write("photos/one");
        _disk.Bind("photos", point);
        await Assert.ThrowsAsync<MountsKeptException>(() => Folders.RemoveAsync("v"));
        Assert.True(File.Exists(_disk[point + "/one"]));
    }

    [Fact]
    public async Task Sweep_deletes_only_what_a_crash_has_left()
    {
        _disk.Write("claims/.unfinished-v/half");
        _disk.Write("claims/v/file");
        await Folders.SweepAsync(NullLogger.Instance);
        Assert.Equal([_disk["claims/v"]], Directory.GetFileSystemEntries(_disk["claims"]));
    }
}
