using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;
using Xunit;

namespace Hive.Peers;

/// <summary>
/// Compares what Hive's controllers and kube-controller-manager make of the same objects. There are no
/// nodes; the test writes the status of the pods.
/// </summary>
public sealed partial class ControllerTests(Servers servers) : IClassFixture<Servers>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly string[] Collections =
    [
        "apps/deployments", "apps/replicasets", "apps/statefulsets", "apps/daemonsets", "apps/controllerrevisions", "batch/jobs",
        "policy/poddisruptionbudgets", "discovery.k8s.io/endpointslices", "pods", "replicationcontrollers", "endpoints",
        "persistentvolumeclaims", "resourcequotas", "serviceaccounts",
    ];

    /// <summary>Fields that differ in each run, and what docs/reference/compatibility.md names.</summary>
    private static readonly string[] Ignored =
    [
        "managedFields", "resourceVersion", "generation", "observedGeneration", "message",
            "endpoints.kubernetes.io/last-change-trigger-time",
        "NoPods", "FailedBinding",
        // kube-apiserver's repair loop reports this if it sees a new Service before the address.
        "ClusterIPNotAllocated",
    ];

    [Fact]
    public async Task Controllers_make_the_same_objects_conditions_and_events()
    {
        servers.StartControllers();
        await servers.NewNamespaceAsync("work");
        foreach (JsonObject item in Seeds.Read("workloads.yaml")[0]!.AsArray().Select(item => item!.AsObject()))
        {
            var (kube, hive) = await servers.AskAsync(HttpMethod.Post, servers.ResourceOf(item).CollectionPath("work"), item);
            Assert.True(kube.Ok && hive.Ok, $"{kube.Message}\n{hive.Message}");
        }
        var found = new List<string>();
        found.AddRange(await SettleAsync("pending", runsPods: false));
        found.AddRange(await SettleAsync("running", runsPods: true));
        foreach (string workload in new[] { "deployments/web", "statefulsets/db", "daemonsets/ds" })
        {
            await servers.AskAsync(HttpMethod.Patch, $"/apis/apps/v1/namespaces/work/{workload}",
                JsonNode.Parse("""{"spec":{"template":{"spec":{"terminationGracePeriodSeconds":1}}}}"""), KubernetesClient.MergePatch);
        }
        found.AddRange(await SettleAsync("updated", runsPods: true));
        Assert.Equal(await RevisionBytesAsync(servers.Kube), await RevisionBytesAsync(servers.Hive));
        Assert.True(found.Count == 0, string.Join('\n', found.DistinctBy(line => line[line.IndexOf(' ')..])));
    }

    /// <summary>The data of all revisions, byte for byte.</summary>
    private static async Task<string[]> RevisionBytesAsync(KubernetesClient client)
    {
        using HttpResponseMessage answer = (await client.OpenAsync(
            HttpMethod.Get, PathOf("apps/controllerrevisions"), null, KubernetesClient.Json, KubernetesClient.Json, default)).Response!;
        using JsonDocument list = JsonDocument.Parse(await answer.Content.ReadAsStringAsync());
        return [.. list.RootElement.GetProperty("items").EnumerateArray().Select(item => item.GetProperty("data").GetRawText()).Order()];
    }

    private static string PathOf(string collection) => collection.Split('/') is [var group, var plural]
        ? $"/apis/{group}/v1/namespaces/work/{plural}"
        : $"/api/v1/namespaces/work/{collection}";

    private static async Task<JsonObject[]> ListAsync(KubernetesClient client, string collection) =>
        [.. (await client.GetAsync(PathOf(collection), default)).Body!["items"]!.AsArray().Select(item => item!.AsObject())];

    /// <summary>Pods of Jobs succeed, and the others become ready.</summary>
    private static async Task RunPodsAsync(KubernetesClient client)
    {
        foreach (JsonObject pod in (await ListAsync(client, "pods")).Where(pod => $"{pod["status"]!["phase"]}" == "Pending"))
        {
            string name = $"{pod["metadata"]!["name"]}", address = name == "db-1" ? "10.1.0.2" : "10.1.0.1";
            string status = $"{pod["spec"]!["restartPolicy"]}" == "Never" ? """{"phase":"Succeeded"}""" : $$"""
                {"phase":"Running","podIP":"{{address}}","podIPs":[{"ip":"{{address}}"}],
                 "conditions":[{"type":"Ready","status":"True","lastTransitionTime":"2020-01-01T00:00:00Z"}]}
                """;
            await client.PatchAsync($"{PathOf("pods")}/{name}/status", JsonNode.Parse($$"""{"status":{{status}}}""")!,
                KubernetesClient.MergePatch, default);
        }
    }

    private static async Task<JsonObject> StateAsync(KubernetesClient client)
    {
        var state = new JsonObject();
        foreach (string collection in Collections)
        {
            foreach (JsonObject item in await ListAsync(client, collection))
            {
                JsonNode plain = JsonNode.Parse(Generated().Replace(Without(item).ToJsonString(), ""))!;
                string revision = $"{item["revision"] ?? item["metadata"]!["annotations"]?["deployment.kubernetes.io/revision"]}";
                state[$"{collection}/{plain["metadata"]!["name"]}{revision}"] = plain;
            }
        }
        foreach (JsonObject told in (await ListAsync(client, "events")).Where(told => !Ignored.Contains($"{told["reason"]}")))
        {
            state[$"event of {told["involvedObject"]!["kind"]}: {told["type"]} {told["reason"]}"] = true;
        }
        return state;
    }

    private static JsonNode Without(JsonNode value) => value switch
    {
        JsonObject map => new JsonObject(map.Where(pair => pair.Value is not null && !Ignored.Contains(pair.Key))
            .Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)Without(pair.Value!)))
            .Where(pair => pair is not { Key: "annotations", Value: JsonObject { Count: 0 } })),
        JsonArray list => new JsonArray([.. list.Select(item => Without(item!)).OrderBy(item =>
            item is JsonObject map ? $"{map["type"]}{map["hostname"]}" : "")]),
        _ => value.DeepClone(),
    };

    /// <summary>Identifiers, times, and the hashes and random endings of names.</summary>
    [GeneratedRegex(
        @"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|\d{4}-\d\d-\d\dT[\d:]+Z|(?<=[-""])[bcdfghjklmnpqrstvwxz0-9]{5,10}(?=[-""])")]
    private static partial Regex Generated();

    /// <summary>Waits until both sides are equal. Returns the differences at the deadline.</summary>
    private async Task<string[]> SettleAsync(string stage, bool runsPods)
    {
        string[] found = [];
        try
        {
            await Poll.UntilAsync(async () =>
            {
                if (found.Length > 0) await Task.Delay(500);
                if (runsPods) await Task.WhenAll(RunPodsAsync(servers.Kube), RunPodsAsync(servers.Hive));
                found = [.. Differences.Between(await StateAsync(servers.Kube), await StateAsync(servers.Hive), $"{stage} ")];
                return found.Length == 0;
            }, "both sides are equal", Patience);
        }
        catch (TimeoutException) when (found.Length > 0)
        {
            // The caller reports the differences of all stages together.
        }
        return found;
    }
}
