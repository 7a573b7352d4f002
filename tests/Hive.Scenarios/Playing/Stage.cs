using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;
using Hive.TestKit;

namespace Hive.Scenarios;

/// <summary>
/// A Kubernetes API on which scenarios run side by side. It has one watch for each kind, and hands
/// each change to the scene whose namespace the object names.
/// </summary>
/// <param name="cluster">Has the certificates.</param>
/// <param name="keepAlive">Makes the cluster believe that the node with this name is alive.</param>
internal sealed partial class Stage(TestCluster cluster, Uri api, Func<string, Task> keepAlive) : IAsyncDisposable
{
    public const string SharedNode = "shared";

    /// <summary>The requests that nearly every scenario causes many times. A queen opens a TLS connection for each.</summary>
    public const string RoutineRequests = "CREATE (configmaps|serviceaccounts|replicasets|pods|pods/binding)"
        + "|UPDATE (deployments|replicasets|replicationcontrollers|statefulsets|daemonsets|jobs)/status";

    private const int RequestsAtOnce = 8;

    private readonly HttpClient _http = Connect(cluster, api, RequestsAtOnce), _watching = Connect(cluster, api, int.MaxValue);
    private readonly ConcurrentDictionary<string, Scene> _scenes = [];
    private readonly CancellationTokenSource _closing = new();
    private readonly List<Task> _watches = [];
    private ResourceCatalog _catalog = null!;
    private Callbacks? _callbacks;
    private int _sceneCount;

    /// <summary>Rises with each change in any scene.</summary>
    public long Version => _scenes.Sum(scene => scene.Value.Version);

    /// <summary>Creates the objects of <c>cluster.yaml</c>, and starts the watches.</summary>
    public async Task OpenAsync()
    {
        _callbacks = await Callbacks.StartAsync(cluster, SceneOf);
        JsonNode setup = JsonNode.Parse(_callbacks.FillIn(Scenario.ReadFile("cluster.yaml").ToJsonString()))!;
        string[] watched = [.. setup["watched"]!.AsArray().Select(kind => $"{kind}")];
        foreach (JsonObject definition in Scenario.OneOrMany(setup["definitions"]!))
        {
            (await SendAsync(HttpMethod.Post, "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)).Check();
        }
        using var client = KubernetesClient.Connect(cluster.Profile with { Queens = [api.GetLeftPart(UriPartial.Authority)] });
        await Poll.UntilAsync(async () =>
        {
            _catalog = (await ResourceCatalog.LearnAsync(client, default)).Catalog ?? new([]);
            return watched.All(kind => _catalog.Find(kind) is not null)
                && (await client.GetAsync("/api/v1/namespaces/default", default)).Ok;
        }, "all watched kinds are served");
        await AddNodeAsync(SharedNode, SharedNode);
        foreach (JsonObject item in Scenario.OneOrMany(setup["objects"]!)) (await CreateAsync("default", item)).Check();
        await Poll.UntilAsync(async () =>
        {
            await SendAsync(HttpMethod.Post, "/api/v1/namespaces?dryRun=All", UsualObjects.Expand(new() { ["namespace"] = "probe" }));
            return _callbacks.WasAsked;
        }, "the webhook is called");
        foreach (ApiResource resource in watched.Select(Resource))
        {
            Reply list = await SendAsync(HttpMethod.Get, $"{resource.CollectionPath(null)}?limit=1", null);
            _watches.Add(WatchAsync(resource, JsonElement.Parse(list.Body).Text("metadata", "resourceVersion")));
        }
    }

    public ApiResource Resource(string word) => _catalog.Find(word) ?? throw new InvalidDataException($"no kind is called \"{word}\"");

    public ApiResource Resource(JsonObject item) =>
        _catalog.FindKind($"{item["apiVersion"]}", $"{item["kind"]}") ?? throw new InvalidDataException($"{item["kind"]} is not served");

    /// <summary>Creates a namespace, and waits until the controllers have filled it.</summary>
    /// <param name="hearsRoutine">False: the webhook is not asked about <see cref="RoutineRequests"/>.</param>
    public async Task<Scene> NewSceneAsync(bool hearsRoutine = true)
    {
        var scene = new Scene($"case{(hearsRoutine ? 0 : 1)}{Interlocked.Increment(ref _sceneCount):D3}");
        _scenes[scene.Namespace] = scene;
        (await CreateAsync("", UsualObjects.Expand(new() { ["namespace"] = scene.Namespace }))).Check();
        await Poll.UntilAsync(() => scene.Find("ServiceAccount").Length > 0 && scene.Find("ConfigMap").Length > 0, "a namespace is filled");
        return scene;
    }

    public async Task AddNodeAsync(string name, string pool)
    {
        JsonObject node = UsualObjects.Expand(new() { ["node"] = name });
        node["metadata"]!["labels"]!["pool"] = pool;
        (await CreateAsync("", node)).Check();
    }

    public async Task<Reply> CreateAsync(string space, JsonObject item)
    {
        ApiResource resource = Resource(item);
        if (resource.Kind == "Node") await keepAlive($"{item["metadata"]!["name"]}");
        string manager = resource.Kind == "Node" ? ScriptedNodes.Manager : "user";
        string path = resource.CollectionPath(resource.Namespaced ? space : null);
        return await SendAsync(HttpMethod.Post, $"{path}?fieldManager={manager}", item);
    }

    public async Task<Reply> SendAsync(HttpMethod method, string path, JsonNode? body, string type = KubernetesClient.Json)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null) request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, type);
        using HttpResponseMessage response = await _http.SendAsync(request);
        return new Reply($"{method} {path}", (int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        if (_callbacks is not null) await _callbacks.DisposeAsync();
        await Task.WhenAll(_watches);
        _http.Dispose();
        _watching.Dispose();
        _closing.Dispose();
    }

    /// <summary>Unlike Hive's own client, this one has no short time-outs and no pings, which a busy machine would miss.</summary>
    private static HttpClient Connect(TestCluster cluster, Uri api, int connections)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile($"{cluster.Pki}/ca.crt");
        var handler = new SocketsHttpHandler { MaxConnectionsPerServer = connections, UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = trust;
        handler.SslOptions.ClientCertificates =
            [X509Certificate2.CreateFromPemFile($"{cluster.Pki}/admin.crt", $"{cluster.Pki}/admin.key")];
        return new HttpClient(handler) { BaseAddress = api, Timeout = Poll.Limit };
    }

    private Scene? SceneOf(string text) => _scenes.GetValueOrDefault(SceneName().Match(text).Value);

    private async Task WatchAsync(ApiResource resource, string revision)
    {
        while (!_closing.IsCancellationRequested)
        {
            try
            {
                await foreach (string seen in WatchOnceAsync(resource, revision)) revision = seen;
            }
            catch (Exception ended) when (ended is IOException or OperationCanceledException
                or HttpRequestException { HttpRequestError: not HttpRequestError.ConnectionError, StatusCode: null })
            {
                // The stage is being closed, or the server has dropped a slow client. The next watch goes on from the same revision.
            }
        }
    }

    private async IAsyncEnumerable<string> WatchOnceAsync(ApiResource resource, string revision)
    {
        string path = $"{resource.CollectionPath(null)}?watch=true&resourceVersion={revision}";
        using HttpResponseMessage response = await _watching.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, _closing.Token);
        // kube-apiserver answers so until its cache of a new kind is filled.
        if (response.StatusCode == HttpStatusCode.TooManyRequests) yield break;
        using var reader = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync(_closing.Token));
        while (await reader.ReadLineAsync(_closing.Token) is { } line)
        {
            JsonElement change = JsonElement.Parse(line), item = change.GetProperty("object");
            if (change.Text("type") == "ERROR") throw new InvalidOperationException($"{path}: {line}");
            if (item.Text("metadata", "name") != SharedNode) SceneOf(line)?.See(resource.Kind, item, change.Text("type") == "DELETED");
            yield return item.Text("metadata", "resourceVersion");
        }
    }

    [GeneratedRegex(@"case\d{4}")]
    private static partial Regex SceneName();
}

internal sealed record Reply(string Request, int Code, string Body)
{
    public void Check()
    {
        if (Code >= 300) throw new InvalidDataException($"{Request} was answered with {Code}: {Body}");
    }
}
