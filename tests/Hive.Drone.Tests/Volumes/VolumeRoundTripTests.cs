using Hive.Images.Volumes;
using Hive.Platform;
using Xunit;

namespace Hive.Drone.Tests.Volumes;

public sealed class VolumeRoundTripTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-test-");

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 23)];

    public void Dispose() => FileTree.Delete(_folder.FullName);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void What_can_be_packed_can_be_unpacked(int seed)
    {
        string original = _folder.CreateSubdirectory("original").FullName, copy = _folder.CreateSubdirectory("copy").FullName;
        new RandomTree(seed).Fill(original);
        using var archive = new MemoryStream();
        VolumeArchive.Pack(original, archive, CancellationToken.None);
        archive.Position = 0;

        VolumeArchive.Unpack(archive, copy);

        Assert.Equal(VolumeArchive.DigestOf(original, CancellationToken.None), VolumeArchive.DigestOf(copy, CancellationToken.None));
    }
}
