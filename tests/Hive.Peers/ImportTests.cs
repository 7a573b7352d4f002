using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

/// <summary>Helm releases move from Kubernetes to Hive, and back. There are no nodes; the test ends the pod of the Job.</summary>
public sealed class ImportTests(Servers servers) : IClassFixture<Servers>
{
    private const string Job = "/apis/batch/v1/namespaces/batch/jobs/migration";
    private const string Queue = "/apis/charts.test/v1/namespaces/operator/queues/orders";
    private const string Claim = "/api/v1/namespaces/database/persistentvolumeclaims/data-db-0";
    private const string Password = "/api/v1/namespaces/database/secrets/password", Service = "/api/v1/namespaces/web/services/web";

    private static readonly string Charts = Path.Combine(Tool.Repository, "tests", "Hive.Peers", "charts");

    /// <summary>Each release, with its object that names the image.</summary>
    private static readonly Dictionary<string, string> Releases = new()
    {
        ["web"] = "/apis/apps/v1/namespaces/web/deployments/web",
        ["database"] = "/apis/apps/v1/namespaces/database/statefulsets/db",
        ["batch"] = "/apis/batch/v1/namespaces/batch/cronjobs/report",
        ["agent"] = "/apis/apps/v1/namespaces/agent/daemonsets/agent",
        ["operator"] = Queue,
    };

    [Fact]
    public async Task Five_releases_are_imported_upgraded_and_exported()
    {
        await InstallAsync();

        string report = await ImportAsync();

        Assert.All(Releases.Keys, name => Assert.Contains($"Helm release {name}\n", report, StringComparison.Ordinal));
        Assert.Contains("| hive volume load data-db-0 -n database -", report, StringComparison.Ordinal);
        Assert.DoesNotContain("Will not work", report, StringComparison.Ordinal);
        await MustBeEqualAsync();
        string again = await ImportAsync();
        Assert.Contains("\n0 objects copied", again, StringComparison.Ordinal);
        Assert.DoesNotContain("Different", again, StringComparison.Ordinal);

        await UpgradeAsync(servers.Cluster.Kubeconfig, servers.Hive, tag: 3);

        Assert.DoesNotContain("OLD", $"{(await GetAsync(servers.Hive, Releases["web"]))["spec"]}", StringComparison.Ordinal);
        Assert.Equal(404, (await servers.Hive.GetAsync("/api/v1/namespaces/web/configmaps/removed", default)).Code);
        Assert.Equal($"{(await GetAsync(servers.Kube, Password))["data"]}", $"{(await GetAsync(servers.Hive, Password))["data"]}");
        Assert.Empty(await ItemsAsync(servers.Hive, "/api/v1/namespaces/batch/pods"));
        await HelmAsync(servers.Cluster.Kubeconfig, "rollback", "web", "1", "-n", "web");
        await ExportAsync();
    }

    private static async Task<JsonObject> GetAsync(KubernetesClient client, string path) =>
        await client.GetAsync(path, default) is { Ok: true, Body: { } body }
            ? body : throw new InvalidOperationException($"{path} is missing");

    private static async Task<JsonNode[]> ItemsAsync(KubernetesClient client, string path) =>
        [.. (await GetAsync(client, path))["items"]!.AsArray().OfType<JsonNode>()];

    private static async Task<string> RevisionsAsync(KubernetesClient client) => string.Join('\n',
        (await ItemsAsync(client, "/apis/apps/v1/replicasets")).Concat(await ItemsAsync(client, "/apis/apps/v1/controllerrevisions"))
            .Select(item => (Revision: item["revision"], Metadata: item["metadata"]!)).Select(one => $"{one.Metadata["name"]} of "
                + $"{one.Metadata["ownerReferences"]?[0]?["name"]}: "
                + $"{one.Revision ?? one.Metadata["annotations"]?["deployment.kubernetes.io/revision"]}"));

    private async Task<string> ImportAsync() =>
        (await servers.Cluster.HiveAsync("import", "--from-kubeconfig", servers.KubeConfig)).Must().Output;

    private async Task HelmAsync(string kubeconfig, params string[] words) =>
        (await Tool.RunAsync(Servers.Program("helm"), ["--kubeconfig", kubeconfig, .. words],
            new Dictionary<string, string> { ["HOME"] = servers.Cluster.Folder })).Must();

    private async Task KubectlAsync(string kubeconfig, params string[] words) => (await Tool.RunAsync(
        Servers.Program("kubectl"),
        ["--kubeconfig", kubeconfig, "--cache-dir", Path.Combine(servers.Cluster.Folder, "cache"), .. words])).Must();

    private async Task UpgradeAsync(string kubeconfig, KubernetesClient client, int tag, params string[] options)
    {
        foreach (var (name, path) in Releases)
        {
            // One release is applied as Helm 3 does it.
            await HelmAsync(kubeconfig, ["upgrade", name, Path.Combine(Charts, name), "-n", name, "--set", $"tag={tag}",
                $"--server-side={(name == "agent" ? "false" : "true")}",
                .. name == "agent" ? options.Except(["--force-conflicts"]) : options]);
            Assert.Contains($":{tag}\"", $"{(await GetAsync(client, path))["spec"]}", StringComparison.Ordinal);
        }
    }

    private async Task InstallAsync()
    {
        servers.StartControllers();
        await KubectlAsync(servers.KubeConfig, "create", "-f", Path.Combine(Charts, "storage.yaml"));
        await UpgradeAsync(servers.KubeConfig, servers.Kube, tag: 1, "--install", "--create-namespace");
        await Poll.UntilAsync(async () => (await RevisionsAsync(servers.Kube)).Split('\n').Length == 3,
            "each workload has a revision");
        await UpgradeAsync(servers.KubeConfig, servers.Kube, tag: 2);
        await servers.Kube.PatchAsync($"{Queue}/status", JsonNode.Parse("""{"status":{"length":5}}""")!,
            KubernetesClient.MergePatch, default);
        await Poll.UntilAsync(async () =>
        {
            foreach (JsonNode pod in await ItemsAsync(servers.Kube, "/api/v1/namespaces/batch/pods"))
            {
                await servers.Kube.PatchAsync($"/api/v1/namespaces/batch/pods/{pod["metadata"]!["name"]}/status",
                    JsonNode.Parse("""{"status":{"phase":"Succeeded"}}""")!, KubernetesClient.MergePatch, default);
            }
            return (await GetAsync(servers.Kube, Job))["status"]?["completionTime"] is not null
                && (await servers.Kube.GetAsync(Claim, default)).Body?["spec"]?["volumeName"] is not null
                && (await RevisionsAsync(servers.Kube)).Split('\n').Length == 6;
        }, "the Job has ended, the claim is bound, and each workload has two revisions");
    }

    private async Task MustBeEqualAsync()
    {
        async Task CompareAsync(string path, Func<JsonObject, JsonNode?> part)
        {
            JsonNode? old = part(await GetAsync(servers.Kube, path)), copy = part(await GetAsync(servers.Hive, path));
            Assert.True(old is not null && JsonNode.DeepEquals(old, copy), $"{path}\n{old}\n{copy}");
        }
        foreach (var (name, path) in Releases)
        {
            await CompareAsync($"/api/v1/namespaces/{name}/secrets/sh.helm.release.v1.{name}.v2", secret => secret["data"]);
            await CompareAsync($"/api/v1/namespaces/{name}/secrets/sh.helm.release.v1.{name}.v2",
                secret => secret["metadata"]!["managedFields"]!.AsArray().Single()!["fieldsV1"]);
            // The old controllers go on writing the status.
            await CompareAsync(path,
                item => item["metadata"]!["managedFields"]!.AsArray().Single(entry => $"{entry!["manager"]}" == "helm"));
        }
        await CompareAsync(Queue, queue => queue["status"]);
        await CompareAsync(Job, job => job["status"]!["conditions"]);
        await CompareAsync(Service, service => service["spec"]!["ports"]);
        await Poll.UntilAsync(async () => (await servers.Hive.GetAsync("/api/v1/namespaces/database/pods/db-0", default)).Ok,
            "db-0 exists");
        Assert.Equal(await RevisionsAsync(servers.Kube), await RevisionsAsync(servers.Hive));
        Assert.NotNull((await GetAsync(servers.Hive, Claim))["metadata"]!["annotations"]!["hive.io/awaiting-data"]);
    }

    private async Task ExportAsync()
    {
        string folder = Path.Combine(servers.Cluster.Folder, "export");
        (await servers.Cluster.HiveAsync("export", folder)).Must();
        var fresh = new Servers();
        try
        {
            await fresh.InitializeAsync();
            Assert.Equal(3, Directory.GetFiles(folder).Length);
            foreach (string file in Directory.GetFiles(folder).Order(StringComparer.Ordinal))
            {
                await KubectlAsync(fresh.KubeConfig, "apply", "--server-side", "-f", file);
                await KubectlAsync(fresh.KubeConfig, "wait", "--for=condition=Established", "crd", "--all");
            }
            await UpgradeAsync(fresh.KubeConfig, fresh.Kube, tag: 4, "--force-conflicts");
        }
        finally
        {
            await fresh.DisposeAsync();
        }
    }
}
