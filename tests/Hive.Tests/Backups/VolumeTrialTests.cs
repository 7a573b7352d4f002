using System.Formats.Tar;
using System.IO.Pipelines;
using Hive.Images.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>The trial restore of one volume. It needs no privileges.</summary>
public sealed class VolumeTrialTests : IDisposable
{
    private const long Room = 1L << 40;

    private readonly string _folder = Directory.CreateTempSubdirectory("hive-test-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Foreign_owners_devices_and_closed_folders_pass_and_give_nobody_a_right()
    {
        var trial = new VolumeTrial(_folder);

        await trial.UnpackAsync(Archive(), () => Room, default);
        await trial.CompareAsync(_ => { }, default);

        Assert.Equal(5, trial.Entries);
        Assert.False(File.GetUnixFileMode(Path.Combine(_folder, "rows")).HasFlag(UnixFileMode.SetUser));
    }

    [Theory]
    [InlineData("rows", "differs from the archive at ./rows")]
    [InlineData("zzz", "differs from the archive at ./zzz")]
    [InlineData(null, "lacks the last entries")]
    public async Task Changed_added_or_missing_file_is_found(string? written, string problem)
    {
        var trial = new VolumeTrial(_folder);
        await trial.UnpackAsync(Archive(), () => Room, default);
        if (written is null) File.Delete(Path.Combine(_folder, "symbolic"));
        else await File.WriteAllBytesAsync(Path.Combine(_folder, written), new byte[3 << 20]);

        IOException failure = await Assert.ThrowsAnyAsync<IOException>(() => trial.CompareAsync(_ => { }, default));

        Assert.Contains(problem, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 0, "no space left")]
    [InlineData(Room, 1024, "cut off")]
    public async Task Full_disk_or_short_archive_fails(long room, int cut, string problem)
    {
        using MemoryStream archive = Archive();
        archive.SetLength(archive.Length - cut);

        IOException failure = await Assert.ThrowsAnyAsync<IOException>(
            () => new VolumeTrial(_folder).UnpackAsync(archive, () => room, default));

        Assert.Contains(problem, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Wait_for_a_silent_archive_can_be_cancelled()
    {
        using var stop = new CancellationTokenSource();
        Task trial = new VolumeTrial(_folder).UnpackAsync(new Pipe().Reader.AsStream(), () => Room, stop.Token);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => trial.WaitAsync(Poll.Limit));
    }

    private static MemoryStream Archive()
    {
        byte[] rows = new byte[3 << 20];
        new Random(1).NextBytes(rows);
        PaxTarEntry[] entries =
        [
            new(TarEntryType.Directory, "./"),
            new(TarEntryType.Directory, "./closed/") { Mode = UnixFileMode.None, Uid = 999 },
            new(TarEntryType.CharacterDevice, "./closed/null") { DeviceMajor = 1, DeviceMinor = 3 },
            new(TarEntryType.RegularFile, "./rows") { Mode = UnixFileMode.SetUser, Uid = 999, DataStream = new MemoryStream(rows) },
            new(TarEntryType.HardLink, "./same") { LinkName = "./rows" },
            new(TarEntryType.SymbolicLink, "./symbolic") { LinkName = "rows", Mode = (UnixFileMode)0b111_111_111 },
        ];
        var archive = new MemoryStream();
        using (var writer = new TarWriter(archive, leaveOpen: true)) Array.ForEach(entries, writer.WriteEntry);
        archive.Position = 0;
        return archive;
    }
}
