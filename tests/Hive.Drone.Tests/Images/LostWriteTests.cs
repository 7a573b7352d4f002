using Hive.Images.Manifests;
using Hive.Images.Store;
using Xunit;

namespace Hive.Drone.Tests.Images;

/// <summary>The kernel reports a lost write to one flush, which may be that of another pull.</summary>
public sealed class LostWriteTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly ImageStore _store;
    private int _flushes;

    public LostWriteTests() => _store = new ImageStore(_folder.FullName)
    {
        SyncFileSystem = _ =>
        {
            if (++_flushes == 1) throw new IOException("a write is lost");
        },
    };

    [Fact]
    public void Parallel_pull_fails_too_and_succeeds_when_it_is_repeated()
    {
        using (var parallel = new ImageIntake(_store))
        {
            parallel.Begin(Config('a'));
            Assert.Throws<IOException>(() => Pull('b'));

            Assert.Throws<IOException>(() => parallel.Commit(Config('a'), 1, ["a"]));
            Assert.Throws<IOException>(() => Pull('a'));
        }
        Pull('a');

        Assert.Single(_store.All);
    }

    [Fact]
    public void Layer_of_an_interrupted_pull_is_not_used_again()
    {
        string layer = Directory.CreateDirectory(Path.Combine(_store.Layers, "spared")).FullName;
        _store.Spare(["spared"]);

        Assert.Throws<IOException>(() => Pull('b'));

        Assert.False(Directory.Exists(layer));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static ImageConfig Config(char digit) => ImageConfig.Parse(
        System.Text.Encoding.UTF8.GetBytes($$$"""{"rootfs":{"diff_ids":["sha256:{{{new string(digit, 64)}}}"]}}"""), layers: 1);

    private void Pull(char digit)
    {
        using var intake = new ImageIntake(_store);
        intake.Begin(Config(digit));
        intake.Commit(Config(digit), 1, [digit.ToString()]);
    }
}
