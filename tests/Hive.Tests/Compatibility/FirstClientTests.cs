using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Tests;
using Xunit;

#pragma warning disable CS0618 // These tests are about the obsolete declarations.

// Outside of Hive's namespaces, so that names are looked up as in a user's program.
namespace UserProgram.Compatibility;

/// <summary>Code that was written against the client of release e9952d6 compiles, and works with today's queen.</summary>
public sealed class FirstClientTests(SmallCluster small) : IClassFixture<SmallCluster>, IDisposable
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(2));

    private Uri Queen => small.Cluster.Api("queen-1");

    public void Dispose() => _deadline.Dispose();

    [Fact]
    public async Task Reflection_reports_a_list_a_change_and_a_deletion()
    {
        using KubernetesClient client = KubernetesClient.Connect(small.Cluster.Profile);
        await using IAsyncEnumerator<News> news = Reflection
            .FollowAsync(client, Maps + "?fieldSelector=metadata.name%3Dfollowed", TimeProvider.System, _deadline.Token)
            .GetAsyncEnumerator();
        async Task<News?> NextAsync() => await news.MoveNextAsync() ? news.Current : null;

        Assert.Empty(Assert.IsType<News.Complete>(await NextAsync()).Items);
        Assert.True((await client.CreateAsync(Maps, Map("followed"), _deadline.Token)).Ok);
        (long created, JsonObject item) = Assert.IsType<News.Changed>(await NextAsync());
        (await small.Cluster.HiveAsync("delete", "configmap", "followed")).Must();

        Assert.Equal("followed", (string?)item["metadata"]!["name"]);
        Assert.True(Assert.IsType<News.Gone>(await NextAsync()).Revision > created);
    }

    [Fact]
    public async Task Watch_takes_a_path_with_its_whole_query()
    {
        var pool = new QueenPool([Queen], small.Cluster.Profile.LoadCredentials(), patience: QueenPool.Patience);
        using var client = new KubernetesClient(pool);
        Assert.True((await client.CreateAsync(Maps, Map("watched"), _deadline.Token)).Ok);

        WatchLine line = await client.WatchAsync(Maps + "?watch=true&fieldSelector=metadata.name%3Dwatched", _deadline.Token).FirstAsync();

        Assert.Equal(("ADDED", "watched"), (line.Type, (string?)line.Object["metadata"]!["name"]));
    }

    [Fact]
    public async Task Handler_is_a_sockets_handler_and_credentials_hold_a_plain_certificate()
    {
        ClientCredentials credentials = small.Cluster.Profile.LoadCredentials();
        X509Certificate2? own = credentials.Certificate, none = null;
        async Task<bool> MayListAsync(X509Certificate2? certificate)
        {
            SocketsHttpHandler handler = ClientHandlers.Create(new ClientCredentials(credentials.Authority, certificate));
            handler.ConnectTimeout = TimeSpan.FromMinutes(1);
            using var client = new KubernetesClient(new QueenPool([Queen], handler, patience: TimeSpan.Zero));
            return (await client.GetAsync(Maps, _deadline.Token)).Ok;
        }

        Assert.True(await MayListAsync(own));
        Assert.False(await MayListAsync(none));
    }

    [Fact]
    public async Task Dialing_connects_a_socket()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);

        await using Stream stream = await Dialing.ConnectAsync(socket, IPEndPoint.Parse(Queen.Authority), _deadline.Token);

        Assert.True(socket.Connected);
    }

    private static JsonObject Map(string name) => new() { ["metadata"] = new JsonObject { ["name"] = name } };
}
