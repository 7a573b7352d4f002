using System.IO.MemoryMappedFiles;
using Hive.Drone.Tests.Support;
using Hive.Images.Volumes;
using Hive.Images.Volumes.Snapshots;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

/// <summary>The test is the writer. A snapshot must equal the folder during the pause, or say that it has changed.</summary>
public sealed class VolumeSnapshotTests : IDisposable, IVolumeWriters
{
    private readonly MountFolder _disk = new();
    private long _room = long.MaxValue;
    private Action _beforePause = () => { };
    private string? _atPause;

    private string Volume => _disk["disk/volume"];

    private string Staging => _disk["disk/staging"];

    public void Dispose() => _disk.Dispose();

    [Theory]
    [InlineData("tmpfs")]
    [InlineData("ext4")]
    [InlineData("xfs")]
    public void Seeded_changes_give_the_state_of_the_pause_or_a_warning(string fileSystem)
    {
        Mount(fileSystem);
        int warnings = 0;
        for (int seed = 0; seed < 30; seed++)
        {
            var random = new Random(seed);
            bool stagesAll = seed % 2 == 0;
            FileTree.Delete(Staging);
            Change(random, 30);
            _beforePause = () => Change(random, 3);

            VolumeSnapshot snapshot = TakeWhileBusy(stagesAll ? StagingScope.Likely : new StagingScope(4, 0));
            Change(random, 3);

            (string digest, string? change) = Read(snapshot);
            Assert.True(change is null ? digest == _atPause : !stagesAll, $"seed {seed}: {change ?? "a wrong copy without a warning"}");
            if (change is not null) warnings++;
        }
        Assert.InRange(warnings, 1, 15);
    }

    [Theory]
    [InlineData("tmpfs")]
    [InlineData("ext4")]
    [InlineData("xfs")]
    public async Task Write_to_a_mapped_page_that_was_dirty_already_is_in_the_copy(string fileSystem)
    {
        Mount(fileSystem);
        using var file = MemoryMappedFile.CreateFromFile($"{Volume}/mapped", FileMode.CreateNew, null, 4096);
        using MemoryMappedViewAccessor page = file.CreateViewAccessor();
        page.Write(0, 1);
        await Poll.UntilAsync(() =>
            DateTime.UtcNow - File.GetLastWriteTimeUtc($"{Volume}/mapped") > TimeSpan.FromSeconds(2.1), "an old time");
        _beforePause = () => page.Write(0, 2);

        VolumeSnapshot snapshot = TakeWhileBusy(StagingScope.Likely);
        page.Write(0, 3);

        Assert.Equal((_atPause, null), Read(snapshot));
    }

    [Fact]
    public void Write_to_a_mapped_page_of_a_file_that_is_not_staged_is_noticed()
    {
        Mount("ext4");
        using var file = MemoryMappedFile.CreateFromFile($"{Volume}/mapped", FileMode.CreateNew, null, 4096);
        using MemoryMappedViewAccessor page = file.CreateViewAccessor();
        page.Write(0, 1);

        VolumeSnapshot snapshot = Take(StagingScope.Nothing);
        page.Write(0, 2);

        Assert.StartsWith("./mapped had looked quiet", Read(snapshot).Change, StringComparison.Ordinal);
    }

    [Fact]
    public void Upload_to_any_folder_of_a_large_volume_leaves_the_copy_that_of_one_moment()
    {
        Mount("tmpfs");
        string[] folders = [.. Enumerable.Range(0, 20).Select(number => Directory.CreateDirectory($"{Volume}/{number}").FullName)];
        foreach (string folder in folders) File.WriteAllText($"{folder}/photo", "old");

        VolumeSnapshot snapshot = TakeWhileBusy(new StagingScope(MostEntries: 4, QuietBytes: 0));
        foreach (string folder in folders) File.WriteAllText($"{folder}/upload", "new");

        Assert.Equal((_atPause, null), Read(snapshot));
    }

    [Fact]
    public void Quiet_volume_needs_neither_room_nor_a_pause()
    {
        Mount("tmpfs");
        File.WriteAllBytes($"{Volume}/photo", new byte[4 << 20]);
        _room = 0;

        VolumeSnapshot snapshot = Take(StagingScope.Likely);

        Assert.Equal((Digest(Volume), null), Read(snapshot));
        Assert.Equal(TimeSpan.Zero, snapshot.Pause);
        Assert.False(Directory.Exists(Staging));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Busy_file_without_room_is_saved_and_named(bool losesRoomLater)
    {
        Mount("tmpfs");
        File.WriteAllText($"{Volume}/db", "one");
        var area = new StagingArea(Staging, () => losesRoomLater ? long.MaxValue : 0);
        var snapshot = VolumeSnapshot.Take([Volume], area, StagingScope.Likely, this, CancellationToken.None);

        if (losesRoomLater) area.GiveUp();
        File.AppendAllText($"{Volume}/db", "two");

        Assert.Equal((Digest(Volume), "the node has no room for a second copy of ./db. Free space on its disk"), Read(snapshot));
    }

    [Fact]
    public void Clone_with_reflinks_needs_no_room_for_its_files()
    {
        Mount("xfs");
        File.WriteAllBytes($"{Volume}/large", System.Security.Cryptography.RandomNumberGenerator.GetBytes(20 << 20));
        long free = DiskCalls.SpaceAt(Volume)!.Value.AvailableBytes;

        Assert.Null(Take(StagingScope.Likely).CopyTo(Volume, _disk.Folder("disk/clone"), CancellationToken.None));

        Assert.Equal(Digest(Volume), Digest(_disk["disk/clone"]));
        Assert.True(DiskCalls.SpaceAt(Volume)!.Value.AvailableBytes > free - (1 << 20));
    }

    PauseResult IVolumeWriters.Pause(Action<CancellationToken> work, CancellationToken cancellation)
    {
        _beforePause();
        _atPause = Digest(Volume);
        work(cancellation);
        return new PauseResult(TimeSpan.FromSeconds(1), null);
    }

    private static string Digest(string folder) => VolumeArchive.DigestOf(folder, CancellationToken.None);

    private void Mount(string fileSystem)
    {
        if (fileSystem != "tmpfs")
        {
            MountFolder.Run("truncate", "-s", "320M", _disk["image"]);
            MountFolder.Run($"mkfs.{fileSystem}", "-q", _disk["image"]);
            MountFolder.Run("mount", "-o", "loop", _disk["image"], _disk.Folder("disk"));
        }
        Directory.CreateDirectory(Volume);
    }

    private VolumeSnapshot Take(StagingScope scope) =>
        VolumeSnapshot.Take([Volume], new StagingArea(Staging, () => _room), scope, this, CancellationToken.None);

    /// <summary>A second folder changes whenever a part of it is staged, so the snapshot cannot do without its pause.</summary>
    private VolumeSnapshot TakeWhileBusy(StagingScope scope)
    {
        string other = _disk.Folder("other");
        byte[] content = new byte[2 << 20];
        _atPause = null;
        long Rewrite()
        {
            Array.Fill(content, (byte)(content[0] + 1));
            if (_atPause is null) File.WriteAllBytes($"{other}/busy", content);
            return long.MaxValue;
        }
        Rewrite();
        var snapshot = VolumeSnapshot.Take([Volume, other], new StagingArea(Staging, Rewrite), scope, this, CancellationToken.None);
        Assert.NotNull(_atPause);
        return snapshot;
    }

    private (string Digest, string? Change) Read(VolumeSnapshot snapshot)
    {
        using var archive = new MemoryStream();
        string? change = snapshot.Pack(Volume, archive, CancellationToken.None);
        return (Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(archive.ToArray())), change);
    }

    private void Change(Random random, int count)
    {
        string Name() => Path.Combine([Volume, .. random.GetItems(["a", "b", "c"], random.Next(1, 4))]);
        for (int done = 0; done < count;)
        {
            try
            {
                ChangeOnce(random, Name(), Name());
                done++;
            }
            catch (Exception unfit) when (unfit is IOException or UnauthorizedAccessException)
            {
                // The name has another type, or no parent.
            }
        }
    }

    private static void ChangeOnce(Random random, string path, string other)
    {
        switch (random.Next(8))
        {
            case 0: Directory.CreateDirectory(path); break;
            case 1: FileTree.Delete(path); break;
            case 2: Directory.Move(path, other); break;
            case 3: File.Move(path, other, overwrite: true); break;
            case 4: DiskCalls.TryLink(path, other); break;
            default:
                using (FileStream file = File.OpenWrite(path))
                {
                    if (random.Next(3) == 0) file.SetLength(random.Next(600_000));
                    file.Position = random.Next(600_000);
                    file.WriteByte((byte)random.Next(256));
                }
                break;
        }
    }
}
