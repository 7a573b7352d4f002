using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Kubernetes;
using Hive.TestKit;

namespace Hive.Benchmarks.Cost;

/// <summary>The objects whose cost is measured.</summary>
internal sealed class CostLoad(ApiTarget target, CancellationToken cancellation) : IDisposable
{
    public const int MapMegabytes = 20, Definitions = 200, Replicas = 1000;

    private const int MapBytes = 20_000, Nodes = 10;

    /// <summary>A definition has this many objects of this many described fields: about 60 kB, like those of common operators.</summary>
    private const int Sections = 20, Fields = 15;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly HttpClient _client = target.Connect(0);

    public Task UntilNodeIsReadyAsync() => Poll.UntilAsync(
        async () => (await GetAsync("/api/v1/nodes"))["items"]!.AsArray()
            .SelectMany(node => node!["status"]?["conditions"]?.AsArray() ?? [])
            .Any(condition => $"{condition!["type"]} {condition["status"]}" == "Ready True"),
        $"the node of {target.Name} is ready", Patience);

    public async Task AddConfigMapsAsync()
    {
        var random = new Random(1);
        for (int at = 0; at < MapMegabytes * 1_000_000 / MapBytes; at++)
        {
            await CreateAsync("/api/v1/namespaces/default/configmaps",
                $$"""{"metadata":{"name":"map-{{at}}"},"data":{"text":"{{random.GetHexString(MapBytes)}}"} }""");
        }
    }

    /// <summary>Each kind is listed once, so that the server builds what it needs to serve it.</summary>
    public async Task AddDefinitionsAsync()
    {
        for (int at = 0; at < Definitions; at++)
        {
            await CreateAsync("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", $$"""
                {"metadata":{"name":"things.g{{at}}.cost.test"},"spec":{"group":"g{{at}}.cost.test","scope":"Namespaced",
                 "names":{"plural":"things","kind":"Thing"},"versions":[{"name":"v1","served":true,"storage":true,
                 "schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":{{Schema(at)}} } } } }]} }
                """);
        }
        for (int at = 0; at < Definitions; at++)
        {
            var things = new Uri($"/apis/g{at}.cost.test/v1/things", UriKind.Relative);
            await Poll.UntilAsync(async () => (await _client.GetAsync(things, cancellation)).IsSuccessStatusCode,
                $"{things} is served", Patience);
        }
    }

    /// <summary>The time from creating a Deployment until a watch has shown all its pods with a node. The nodes are only objects.</summary>
    public async Task<TimeSpan> BindReplicasAsync()
    {
        for (int at = 0; at < Nodes; at++)
        {
            await CreateAsync("/api/v1/nodes", $$"""
                {"metadata":{"name":"paper-{{at}}","labels":{"paper":"yes"} },
                 "status":{"capacity":{"cpu":"8","memory":"32Gi","pods":"110"},"allocatable":{"cpu":"8","memory":"32Gi","pods":"110"} } }
                """);
        }
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        long began = Stopwatch.GetTimestamp();
        await CreateAsync("/apis/apps/v1/namespaces/default/deployments", $$"""
            {"metadata":{"name":"many"},"spec":{"replicas":{{Replicas}},"selector":{"matchLabels":{"app":"many"} },
             "template":{"metadata":{"labels":{"app":"many"} },"spec":{"nodeSelector":{"paper":"yes"},"tolerations":[{"operator":"Exists"}],
              "containers":[{"name":"main","image":"localhost/none:1","resources":{"requests":{"cpu":"10m"} } }]} } } }
            """);
        var bound = new HashSet<string>(StringComparer.Ordinal);
        // kube-apiserver ends a watch that falls behind. The next one begins with all pods.
        while (bound.Count < Replicas)
        {
            var pods = new Uri("/api/v1/namespaces/default/pods?watch=1&fieldSelector=spec.nodeName!%3D", UriKind.Relative);
            using var lines = new StreamReader(await _client.GetStreamAsync(pods, limit.Token));
            while (bound.Count < Replicas && await lines.ReadLineAsync(limit.Token) is { } line)
            {
                if ((string?)JsonNode.Parse(line)!["object"]!["metadata"]?["name"] is { } name) bound.Add(name);
            }
        }
        return Stopwatch.GetElapsedTime(began);
    }

    public void Dispose() => _client.Dispose();

    private static string Schema(int definition)
    {
        var random = new Random(definition);
        JsonObject Of(int count, Func<JsonNode> each) => new()
        {
            ["type"] = "object",
            ["properties"] = new JsonObject(Enumerable.Range(0, count).Select(at => KeyValuePair.Create($"field{at}", (JsonNode?)each()))),
        };
        return Of(Sections, () => Of(Fields, () => new JsonObject { ["type"] = "string", ["description"] = random.GetHexString(160) }))
            .ToJsonString();
    }

    private async Task<JsonNode> GetAsync(string path) =>
        JsonNode.Parse(await _client.GetStringAsync(new Uri(path, UriKind.Relative), cancellation))!;

    private async Task CreateAsync(string collection, string json)
    {
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using HttpResponseMessage answer = await _client.PostAsync(new Uri(collection, UriKind.Relative), body, cancellation);
        if (!answer.IsSuccessStatusCode) throw new InvalidOperationException(await answer.Content.ReadAsStringAsync(cancellation));
    }
}
