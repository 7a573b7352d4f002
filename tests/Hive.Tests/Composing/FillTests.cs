using Hive.Drone.Runtimes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Composing;

/// <summary>The program that gives a new volume the files of an image.</summary>
public sealed class FillTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-fill-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("lost+found", true)]
    [InlineData(".hive-filling link", true)]
    [InlineData(".data", false)]
    public async Task Only_an_empty_or_half_filled_volume_is_filled(string present, bool isFilled)
    {
        string image = $"{_folder}/image", volume = Directory.CreateDirectory($"{_folder}/volume").FullName;
        string cell = BuiltInImages.Unpack(_folder);
        byte[] content = [.. Enumerable.Range(0, 1_500_000).Select(index => (byte)(index % 251))];
        Directory.CreateDirectory($"{image}/inner");
        await File.WriteAllBytesAsync($"{image}/inner/file", content);
        File.SetUnixFileMode($"{image}/inner/file", UnixFileMode.UserRead);
        File.CreateSymbolicLink($"{image}/link", "inner/file");
        foreach (int number in Enumerable.Range(0, 200)) Directory.CreateDirectory($"{image}/inner/{number}");
        foreach (string name in present.Split(' ')) await File.WriteAllTextAsync($"{volume}/{name}", "");

        (await Tool.RunAsync("sh", ["-c", "\"$0\" fill missing volume image volume", cell], folder: _folder)).Must();

        Assert.Equal(isFilled, Directory.Exists($"{volume}/inner"));
        Assert.False(File.Exists($"{volume}/.hive-filling"));
        if (!isFilled) return;
        Assert.Equal(content, await File.ReadAllBytesAsync($"{volume}/link"));
        Assert.Equal(200, Directory.GetDirectories($"{volume}/inner").Length);
        Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode($"{volume}/inner/file"));
        Assert.Equal(File.GetLastWriteTimeUtc($"{image}/inner"), File.GetLastWriteTimeUtc($"{volume}/inner"));
    }
}
