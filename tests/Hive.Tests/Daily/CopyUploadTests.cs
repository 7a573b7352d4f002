using Hive.Commands.Streams;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Daily;

/// <summary>What a container's shell makes of the archive that <c>hive cp</c> sends.</summary>
public sealed class CopyUploadTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-cp-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData(1024)]
    [InlineData(512 + 4096)]
    public async Task An_interrupted_upload_leaves_the_old_file(int arrivedBytes)
    {
        Write("source", new string('x', 4096));
        Write("target/db", "old");

        Assert.NotEqual(0, await UploadAsync("db", arrivedBytes));

        Assert.Equal(["db=old"], Files());
    }

    [Fact]
    public async Task A_folder_is_merged_into_an_existing_one()
    {
        Write("source/a/.b c", "new");
        Write("source/d/e", "new");
        Write("target/a/.b c", "old");
        Write("target/a/kept", "old");

        Assert.Equal(0, await UploadAsync("."));

        Assert.Equal(["a/.b c=new", "a/kept=old", "d/e=new"], Files());
    }

    private async Task<int> UploadAsync(string name, int? arrivedBytes = null)
    {
        await using (FileStream archive = File.Create($"{_folder}/archive"))
        {
            await CopyUpload.PackAsync($"{_folder}/source", name, archive, default);
            archive.SetLength(arrivedBytes ?? archive.Length);
        }
        string[] words = ["-c", "exec \"$@\" <\"$0\"", $"{_folder}/archive", .. CopyUpload.CommandFor($"{_folder}/target")];
        return (await Tool.RunAsync("sh", words)).ExitCode;
    }

    private IEnumerable<string> Files() => Directory.GetFiles($"{_folder}/target", "*", SearchOption.AllDirectories)
        .Select(file => $"{Path.GetRelativePath($"{_folder}/target", file)}={File.ReadAllText(file)}")
        .Order(StringComparer.Ordinal);

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName($"{_folder}/{name}")!);
        File.WriteAllText($"{_folder}/{name}", text);
    }
}
