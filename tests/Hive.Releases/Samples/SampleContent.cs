using System.Text.Json.Nodes;
using Hive.TestKit;
using static Hive.Releases.QueenClient;

namespace Hive.Releases.Samples;

/// <summary>A request whose answer is stored in a sample.</summary>
internal sealed record Question(string Path, JsonObject? Body = null);

/// <summary>Writes one part of a sample, with everything that a cluster can store, and lists the questions about it.</summary>
/// <param name="part">The name of its namespace and user, and the prefix of its keys.</param>
internal sealed class SampleContent(TestCluster cluster, QueenClient queen, string part, long lease)
{
    public const string Password = "only-a-sample";

    private const int Writers = 20, WritesOfEach = 3, LeaseSeconds = 1_000_000_000;

    private bool _hasLaterKinds, _hasLevel5;

    /// <summary>Revisions at which the history of this part differs.</summary>
    public List<long> Revisions { get; } = [];

    /// <summary>Questions whose answers no controller changes.</summary>
    public IEnumerable<Question> OfStore =>
    [
        new("/v3/lease/timetolive", new() { ["ID"] = lease, ["keys"] = true }),
        new("/v3/auth/user/get", new() { ["name"] = part }),
        new("/v3/auth/role/get", new() { ["role"] = part }),
        new($"/api/v1/namespaces/{part}"),
        .. ((string[])["configmaps", "secrets", "serviceaccounts", "services"]).Select(kind => Item("/api/v1", kind)),
        Item("/apis/apps/v1", "deployments"),
        .. _hasLaterKinds ? OfLaterKinds : [],
        .. _hasLevel5 ? OfLevel5 : [],
    ];

    private IEnumerable<Question> OfLevel5 =>
    [
        Item("/apis/resource.k8s.io/v1", "resourceclaims"),
        Item("/api/v1", "podtemplates"),
        new($"/apis/storage.k8s.io/v1/volumeattributesclasses/{part}"),
    ];

    private IEnumerable<Question> OfLaterKinds =>
    [
        Item("/apis/rbac.authorization.k8s.io/v1", "roles"),
        Item("/apis/rbac.authorization.k8s.io/v1", "rolebindings"),
        Item($"/apis/{part}.example.com/v1", "combs"),
        new($"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/combs.{part}.example.com"),
    ];

    /// <summary>Questions that need the drone's folder.</summary>
    public IEnumerable<Question> OfDrone => [new(Pod(part, "keeper")), new(Pod(part, "once")), new(Pod(part, "once") + "/log")];

    public static string Pod(string part, string name) => $"/api/v1/namespaces/{part}/pods/{name}";

    public async Task WriteAsync()
    {
        await WriteKeysAsync();
        await WriteUserAsync();
        await WriteObjectsAsync();
        _hasLaterKinds = $"{await queen.AskAsync("/apis")}".Contains("apiextensions.k8s.io", StringComparison.Ordinal);
        if (_hasLaterKinds) await WriteLaterKindsAsync();
        _hasLevel5 = $"{await queen.AskAsync("/apis")}".Contains("resource.k8s.io", StringComparison.Ordinal);
        if (_hasLevel5) await ApplyAsync(cluster, "level-5.yaml", part);
    }

    private Question Item(string group, string kind) => new($"{group}/namespaces/{part}/{kind}/item");

    private async Task WriteKeysAsync()
    {
        await queen.PutAsync($"{part}/empty", "");
        await queen.PutAsync($"{part}/large", new string('x', 70_000));
        await queen.AskAsync("/v3/lease/grant", new JsonObject { ["ID"] = lease, ["TTL"] = LeaseSeconds });
        await queen.PutAsync($"{part}/leased", "lives with its lease", lease);
        await queen.PutAsync($"{part}/changed", "first");
        Revisions.Add(await queen.PutAsync($"{part}/deleted", "was here"));
        await queen.AskAsync("/v3/kv/deleterange", new JsonObject { ["key"] = Base64($"{part}/deleted") });
        await queen.AskAsync("/v3/kv/txn", JsonNode.Parse($$$"""
            {"compare": [{"key": "{{{Base64($"{part}/changed")}}}", "target": "VALUE", "value": "{{{Base64("first")}}}"}],
             "success": [{"request_put": {"key": "{{{Base64($"{part}/changed")}}}", "value": "{{{Base64("second")}}}"}}]}
            """));
        // Concurrent writes become batches in a release that has them.
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(async writer =>
        {
            for (int i = 0; i < WritesOfEach; i++) await queen.PutAsync($"{part}/together/{writer}/{i}", $"{writer * i}");
        }));
        Revisions.Add(await queen.PutAsync($"{part}/changed", "third"));
    }

    private async Task WriteUserAsync()
    {
        await queen.AskAsync("/v3/auth/role/add", new JsonObject { ["name"] = part });
        await queen.AskAsync("/v3/auth/role/grant", new JsonObject
        {
            ["name"] = part,
            ["perm"] = new JsonObject { ["permType"] = "READWRITE", ["key"] = Base64(part + "/"), ["range_end"] = Base64(part + "0") },
        });
        await queen.AskAsync("/v3/auth/user/add", new JsonObject { ["name"] = part, ["password"] = Password });
        await queen.AskAsync("/v3/auth/user/grant", new JsonObject { ["user"] = part, ["role"] = part });
    }

    private async Task WriteObjectsAsync()
    {
        await ApplyAsync(cluster, "objects.yaml", part);
        string deployment = Item("/apis/apps/v1", "deployments").Path;
        await queen.UntilAsync(deployment, it => Number(it["status"]?["readyReplicas"]) == 1, "the Deployment is ready");
        await queen.UntilAsync(Pod(part, "once"), pod => $"{pod["status"]?["phase"]}" == "Failed", "once has ended");
        await queen.UntilAsync(Pod(part, "keeper") + "/log", log => $"{log}" == "started\n", "keeper has started");
    }

    private async Task WriteLaterKindsAsync()
    {
        await ApplyAsync(cluster, "later-kinds.yaml", part);
        string combs = $"/apis/{part}.example.com/v1/namespaces/{part}/combs";
        await queen.UntilAsync(combs, _ => true, "the custom kind is served");
        await queen.AskAsync(combs, JsonNode.Parse($$$"""
            {"apiVersion": "{{{part}}}.example.com/v1", "kind": "Comb", "metadata": {"name": "item"}, "spec": {"cells": 6}}
            """));
    }

    public static async Task ApplyAsync(TestCluster cluster, string template, string part)
    {
        string manifest = Path.Combine(cluster.Folder, template);
        string objects = await File.ReadAllTextAsync(Path.Combine(Programs.Project, "Samples", template));
        await File.WriteAllTextAsync(manifest, objects.Replace("PART", part, StringComparison.Ordinal));
        (await cluster.HiveAsync("apply", "-f", manifest)).Must();
    }
}
