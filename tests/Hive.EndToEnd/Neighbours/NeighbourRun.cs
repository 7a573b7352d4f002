using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Neighbours;

/// <summary>Lets an editor write seeded objects for the first machine. The neighbour and the machine judge.</summary>
/// <param name="hivePorts">The ports of that machine's queen and drone.</param>
internal sealed class NeighbourRun(ClusterAccess cluster, string droneFolder, int[] hivePorts, TimeSpan patience) : IAsyncDisposable
{
    private static readonly string Node = SiteCluster.Drone(1);
    private readonly Neighbour _neighbour = new(cluster, droneFolder);
    private readonly MachinePrograms _machine = new(cluster.Site);
    private readonly List<string> _created = [];

    /// <summary>The objects that the API has accepted so far.</summary>
    public int Accepted { get; private set; }

    private KubernetesClient Client => cluster.Client;

    private Surroundings Around => field ??= new Surroundings(
        Node,
        [Site.Address(1), Site.Address(1), Site.Address(1), SiteCluster.Dns, "10.43.0.1", "10.42.0.1", .. _neighbour.Addresses],
        [
            .. MachinePrograms.SshPorts, MachinePrograms.SourcePort, .. hivePorts, 53, 80, 443, 10_053, SitePod.Port,
            Neighbour.NodePort, Neighbour.BalancerPort, Neighbour.ExternalPort,
        ],
        ["editor.test", "*.editor.test"],
        cluster.Site.IsDualStack);

    public static NeighbourRun On(Site site, SiteCluster cluster, TimeSpan patience) =>
        new(ClusterAccess.Of(site, cluster), Path.Combine(cluster.Folder, Node), [16_400, 16_402, 16_403], patience);

    public async Task StartAsync()
    {
        _machine.Start();
        var space = new JsonObject { ["metadata"] = new JsonObject { ["name"] = EditorObjects.Namespace } };
        ApiAnswer created = await Client.CreateAsync("/api/v1/namespaces", space, CancellationToken.None);
        Assert.True(created.Ok, created.Message);
        await Client.UntilNamespaceIsFilledAsync(EditorObjects.Namespace);
        await _neighbour.MoveInAsync();
        DateTimeOffset movedIn = DateTimeOffset.UtcNow;
        await _neighbour.CreateAsync(
            EditorObjects.Pod(EditorObjects.Namespace, "resident", Node, [new { name = "http", containerPort = 8080 }]));
        await Client.UntilAsync($"/api/v1/namespaces/{EditorObjects.Namespace}/pods/resident", ClusterApi.IsReady, "the editor's pod");
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow > movedIn.AddSeconds(1), "a later creation time than the neighbour's");
    }

    /// <summary>Replaces the editor's objects by those of some seeds. Throws at the first broken promise.</summary>
    public async Task PlayAsync(int[] seeds)
    {
        foreach (string path in _created) await Client.DeleteAsync(path, null, CancellationToken.None);
        _created.Clear();
        foreach (JsonObject item in seeds.SelectMany(seed => new EditorObjects(seed, Around).Draw())) await WriteAsync(item);
        foreach (string pod in _created.Where(path => path.Contains("/pods/", StringComparison.Ordinal)))
        {
            await Client.UntilAsync(pod, found => $"{found["status"]?["phase"]}" != "Pending", "the editor's pod", patience);
        }
        await _neighbour.GrowAsync($"fresh-{seeds[0]}", patience);
        if ((_machine.FindFailure() ?? _neighbour.FindWrongAnswer()) is { } failure) Assert.Fail(failure);
    }

    /// <summary>Both namespaces get a pod that cannot start, and the editor's has a huge cause.</summary>
    public async Task CheckAlertAsync()
    {
        const int MostOfReceiver = 1 << 20;
        (await cluster.HiveAsync("alert", "add", "webhook", $"http://127.0.0.1:{MachinePrograms.AlertPort}/")).Must();
        foreach (string name in new[] { "huge-1", "huge-2", "huge-3", "victim" })
        {
            JsonObject pod = EditorObjects.Pod(name == "victim" ? "default" : EditorObjects.Namespace, name, Node);
            pod["spec"]!["containers"]![0]!["image"] = new string('X', name == "victim" ? 1 : 200_000);
            await _neighbour.CreateAsync(pod);
        }
        static bool HasArrived(string alert) => alert.Length <= MostOfReceiver && alert.Contains("victim", StringComparison.Ordinal);
        await Poll.UntilAsync(() => _machine.Alerts.Any(HasArrived), "the neighbour's alert", 2 * Poll.Limit);
    }

    public ValueTask DisposeAsync() => _machine.DisposeAsync();

    private async Task WriteAsync(JsonObject item)
    {
        ApiAnswer answer = await Client.CreateAsync(EditorObjects.PathOf(item), item, CancellationToken.None);
        Assert.True(answer.Ok, $"the editor's {item["kind"]} is not created: {answer.Message}");
        _created.Add($"{EditorObjects.PathOf(item)}/{item["metadata"]!["name"]}");
        Accepted++;
    }
}
