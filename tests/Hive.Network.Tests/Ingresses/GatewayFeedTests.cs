using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Network.Ingresses;
using Hive.Objects;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Network.Tests.Ingresses;

public sealed class GatewayFeedTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("hive-gateways-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData(false, 10)]
    [InlineData(true, 60)]
    public async Task Wait_for_unknown_Gateways_ends_only_after_the_queens_have_answered(bool isStored, int seconds)
    {
        var clock = new FakeTimeProvider();
        using var client = new KubernetesClient(new QueenPool([new Uri("https://queen")], new AbsentQueen()));
        var options = new NodeNetworkOptions
        {
            Node = "here",
            Cluster = "test",
            Address = System.Net.IPAddress.Loopback,
            ServiceRanges = AddressRanges.Parse("10.43.0.0/16"),
            DataDirectory = _folder.FullName,
            Log = NullLogger.Instance,
            Clock = clock,
            Loops = new LoopSupervisor(new FakeTimeProvider()),
        };
        _folder.CreateSubdirectory("network/known");
        if (isStored) await File.WriteAllTextAsync(options.StateFile(GatewayApi.Gateways), "\n");
        var state = new IngressState { GatewayClasses = ["hive"], GatewayResources = ["v1/gateways"] };
        await using var feed = new GatewayFeed(client, options);
        Assert.Null(await feed.ApplyAsync(state, hasQueens: false));
        clock.Advance(TimeSpan.FromHours(1));
        Assert.Null(await feed.ApplyAsync(state, hasQueens: false));

        Assert.Null(await feed.ApplyAsync(state, hasQueens: true));
        clock.Advance(TimeSpan.FromSeconds(seconds - 1));
        Assert.Null(await feed.ApplyAsync(state, hasQueens: true));
        clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Same(GatewayRoutes.None, await feed.ApplyAsync(state, hasQueens: true));
    }

    [Fact]
    public void New_label_counts_as_a_change_of_a_route()
    {
        var route = new CustomObject { Metadata = new() { Name = "shop", Labels = StringMap.Of(("login", "no")) } };
        CustomObject Labelled(string value) => route with { Metadata = route.Metadata with { Labels = StringMap.Of(("login", value)) } };

        Assert.True(GatewayFeed.AreSame(route, Labelled("no")));
        Assert.False(GatewayFeed.AreSame(route, Labelled("yes")));
    }

    private sealed class AbsentQueen : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw new HttpRequestException(HttpRequestError.ConnectionError);
    }
}
