using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Neighbours;

/// <summary>The namespace <c>default</c>. Its pods must start and answer, and its policies must hold, in both address families.</summary>
/// <param name="droneFolder">The folder of the first machine's drone.</param>
internal sealed class Neighbour(ClusterAccess cluster, string droneFolder)
{
    public const int NodePort = 30_080, BalancerPort = 7000, ExternalPort = 7001;
    private const string Namespace = "default";

    /// <summary>A call on one machine takes microseconds, and a forbidden one gets no answer.</summary>
    private static readonly TimeSpan Dropped = TimeSpan.FromMilliseconds(100);

    private static readonly string Node = SiteCluster.Drone(1);
    private string _friend = "", _web = "";
    private string[] _ofPod = [], _ofService = [];

    public IEnumerable<string> Addresses => [.. _ofPod, .. _ofService];

    private string Families => cluster.Site.IsDualStack ? "RequireDualStack" : "SingleStack";

    public async Task MoveInAsync()
    {
        (_web, _ofPod) = await StartPodAsync("web");
        (_friend, _) = await StartPodAsync("friend");
        _ofService =
            AddressesOf(await CreateAsync(Service("web", "web", "NodePort", new { port = 80, targetPort = 8080, nodePort = NodePort })));
        await CreateAsync(Service("balanced", "web", "LoadBalancer", new { port = BalancerPort, targetPort = 8080 }));
        JsonObject external = Service("external", "web", "ClusterIP", new { port = ExternalPort, targetPort = 8080 });
        external["spec"]!["externalIPs"] = new JsonArray(Site.Address(1));
        await CreateAsync(external);
        var backend = new { service = new { name = "web", port = new { number = 80 } } };
        await CreateAsync(EditorObjects.Object("networking.k8s.io/v1", "Ingress", Namespace, "web", new { defaultBackend = backend }));
        await Poll.UntilAsync(() => FindWrongAnswer() is null, () => $"the neighbour's Services: {FindWrongAnswer()}");
    }

    /// <summary>Makes a pod, a Service and a policy. Once they work, the node has also applied all earlier objects.</summary>
    public async Task GrowAsync(string name, TimeSpan patience)
    {
        JsonObject service = Service(name, name, "ClusterIP", new { port = 80, targetPort = 8080 });
        JsonObject policy = EditorObjects.Object("networking.k8s.io/v1", "NetworkPolicy", Namespace, name, new
        {
            podSelector = new { matchLabels = new { app = name } },
            ingress = new[] { new { from = new[] { new { podSelector = new { matchLabels = new { app = "friend" } } } } } },
        });
        await CreateAsync(policy);
        (_, string[] ofPod) = await StartPodAsync(name, patience);
        foreach (string address in AddressesOf(await CreateAsync(service)))
        {
            await Poll.UntilAsync(() => Connects(_friend, address, 80), $"the neighbour's new Service at {address}", patience);
            Assert.Equal(name, Inside.Get(_friend, address, 80));
        }
        Assert.False(ofPod.Any(address => Connects(_web, address, SitePod.Port)), "the neighbour's new policy does not hold");
        foreach (JsonObject made in new[] { service, policy, EditorObjects.Pod(Namespace, name, Node) })
        {
            await cluster.Client.DeleteAsync($"{EditorObjects.PathOf(made)}/{name}", null, CancellationToken.None);
        }
    }

    /// <summary>Calls the first pod in every way. Returns null if it has given all answers.</summary>
    public string? FindWrongAnswer()
    {
        string outside = cluster.Site.Place(Site.Client);
        (string From, string Address, int Port)[] calls =
        [
            .. _ofPod.Select(address => (_friend, address, SitePod.Port)),
            .. _ofService.Select(address => (_friend, address, 80)),
            .. new[] { NodePort, BalancerPort, ExternalPort, 80 }.Select(port => (outside, Site.Address(1), port)),
        ];
        foreach ((string from, string address, int port) in calls)
        {
            string answer = Inside.Get(from, address, port);
            if (answer != "web") return $"the neighbour's port {port} of {address} answers: {answer}";
        }
        string resolved = Inside.Resolve(_friend, SiteCluster.Dns, "web.default.svc.cluster.local", AddressFamily.InterNetwork);
        return resolved == _ofService[0] ? null : $"DNS answers: {resolved}";
    }

    public async Task<JsonNode> CreateAsync(JsonObject item)
    {
        ApiAnswer answer = await cluster.Client.CreateAsync(EditorObjects.PathOf(item), item, CancellationToken.None);
        Assert.True(answer.Ok, $"{item["kind"]} {item["metadata"]!["name"]} is not created: {answer.Message}");
        return answer.Body!;
    }

    private JsonObject Service(string name, string app, string type, object port) => EditorObjects.Object(
        "v1", "Service", Namespace, name,
        new { type, ipFamilyPolicy = Families, selector = new { app }, ports = new[] { port } });

    private static string[] AddressesOf(JsonNode service) => [.. service["spec"]!["clusterIPs"]!.AsArray().Select(one => $"{one}")];

    private static bool Connects(string from, string address, int port) => Inside.Run(from, () =>
    {
        using var client = new TcpClient();
        return Inside.Connects(client, IPAddress.Parse(address), port, Dropped) ? "connected" : "";
    }) == "connected";

    private async Task<(string Place, string[] Addresses)> StartPodAsync(string name, TimeSpan? patience = null)
    {
        await CreateAsync(EditorObjects.Pod(Namespace, name, Node));
        JsonNode pod =
            await cluster.Client.UntilAsync($"{ClusterApi.Core}/pods/{name}", ClusterApi.IsReady, "the neighbour's pod", patience);
        string place = Path.Combine(droneFolder, "process", "pods", $"{pod["metadata"]!["uid"]}", "network-0");
        return (place, [.. pod["status"]!["podIPs"]!.AsArray().Select(one => $"{one!["ip"]}")]);
    }
}
