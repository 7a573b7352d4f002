using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;

namespace Hive.TestKit;

/// <summary>
/// Waits for objects of the Kubernetes API in the test's process. A test of kubectl or <c>hive</c> waits
/// with these, and then runs its program once.
/// </summary>
public static class ClusterApi
{
    /// <summary>The paths of the namespace <c>default</c>.</summary>
    public const string Core = "/api/v1/namespaces/default", Apps = "/apis/apps/v1/namespaces/default";

    /// <summary>A drone on a busy machine keeps its session with this <c>nodeTimeout</c>.</summary>
    public const string LongNodeTimeout = "2m";

    /// <summary>For tests that wait until a silent node is noticed.</summary>
    public const string ShortNodeTimeout = "10s";

    private const int LongestQuote = 4000;

    /// <summary>Waits until the answer to a path meets a condition, and returns it.</summary>
    /// <param name="rest">A further pause between requests, for answers that cost the queen much work.</param>
    public static async Task<JsonNode> UntilAsync(
        this KubernetesClient client, string path, Func<JsonNode, bool> condition, string what, TimeSpan? limit = null,
        TimeSpan rest = default) =>
        (await client.UntilAnswerAsync(path, answer => answer is { Ok: true, Body: { } body } && condition(body), what, limit, rest)).Body!;

    public static Task UntilExistsAsync(this KubernetesClient client, string path) =>
        client.UntilAnswerAsync(path, answer => answer.Ok, "it exists");

    /// <summary>Waits for the objects that a controller adds to each new namespace.</summary>
    public static async Task UntilNamespaceIsFilledAsync(this KubernetesClient client, string space)
    {
        await client.UntilExistsAsync($"/api/v1/namespaces/{space}/serviceaccounts/default");
        await client.UntilExistsAsync($"/api/v1/namespaces/{space}/configmaps/kube-root-ca.crt");
    }

    public static Task UntilGoneAsync(this KubernetesClient client, string path) =>
        client.UntilAnswerAsync(path, answer => answer.Code == 404, "it is gone");

    /// <summary>Waits until the answer to a path contains a text.</summary>
    public static Task UntilSaysAsync(this KubernetesClient client, string path, string text, TimeSpan? limit = null) =>
        client.UntilAnswerAsync(
            path, answer => answer.Ok && answer.Problem.Contains(text, StringComparison.Ordinal), $"it says \"{text}\"", limit);

    /// <summary>Waits for a text in the log of a pod in <c>default</c>. A pod that runs may not have printed yet.</summary>
    public static Task UntilPrintsAsync(this KubernetesClient client, string pod, string text, TimeSpan? limit = null) =>
        client.UntilSaysAsync($"{Core}/pods/{pod}/log", text, limit);

    public static Task UntilNodesAreReadyAsync(this KubernetesClient client, int count) =>
        client.UntilAsync("/api/v1/nodes", nodes => nodes.Items().Count(IsReady) == count, $"{count} nodes are Ready");

    public static Task UntilNodeIsNotReadyAsync(this KubernetesClient client, string name) =>
        client.UntilAsync($"/api/v1/nodes/{name}", node => !node.IsReady(), "the node is not Ready");

    /// <summary>Call this before the drones start, because a session keeps its time-out. Old releases have no settings.</summary>
    public static async Task SetNodeTimeoutAsync(this KubernetesClient client, string timeout)
    {
        ApiAnswer? last = null;
        await Poll.UntilAsync(async () =>
        {
            var change = new JsonObject { ["nodeTimeout"] = timeout };
            last = await client.PatchAsync("/hive/v1/settings", change, KubernetesClient.MergePatch, CancellationToken.None);
            return last.Ok || last.Code is 404 or 405;
        }, () => $"nodeTimeout is set; the last answer: {last?.Message}");
    }

    public static IEnumerable<JsonNode> Items(this JsonNode list) => (list["items"] as JsonArray ?? []).OfType<JsonNode>();

    /// <summary>The condition of a type in an object's status, or null.</summary>
    public static JsonNode? Condition(this JsonNode item, string type) =>
        (item["status"]?["conditions"] as JsonArray)?.FirstOrDefault(condition => (string?)condition?["type"] == type);

    public static bool IsReady(this JsonNode item) => (string?)item.Condition("Ready")?["status"] == "True";

    /// <summary>The status of a pod's first container, or null.</summary>
    public static JsonNode? FirstContainer(this JsonNode pod) => (pod["status"]?["containerStatuses"] as JsonArray)?.FirstOrDefault();

    private static async Task<ApiAnswer> UntilAnswerAsync(
        this KubernetesClient client, string path, Func<ApiAnswer, bool> condition, string what, TimeSpan? limit = null,
        TimeSpan rest = default)
    {
        ApiAnswer? last = null;
        await Poll.UntilAsync(async () =>
        {
            if (last is not null) await Task.Delay(rest);
            last = await client.GetAsync(path, CancellationToken.None);
            return condition(last);
        }, () => $"{path}: {what}; the last answer: {last!.Code} {last.Problem[..Math.Min(last.Problem.Length, LongestQuote)]}", limit);
        return last!;
    }
}
