using Hive.Platform;
using Hive.Primitives;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class LinuxDiskTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("hive-disk-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Preallocated_file_contains_zeros_except_for_written_data()
    {
        var disk = new LinuxDisk(_root);
        Assert.Equal(DiskStatus.Ok, disk.CreateDirectory("a/b"));
        Assert.Equal(DiskStatus.Ok, disk.Create("a/b/file", 8192, out IDiskFile? file));
        Assert.Equal(DiskStatus.Ok, file!.Write(4000, "hive"u8));
        file.SyncData();
        disk.SyncDirectory("a/b");
        file.Dispose();
        using IDiskFile again = disk.Open("a/b/file", writable: false)!;
        byte[] bytes = new byte[9000];
        Assert.Equal(8192, again.Read(0, bytes));
        Assert.Equal("hive"u8.ToArray(), bytes[4000..4004]);
        Assert.Equal(4, bytes.Count(b => b != 0));
        Assert.Equal(8192, again.Length);
    }

    /// <summary>Small writes leave out the page cache and rewrite the blocks that they touch: whatever their order, the file holds what each of them wrote.</summary>
    [Fact]
    public void Writes_of_any_place_and_size_into_a_preallocated_file_leave_all_else_as_it_was()
    {
        const int length = 1 << 20;
        var disk = new LinuxDisk(_root);
        var random = new Random(5);
        byte[] expected = new byte[length], found = new byte[length];
        Assert.Equal(DiskStatus.Ok, disk.Create("log", length, out IDiskFile? file));
        int end = 0;
        for (int i = 0; i < 400; i++)
        {
            // Mostly behind the last one, as a log is written; now and then anywhere, large, or after the file was opened anew.
            byte[] bytes = new byte[random.Next(30) == 0 ? 300_000 : random.Next(1, 9_000)];
            random.NextBytes(bytes);
            int at = random.Next(10) == 0 || end + bytes.Length > length ? random.Next(length - bytes.Length) : end;
            Assert.Equal(DiskStatus.Ok, file!.Write(at, bytes));
            file.SyncData();
            bytes.CopyTo(expected, at);
            end = at + bytes.Length;
            if (random.Next(20) != 0) continue;
            Assert.Equal(length, file.Read(0, found));
            Assert.Equal(expected, found);
            file.Dispose();
            file = disk.Open("log", writable: true);
        }
        Assert.Equal(length, file!.Length);
        Assert.Equal(length, file.Read(0, found));
        Assert.Equal(expected, found);
        file.Dispose();
    }

    [Fact]
    public void A_file_that_cannot_be_opened_does_not_end_direct_writes_to_others()
    {
        string path = Path.Combine(_root, "log");
        File.WriteAllBytes(path, new byte[8192]);
        using SafeFileHandle file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite);
        // Null on a file system without such writes, for example in a test on tmpfs.
        DiskStatus? usual = new DirectWriter().Write(file, path, 0, new byte[100], 0);
        var writer = new DirectWriter();
        Assert.Null(writer.Write(file, Path.Combine(_root, "missing"), 0, new byte[100], 0));
        Assert.Equal(usual, writer.Write(file, path, 0, new byte[100], 0));
    }

    [Fact]
    public void Names_are_listed_in_order_and_renaming_replaces()
    {
        var disk = new LinuxDisk(_root);
        foreach (string name in new[] { "z", "a", "m" })
        {
            Assert.Equal(DiskStatus.Ok, disk.Create(name, 0, out IDiskFile? file));
            file!.Write(0, System.Text.Encoding.UTF8.GetBytes(name));
            file.Dispose();
        }
        disk.Rename("z", "a");
        disk.Delete("not-there");
        Assert.Equal(["a", "m"], disk.List(""));
        using IDiskFile renamed = disk.Open("a", writable: false)!;
        byte[] one = new byte[1];
        renamed.Read(0, one);
        Assert.Equal((byte)'z', one[0]);
        Assert.Null(disk.Open("z", writable: false));
        Assert.Empty(disk.List("no-such-directory"));
    }

    [Fact]
    public void Too_large_file_returns_NoSpace_and_is_not_created()
    {
        // ext4 takes all free space before it refuses, so the queens of other tests would reject writes. tmpfs refuses at once.
        DirectoryInfo folder = Directory.CreateDirectory($"/dev/shm/{Path.GetFileName(_root)}");
        var disk = new LinuxDisk(folder.FullName);
        Assert.Equal(DiskStatus.NoSpace, disk.Create("huge", disk.FreeBytes() + (1L << 40), out IDiskFile? file));
        Assert.Null(file);
        Assert.Empty(disk.List(""));
        folder.Delete();
    }

    [Fact]
    public async Task Deleted_large_file_disappears_at_once_and_its_space_is_freed_in_steps()
    {
        // With their pauses, these take two seconds, so space is still pending when a slow test looks.
        const int steps = 20;
        var disk = new LinuxDisk(_root);
        Assert.Equal(DiskStatus.Ok, disk.Create("large", steps * DiskRelease.StepBytes, out IDiskFile? file));
        file!.Dispose();
        disk.Delete("large");
        Assert.Empty(disk.List(""));
        Assert.True(disk.Released.PendingBytes > 0);
        await GivenBackAsync(disk);
        Assert.Equal(steps, disk.Released.Steps);
    }

    [Fact]
    public async Task Freed_space_is_never_also_pending()
    {
        var file = new FileInfo(Path.Combine(_root, "large"));
        await File.WriteAllBytesAsync(file.FullName, new byte[3 * DiskRelease.StepBytes]);
        var release = new DiskRelease();
        release.Take(File.OpenHandle(file.FullName, access: FileAccess.Write));
        Assert.True(SpinWait.SpinUntil(() =>
        {
            file.Refresh();
            Assert.InRange(release.PendingBytes, 0, file.Length);
            return file.Length == 0;
        }, Poll.Limit));
    }

    [Fact]
    public async Task Deleted_large_file_can_be_read_to_its_end()
    {
        var disk = new LinuxDisk(_root);
        byte[] written = new byte[2 * DiskRelease.StepBytes];
        new Random(3).NextBytes(written);
        Assert.Equal(DiskStatus.Ok, disk.Create("first", 0, out IDiskFile? file));
        Assert.Equal(DiskStatus.Ok, file!.Write(0, written));
        disk.Rename("first", "large");
        file.Dispose();
        using IDiskFile reader = disk.Open("large", writable: false)!;
        disk.Delete("large");
        await GivenBackAsync(disk);
        byte[] read = new byte[written.Length];
        Assert.Equal(read.Length, reader.Read(0, read));
        Assert.True(written.AsSpan().SequenceEqual(read));
    }

    [Fact]
    public void Renamed_file_that_is_being_read_is_not_truncated()
    {
        var disk = new LinuxDisk(_root);
        Assert.Equal(DiskStatus.Ok, disk.Create("first", 2 * DiskRelease.StepBytes, out IDiskFile? file));
        using IDiskFile open = file!;
        disk.Rename("first", "second");
        disk.Delete("second");
        Assert.Equal(0, disk.Released.PendingBytes);
        Assert.Equal(2 * DiskRelease.StepBytes, open.Length);
    }

    [Fact]
    public void Space_of_many_large_files_is_freed_within_minutes()
    {
        const long gibibyte = 1L << 30;
        Assert.Equal(TimeSpan.FromMilliseconds(100), DiskRelease.RestOf(gibibyte));
        TimeSpan all = TimeSpan.Zero;
        for (long left = 1000 * gibibyte; left > 0; left -= DiskRelease.StepBytes) all += DiskRelease.RestOf(left);
        Assert.InRange(all, TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(10));
    }

    private static Task GivenBackAsync(LinuxDisk disk) => Poll.UntilAsync(() => disk.Released.PendingBytes <= 0, "all space is given back");
}
