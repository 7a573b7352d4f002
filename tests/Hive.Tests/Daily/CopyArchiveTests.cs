using System.Formats.Tar;
using Hive.Commands.Streams;
using Xunit;

namespace Hive.Tests.Daily;

/// <summary>What <c>hive cp</c> makes of the archive that a container sends.</summary>
public sealed class CopyArchiveTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-cp-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("../file")]
    [InlineData("link/file")]
    public async Task Nothing_is_written_outside_the_target(string name)
    {
        string target = Directory.CreateDirectory($"{_folder}/target").FullName;
        File.CreateSymbolicLink($"{target}/link", _folder);

        await Assert.ThrowsAsync<InvalidDataException>(() => CopyArchive.UnpackAsync(ArchiveOf(name), target, isFolder: true, default));

        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public async Task A_broken_connection_leaves_the_old_file()
    {
        await File.WriteAllTextAsync($"{_folder}/file", "old");
        using MemoryStream archive = ArchiveOf("file");
        archive.SetLength(1000);

        await Assert.ThrowsAnyAsync<IOException>(() => CopyArchive.UnpackAsync(archive, $"{_folder}/file", isFolder: false, default));

        Assert.Equal("old", await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(_folder))));
    }

    [Fact]
    public async Task A_replaced_private_file_stays_private()
    {
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await File.WriteAllTextAsync($"{_folder}/file", "old");
        File.SetUnixFileMode($"{_folder}/file", Private);
        using MemoryStream archive = ArchiveOf("file");

        await CopyArchive.UnpackAsync(archive, $"{_folder}/file", isFolder: false, default);

        Assert.Equal(Private, File.GetUnixFileMode($"{_folder}/file"));
    }

    private static MemoryStream ArchiveOf(string name)
    {
        var archive = new MemoryStream();
        using (var tar = new TarWriter(archive, leaveOpen: true))
        {
            tar.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(new byte[4096]) });
        }
        archive.Position = 0;
        return archive;
    }
}
