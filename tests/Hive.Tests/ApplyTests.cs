using System.Text;
using System.Text.Json.Nodes;
using Hive.Commands.Applying;
using Hive.Configuration;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary><c>hive apply</c>, and the choice of a cluster by a kubeconfig.</summary>
public sealed class ApplyTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private const string Map = "apiVersion: v1\nkind: ConfigMap\n";

    private const string Definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: things.apply.test}
        spec:
          group: apply.test
          scope: Namespaced
          names: {plural: things, kind: Thing}
          versions:
          - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
        """;

    private TestCluster Cluster => small.Cluster;

    private string Write(string text, string? name = null, Encoding? encoding = null)
    {
        string file = Path.Combine(Cluster.Folder, name ?? $"{Guid.NewGuid():N}.yaml");
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text, encoding ?? new UTF8Encoding(false));
        return file;
    }

    private Task<ToolResult> ApplyAsync(string text, params string[] words) => Cluster.HiveAsync(["apply", "-f", Write(text), .. words]);

    private async Task<JsonObject?> GetAsync(string path)
    {
        using var client = Cluster.Kubernetes();
        return await client.GetAsync(path, default) is { Ok: true } found ? found.Body : null;
    }

    private Task<JsonObject?> MapAsync(string name) => GetAsync($"/api/v1/namespaces/default/configmaps/{name}");

    [Fact]
    public async Task Lists_are_merged_by_their_schema()
    {
        // Older versions of kubectl take a file that begins with a brace for JSON.
        static string Objects(int port, string strategy) => $$$"""
            ---
            {apiVersion: v1, kind: Service, metadata: {name: merged, finalizers: [a.io/a]}, spec: {ports: [{name: a, port: {{{port}}} }]}}
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: merged}
            spec:
              replicas: 0
              {{{strategy}}}
              selector: {matchLabels: {a: b}}
              template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i}]}}
            """;
        (await ApplyAsync(Objects(80, ""))).Must();
        (await Cluster.KubectlAsync("patch", "service", "merged", "-p", """{"metadata":{"finalizers":["b.io/b"]}}""")).Must();

        ToolResult second = (await ApplyAsync(Objects(8080, "strategy: {type: Recreate}"))).Must();

        Assert.Equal("service/merged configured\ndeployment.apps/merged configured\n", second.Output);
        JsonObject service = (await GetAsync("/api/v1/namespaces/default/services/merged"))!;
        Assert.Equal(8080, (int?)service["spec"]!["ports"]![0]!["targetPort"]);
        Assert.Equal("""["b.io/b","a.io/a"]""", service["metadata"]!["finalizers"]!.ToJsonString());
        // kubectl finds its own annotation, byte for byte.
        Assert.EndsWith("deployment.apps/merged unchanged\n",
            (await Cluster.KubectlAsync("apply", "-f", Write(Objects(8080, "strategy: {type: Recreate}")))).Must().Output,
                StringComparison.Ordinal);
    }

    [Fact]
    public async Task Custom_resource_can_follow_its_definition()
    {
        const string Thing = "{apiVersion: apply.test/v1, kind: Thing, metadata: {name: t}, l: [{name: 1}, {name: 2}]";
        (await ApplyAsync($"{Definition}\n---\n{Thing}, gone: 1}}")).Must();
        Assert.Equal("thing.apply.test/t configured\n", (await ApplyAsync(Thing + "}")).Must().Output);
        Assert.Equal("thing.apply.test/t unchanged\n", (await ApplyAsync(Thing + "}")).Must().Output);
        Assert.Null((await GetAsync("/apis/apply.test/v1/namespaces/default/things/t"))!["gone"]);
    }

    [Fact]
    public async Task Atomic_apply_writes_all_objects_at_one_revision_or_none()
    {
        string objects = Definition.Replace("apply.test", "atomic.test", StringComparison.Ordinal) + """

            ---
            {apiVersion: v1, kind: Namespace, metadata: {name: atomic}}
            ---
            {apiVersion: atomic.test/v1, kind: Thing, metadata: {name: a, namespace: atomic}}
            ---
            {apiVersion: v1, kind: Pod, metadata: {name: a, namespace: atomic}, spec: {schedulerName: none, containers: [{name: c, image: i}]}}
            ---
            {apiVersion: v1, kind: Secret, metadata: {name: a, namespace: atomic}, stringData: {a: b}}
            ---
            {apiVersion: v1, kind: Service, metadata: {name: a, namespace: atomic}, spec: {ports: [{port: PORT}]}}
            """;
        (await ApplyAsync(objects.Replace("PORT", "70000", StringComparison.Ordinal), "--atomic")).MustFail("nothing was changed");
        Assert.Null(await GetAsync("/api/v1/namespaces/atomic"));

        ToolResult applied = await ApplyAsync(objects.Replace("PORT", "80", StringComparison.Ordinal), "--atomic");

        Assert.EndsWith("service/a created\n", applied.Must().Output, StringComparison.Ordinal);
        JsonObject secret = (await GetAsync("/api/v1/namespaces/atomic/secrets/a"))!, service =
            (await GetAsync("/api/v1/namespaces/atomic/services/a"))!;
        Assert.Equal(("Yg==", $"{service["metadata"]!["resourceVersion"]}"),
            ($"{secret["data"]!["a"]}", $"{secret["metadata"]!["resourceVersion"]}"));
        await Poll.UntilAsync(async () => await GetAsync("/apis/atomic.test/v1/namespaces/atomic/things/a") is not null, "the thing");
    }

    [Fact]
    public async Task Folders_are_read_in_any_encoding_and_exported_objects_are_created()
    {
        Write($"{Map}metadata: {{name: wide, resourceVersion: '9'}}\ndata:\n  none:\n  a: |\n    x".ReplaceLineEndings("\r\n"),
            "tree/below/a.yaml",
            Encoding.Unicode);
        (await Cluster.HiveAsync("apply", "-R", "-f", Path.Combine(Cluster.Folder, "tree"))).Must();
        Assert.Equal("""{"a":"x\n"}""", (await MapAsync("wide"))!["data"]!.ToJsonString());
    }

    [Theory]
    [InlineData("--dry-run", "configmap/dry created (dry run)\n")]
    [InlineData("--dry-run=server", "configmap/dry created (server dry run)\n")]
    public async Task Dry_run_stores_nothing(string option, string printed)
    {
        Assert.Equal(printed, (await ApplyAsync(Map + "metadata: {name: dry}", option)).Must().Output);
        Assert.Null(await MapAsync("dry"));
    }

    [Fact]
    public async Task Manifest_of_another_namespace_than_the_given_one_is_refused()
    {
        (await ApplyAsync(Map + "metadata: {name: astray, namespace: default}", "-n", "kube-public"))
            .MustFail("--namespace says \"kube-public\"");
        Assert.Null(await MapAsync("astray"));
    }

    [Theory]
    [InlineData(Map + "metadata: {name: a, annotations: [{a: b}]}", "metadata.annotations must be a mapping")]
    [InlineData(Map + "metadata: {name: a, labels: {debug: yes}}", "metadata.labels.debug must be a text")]
    [InlineData(Map + "metadata: {name: 2024}", "metadata.name must be a text")]
    [InlineData(Map + "metadata: [a]", "metadata must be a mapping")]
    [InlineData("apiVersion: 1\nkind: A", "apiVersion must be a text")]
    [InlineData("---\n---\napiVersion: v1", "f: document 2: kind is missing")]
    [InlineData("{apiVersion: v1, kind: List, items: [3]}", "item 1: a manifest must be a mapping")]
    public void Document_of_a_wrong_shape_is_named(string text, string because) =>
        Assert.Contains(because, Assert.Throws<UsageException>(() => Manifests.Read(text, "f").ToArray()).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("{apiVersion: v1, kind: ConfigMapList, items: [{metadata: {name: a}}, {metadata: {name: b}}]}")]
    [InlineData(
        """{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"}} {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"b"}}""")]
    public void Lists_and_json_sequences_are_unpacked(string text) =>
        Assert.Equal(["ConfigMap a", "ConfigMap b"], Manifests.Read(text, "f").Select(manifest => $"{manifest.Kind} {manifest.Name}"));

    [Fact]
    public async Task Kubeconfig_chooses_the_user_and_the_namespace()
    {
        string first = Write("""
            current-context: public
            contexts:
            - {name: public, context: {cluster: hive, user: hive, namespace: kube-public}}
            - {name: stranger, context: {cluster: hive, user: stranger}}
            - {name: plugin, context: {cluster: hive, user: plugin}}
            users:
            - {name: stranger, user: {token: wrong}}
            - {name: plugin, user: {exec: {command: login}}}
            """);
        string second = Write((await Cluster.HiveAsync("kubeconfig")).Must().Output);
        Task<ToolResult> RunAsync(params string[] words) =>
            Tool.RunAsync("env", ["-u", "HIVE_PROFILE", $"KUBECONFIG={first}:missing:{second}", Tool.Hive, .. words]);

        (await RunAsync("apply", "-f", Write(Map + "metadata: {name: chosen}"))).Must();

        Assert.NotNull(await GetAsync("/api/v1/namespaces/kube-public/configmaps/chosen"));
        (await RunAsync("get", "configmaps", "--context", "stranger")).MustFail("Unauthorized");
        (await RunAsync("get", "configmaps", "--context", "plugin")).MustFail("has exec, which hive does not support");
        (await RunAsync("get", "configmaps", "--context", "none")).MustFail("there is no context \"none\"; there are: public, stranger");
    }

    [Fact]
    public async Task Kubeconfig_beside_a_profile_reaches_the_etcd_ports() =>
        Assert.Contains("leader", (await Tool.RunAsync(Tool.Hive, ["status", "--kubeconfig", Cluster.Kubeconfig])).Must().Output,
            StringComparison.Ordinal);

    [Fact]
    public async Task Kubeconfig_of_another_cluster_does_not_replace_the_usual_profile()
    {
        Write(Cluster.Profile.ToJson(), "home/.hive/client.json");
        string other =
            Write("{current-context: a, contexts: [{name: a, context: {cluster: a}}], clusters: [{name: a, cluster: {server: 'https://127.0.0.1:1'}}]}");
        ToolResult result = await Tool.RunAsync("env",
            ["-u", "HIVE_PROFILE", $"HOME={Cluster.Folder}/home", $"KUBECONFIG={other}", Tool.Hive, "get", "namespaces"]);
        Assert.Contains("it names another cluster", result.Must().Error, StringComparison.Ordinal);
    }
}
