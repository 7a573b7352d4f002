using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.Tests;

/// <summary>Steps that tests of undos and plans share.</summary>
internal static class ClusterSteps
{
    public static async Task<string> RevisionAsync(this TestCluster cluster) => (string)JsonNode.Parse(
        (await cluster.KubectlAsync("get", "--raw", "/api/v1/namespaces")).Must().Output)!["metadata"]!["resourceVersion"]!;

    /// <summary>Returns the path of a new file with these documents.</summary>
    public static async Task<string> ManifestAsync(this TestCluster cluster, params string[] documents)
    {
        string file = Path.Combine(cluster.Folder, $"{Guid.NewGuid()}.yaml");
        await File.WriteAllTextAsync(file, string.Concat(documents.Select(document => $"---\n{document}\n")));
        return file;
    }

    public static async Task ApplyAsync(this TestCluster cluster, string space, params string[] documents) =>
        (await cluster.HiveAsync("apply", "-n", space, "-f", await cluster.ManifestAsync(documents))).Must();

    /// <summary>Returns a function that runs <c>hive</c> as a user with this role in one namespace.</summary>
    public static async Task<Func<string[], Task<ToolResult>>> UserAsync(this TestCluster cluster, string space, string role)
    {
        (await cluster.KubectlAsync("create", "serviceaccount", role, "-n", space)).Must();
        (await cluster.KubectlAsync("create", "rolebinding", role, "-n", space, "--clusterrole", role, $"--serviceaccount={space}:{role}"))
            .Must();
        string token = (await cluster.KubectlAsync("create", "token", role, "-n", space)).Must().Output.Trim();
        JsonNode config = JsonNode.Parse((await cluster.KubectlAsync("config", "view", "--flatten", "--minify", "-ojson")).Must().Output)!;
        config["users"]![0]!["user"] = new JsonObject { ["token"] = token };
        string file = Path.Combine(cluster.Folder, $"{space}-{role}.kubeconfig");
        await File.WriteAllTextAsync(file, config.ToJsonString());
        return words => Tool.RunAsync(cluster.Program, ["--kubeconfig", file, .. words]);
    }
}
