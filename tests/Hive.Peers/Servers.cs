using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

/// <summary>A queen, and a kube-apiserver with the same certificates. The kube-apiserver has no controllers at first.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xunit calls DisposeAsync.")]
public sealed class Servers : IAsyncLifetime
{
    private ResourceCatalog _catalog = null!;
    private KubernetesPeer _peer = null!;

    public TestCluster Cluster { get; private set; } = null!;

    public KubernetesClient Hive { get; private set; } = null!;

    public KubernetesClient Kube { get; private set; } = null!;

    /// <summary>The kubeconfig of the kube-apiserver.</summary>
    public string KubeConfig => Path.Combine(Cluster.Folder, "kube.kubeconfig");

    public static string Program(string name) => Path.Combine(
        Environment.GetEnvironmentVariable("HIVE_PEERS") ?? throw new InvalidOperationException("run these tests with ./test peers"), name);

    public ApiResource ResourceOf(JsonObject item) => _catalog.FindKind($"{item["apiVersion"]}", $"{item["kind"]}")!;

    /// <summary>Sends the same request to both servers.</summary>
    public async Task<(ApiAnswer Kube, ApiAnswer Hive)> AskAsync(HttpMethod method, string path, JsonNode? body, string type =
        KubernetesClient.Json)
    {
        Task<ApiAnswer> Send(KubernetesClient client) => client.SendAsync(method, path, body, type, KubernetesClient.Json, default);
        ApiAnswer[] answers = await Task.WhenAll(Send(Kube), Send(Hive));
        return (answers[0], answers[1]);
    }

    public void StartControllers(params string[] flags) => _peer.StartControllers(flags);

    /// <summary>Starts a kubelet for the kube-apiserver. It ends when its input is closed.</summary>
    public Process StartNode(string folder)
    {
        string script = Path.Combine(Tool.Repository, "tests", "Hive.Peers", "node");
        return Process.Start(new ProcessStartInfo("sh", ["-c", "exec \"$0\" \"$@\" >\"$1.log\" 2>&1", script, folder, KubeConfig])
        {
            RedirectStandardInput = true,
        })!;
    }

    public async Task<string> NewNamespaceAsync(string name)
    {
        await CreateAsync("/api/v1/namespaces", Named(name));
        // A controller would make it.
        await Kube.CreateAsync($"/api/v1/namespaces/{name}/serviceaccounts", Named("default"), default);
        await Poll.UntilAsync(async () =>
            (await Hive.GetAsync($"/api/v1/namespaces/{name}/serviceaccounts/default", default)).Ok, "an account");
        return name;
    }

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(queens: 1, drones: 0);
        Hive = Cluster.Kubernetes();
        _peer = new KubernetesPeer(Cluster);
        JsonNode file = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Cluster.Folder, "cluster.json")))!;
        await _peer.StartAsync($"--service-cluster-ip-range={file["serviceRange"]}");
        string hive = Cluster.Api(Cluster.Queens[0]).GetLeftPart(UriPartial.Authority);
        await File.WriteAllTextAsync(KubeConfig,
            (await File.ReadAllTextAsync(Cluster.Kubeconfig)).Replace(hive, _peer.Address, StringComparison.Ordinal));
        Kube = KubernetesClient.Connect(Cluster.Profile with { Queens = [_peer.Address] });
        await CreateAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Seeds.Definition);
        await Poll.UntilAsync(async () => (await Kube.GetAsync("/openapi/v3/apis/peers.test/v1", default)).Ok
            && (await Hive.GetAsync("/apis/peers.test/v1/widgets", default)).Ok, "the custom resource is served");
        _catalog = (await ResourceCatalog.LearnAsync(Hive, default)).Catalog!;
    }

    public async Task DisposeAsync()
    {
        if (_peer is not null) await _peer.DisposeAsync();
        Hive?.Dispose();
        Kube?.Dispose();
        if (Cluster is not null) await Cluster.DisposeAsync();
    }

    private static JsonObject Named(string name) => new() { ["metadata"] = new JsonObject { ["name"] = name } };

    private async Task CreateAsync(string path, JsonObject item)
    {
        var (kube, hive) = await AskAsync(HttpMethod.Post, path, item);
        Assert.True(kube.Ok && hive.Ok, $"{kube.Message}\n{hive.Message}");
    }
}

[CollectionDefinition(nameof(Servers))]
public sealed class SharedServers : ICollectionFixture<Servers>;
