using System.Net;
using System.Net.Sockets;
using Hive.Network.Ingresses;
using Hive.Network.Nftables;
using Hive.Network.Pods;
using Hive.Network.Services;
using Hive.Network.Tests.Ingresses;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>Pods and clients cannot take the last conntrack entries or descriptors.</summary>
public sealed class ExhaustionTests
{
    private static readonly IPAddress A = IPAddress.Parse("10.42.0.2"), B = IPAddress.Parse("10.42.0.3");

    [Theory]
    [InlineData(800, 790, 0, "")]
    [InlineData(900, 200, 600, "10.42.0.3")]
    [InlineData(990, 150, 100, "10.42.0.2 10.42.0.3")]
    [InlineData(990, 100, 60, "")]
    [InlineData(810, 20, 20, "")]
    public void Only_large_users_that_explain_a_crowded_table_are_restrained(long used, long ofA, long ofB, string restrained) =>
        Assert.Equal(restrained,
            string.Join(' ', new FlowTable(1000, used).Crowding(new Dictionary<IPAddress, long> { [A] = ofA, [B] = ofB })));

    [Theory]
    [InlineData("8192", 2, 131_072)]
    [InlineData("262144", 2, 262_144)]
    [InlineData("262144", 16, 524_288)]
    public void Table_is_enlarged_and_never_shrunk(string before, int cores, long after)
    {
        string folder = Directory.CreateTempSubdirectory("hive-netfilter-").FullName;
        File.WriteAllText($"{folder}/nf_conntrack_max", before + "\n");

        Assert.Null(FlowTable.Read(folder)!.Value.Enlarge(folder, cores));

        Assert.Equal(after, FlowTable.Read(folder)!.Value.Size);
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Flows_are_counted_by_pod_and_a_restrained_pod_loses_only_its_new_connections()
    {
        await using TwoNodes nodes = await TwoNodes.StartAsync();
        var names = new NodeNames("test", "node-0");
        var open = new PodFirewall(IPNetwork.Parse("10.42.0.0/24"), [IPNetwork.Parse("10.42.0.0/16")], []);
        async Task WriteAsync(string start, NftContents before, PodFirewall wanted) =>
            (await Tool.RunAsync("nsenter", [$"--net={nodes.Place("node-0")}", "nft", "-f", "-"],
                input: start + NftContents.Difference(names.Table("pods"), before, PodRuleset.Write(wanted)))).Must();
        await WriteAsync(PodRuleset.Skeleton(names, NftFamily.IPv4), new NftContents(), open);
        using TcpClient first = nodes.Connect("a", "c"), second = nodes.Connect("a", "b");

        Assert.Equal("2 0", Inside.Run(nodes.Place("node-0"), () => string.Join(' ', FlowGuard.Count([A, B]).Values)));

        await WriteAsync("", PodRuleset.Write(open), open with { Restrained = [A, IPAddress.Parse("fd42::2")] });
        Assert.True(nodes.IsCutOff("a", "c"));
        Assert.True(TwoNodes.IsAnswered(first));
        Assert.True(nodes.Reaches("b", "a"));
    }

    [Fact]
    public async Task Ingress_closes_connections_beyond_its_share_of_descriptors()
    {
        int port = FreePorts.Take(1)[0];
        var url = new Uri($"http://127.0.0.1:{port}/");
        var sockets = new ClientSockets(2);
        await using var proxy = new IngressProxy(
            IPAddress.Loopback, new IngressPorts(port, 0), _ => throw new InvalidOperationException(), _ => null, sockets);
        Assert.Null(await proxy.ApplyAsync(Site.Table(Site.Route("web", "/")), CancellationToken.None));
        using HttpClient first = new(), second = new();

        Assert.Equal(HttpStatusCode.NotFound, (await first.GetAsync(url)).StatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => second.GetAsync(url));

        first.Dispose();
        await Poll.UntilAsync(() => sockets.TryRunAsync(2, () => Task.CompletedTask), () => "the sockets are free");
        Assert.Equal(HttpStatusCode.NotFound, (await second.GetAsync(url)).StatusCode);
    }

    [Theory]
    [InlineData(1024, 256)]
    [InlineData(8192, 3840)]
    [InlineData(20_000, 13_344)]
    [InlineData(1_048_576, 786_048)]
    public void Clients_get_more_than_half_of_the_descriptors_only_if_there_are_many(long descriptors, long share) =>
        Assert.Equal(share, ClientSockets.ShareOf(DescriptorBudget.Divide(descriptors)));

    [Fact]
    public async Task Socket_to_a_pod_counts_until_it_is_closed_and_a_request_without_one_gets_503()
    {
        var ports = FreePorts.Take(3);
        IPEndPoint a = new(IPAddress.Loopback, ports[1]), b = new(IPAddress.Loopback, ports[2]);
        await using var first = await Wire.ServeAsync(a, Wire.EchoAsync);
        await using var second = await Wire.ServeAsync(b, Wire.EchoAsync);
        await using var proxy = new IngressProxy(
            IPAddress.Loopback, new IngressPorts(ports[0], 0), _ => throw new InvalidOperationException(), _ => null, new ClientSockets(2));
        var table = IngressTable.Build([Site.Route("a", "/a"), Site.Route("b", "/b")], [Site.ServiceOf("a", a), Site.ServiceOf("b", b)],
            [Site.SliceOf("a", a), Site.SliceOf("b", b)], new EndpointReach("here", []));
        Assert.Null(await proxy.ApplyAsync(table, CancellationToken.None));
        using var client = new HttpClient { DefaultRequestHeaders = { Host = Site.Host } };
        async Task<int> CodeAsync(string path) => (int)(await client.GetAsync(new Uri($"http://127.0.0.1:{ports[0]}{path}"))).StatusCode;

        Assert.Equal((200, 503), (await CodeAsync("/a"), await CodeAsync("/b")));

        await first.StopAsync();
        await Poll.UntilAsync(async () => await CodeAsync("/a") == 502, () => "the pool has dropped its connection");
        await Poll.UntilAsync(async () => await CodeAsync("/b") == 200, () => "the socket is free");
    }
}
