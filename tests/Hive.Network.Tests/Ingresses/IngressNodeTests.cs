using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Network.FrontDoor;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Hive.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static Hive.Network.Tests.Ingresses.Site;

namespace Hive.Network.Tests.Ingresses;

public sealed class IngressNodeTests : IDisposable
{
    private static readonly Ingress WithPassword = Route("shop", "/", "auth-type=basic", "auth-secret=users");
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-ingress-").FullName;
    private readonly IReadOnlyList<int> _ports = FreePorts.Take(2);

    private IPEndPoint Proxy => new(IPAddress.Loopback, _ports[0]);

    private IPEndPoint Pod => new(IPAddress.Loopback, _ports[1]);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Password_holds_after_a_restart_without_queens()
    {
        await using WebApplication pod = await Wire.ServeAsync(Pod, Wire.EchoAsync);
        async Task<bool> AdmitsOnlyWithPasswordAsync()
        {
            Assert.NotEqual("200", await CodeAsync());
            return await CodeAsync(Wire.Login("ann:secret")) == "200";
        }

        await RunUntilAsync(new Queen([WithPassword], Users("ann:{PLAIN}secret")), AdmitsOnlyWithPasswordAsync);
        await RunUntilAsync(new Queen(null, null), AdmitsOnlyWithPasswordAsync);
    }

    /// <summary>A queen of an earlier release does not let drones read the Secret.</summary>
    [Fact]
    public async Task Events_name_each_route_that_is_not_served_as_it_asks()
    {
        var queen = new Queen([WithPassword, Route("admin", "/admin", "limit-rate=1", "proxy-buffering=on")], null);
        var earlier = new Node { Metadata = new() { Name = "earlier", Annotations = StringMap.Of((HiveIngress.PortsAnnotation, "80")) } };

        await RunUntilAsync(queen, async () => queen.Events.Count >= 5 && await CodeAsync(Wire.Login("ann:secret")) == "503", earlier);

        Assert.Equal(
            ["admin AnnotationIgnored", "admin NotProtected", "admin NotServed", "shop NotProtected", "shop PasswordsMissing"],
            queen.Events.Select(told => $"{told["involvedObject"]!["name"]} {told["reason"]}").Order(StringComparer.Ordinal));
    }

    private async Task<string> CodeAsync(params string[] headers) => (await Wire.GetAsync(Proxy, "/", headers)).Code();

    private async Task RunUntilAsync(Queen queen, Func<Task<bool>> isDone, params Node[] nodes)
    {
        using var client = new KubernetesClient(new QueenPool([new Uri("https://queen")], queen));
        var options = new NodeNetworkOptions
        {
            Node = "here",
            Cluster = "test",
            Address = IPAddress.Loopback,
            ServiceRanges = AddressRanges.Parse("10.43.0.0/16"),
            DataDirectory = _folder,
            Ingress = new IngressPorts(Proxy.Port, 0),
            Log = NullLogger.Instance,
        };
        await using var node = new IngressNode(client, options, new NetworkEvents(client, options));
        var known = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using LoopGroup loops = options.Loops.Start(node.Loops(() => known.TrySetResult()));
        await known.Task.WaitAsync(Poll.Limit);
        Assert.True(await node.ApplyAsync([ServiceOf("shop", Pod)], [SliceOf("shop", Pod)], nodes, new HashSet<string>(), default));
        await Poll.UntilAsync(isDone, "the expected state of the node");
    }

    /// <param name="ingresses">Null: it does not answer.</param>
    /// <param name="users">Null: it forbids reading them.</param>
    private sealed class Queen(Ingress[]? ingresses, Secret? users) : HttpMessageHandler
    {
        public ConcurrentQueue<JsonNode> Events { get; } = [];

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            string asked = request.RequestUri!.PathAndQuery;
            bool Is(string part) => asked.Contains(part, StringComparison.Ordinal);

            if (ingresses is null) throw new HttpRequestException(HttpRequestError.ConnectionError);
            if (Is("/secrets") && users is null) return new(HttpStatusCode.Forbidden) { Content = new StringContent("{}") };
            if (Is("watch=true")) return new(HttpStatusCode.OK) { Content = new StreamContent(new Pipe().Reader.AsStream()) };
            if (Is("/events")) Events.Enqueue(JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken))!);
            IEnumerable<JsonNode> items = Is("/secrets") ? [HiveJson.ToNode(users!)] : ingresses.Select(HiveJson.ToNode);
            string list = $$"""{"metadata":{"resourceVersion":"5"},"items":[{{string.Join(',', items.Select(i => i.ToJsonString()))}}]}""";
            return new(HttpStatusCode.OK) { Content = new StringContent(list, Encoding.UTF8, "application/json") };
        }
    }
}
