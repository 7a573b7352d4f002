using Hive.Drone.Shell;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Images;

/// <summary>Which pulls with a login close an image, also if they are interrupted.</summary>
public sealed class PrivateImageTests : IDisposable
{
    private const string Name = "registry.test/shop:1", Id = "sha256:1";

    private static readonly ImageGrant Shop = new("shop", "registry.test/shop", "hash", new Time(1_800_000_000));

    private readonly string _folder = Directory.CreateTempSubdirectory("hive-private-").FullName;
    private readonly Dictionary<string, string> _runtime = [];
    private readonly HashSet<string> _known = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Image_is_closed_before_its_pull_returns(bool hasCrashed)
    {
        PrivateImages images = Open();
        var end = new TaskCompletionSource<bool>();
        Task pull = images.GuardAsync(Name, () => end.Task, default);
        Assert.Null(await images.FindGrantsAsync("sha256:other", default));

        _runtime[Name] = Id;

        Assert.NotNull(await (hasCrashed ? Open() : images).FindGrantsAsync(Id, default));
        end.SetResult(true);
        await pull;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Image_that_the_node_had_before_stays_open(bool hadAnotherName)
    {
        if (hadAnotherName) _known.Add(Id);
        else _runtime[Name] = Id;

        PrivateImages images = await PullAsync();

        Assert.Null(await images.FindGrantsAsync(Id, default));
    }

    [Fact]
    public async Task New_version_of_an_open_image_is_closed()
    {
        _runtime[Name] = "sha256:0";

        await PullAsync();

        Assert.Equal(Shop, Assert.Single((await Open().FindGrantsAsync(Id, default))!.Entries));
    }

    [Theory]
    [InlineData("registry.test/shop", true)]
    [InlineData("registry.test/copy", false)]
    public async Task Only_its_own_repository_opens_an_image(string repository, bool isOpen)
    {
        PrivateImages images = await PullAsync();

        images.OpenIfFrom(Id, repository);

        Assert.Equal(isOpen, await images.FindGrantsAsync(Id, default) is null);
    }

    [Fact]
    public async Task Failed_pull_leaves_no_file()
    {
        await Open().GuardAsync(Name, () => Task.FromResult("refused"), default);

        Assert.Empty(Directory.GetFiles(_folder));
    }

    [Fact]
    public async Task Damaged_file_grants_nothing()
    {
        await PullAsync();

        await File.WriteAllBytesAsync(Assert.Single(Directory.GetFiles(_folder)), new byte[9]);

        Assert.Empty((await Open().FindGrantsAsync(Id, default))!.Entries);
    }

    [Fact]
    public void Oldest_namespace_makes_room()
    {
        ImageGrants grants = Enumerable.Range(0, ImageGrants.MostNamespaces + 1)
            .Aggregate(ImageGrants.None, (sum, number) => sum.With(Shop with { Namespace = $"n{number}" }));

        Assert.Null(grants.Find("n0"));
        Assert.NotNull(grants.Find("n1"));
    }

    [Fact]
    public void Pull_of_an_older_pod_keeps_newer_pods_covered()
    {
        ImageGrant older = Shop with { NewestPod = Shop.NewestPod.AddSeconds(-1) };

        Assert.Equal(Shop, ImageGrants.None.With(Shop).With(older).Find("shop"));
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private PrivateImages Open() => new(_folder, (name, _) => Task.FromResult(_runtime.GetValueOrDefault(name)), _known.Contains);

    private async Task<PrivateImages> PullAsync()
    {
        PrivateImages images = Open();
        await images.GuardAsync(Name, () => Task.FromResult(_runtime[Name] = Id), default);
        images.Grant(Id, Shop);
        return images;
    }
}
