using System.Text.Json.Nodes;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.UsersText;

/// <summary>Names, fields and files on their whole way through the program and a cluster.</summary>
public sealed class TextInClusterTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    /// <summary>For a quoted text in YAML.</summary>
    private const string Forged = @"\nFORGED\u202e";

    private TestCluster Cluster => small.Cluster;

    [Theory]
    [InlineData("blank", "Read Only")]
    [InlineData("code", @"-y$(touch MARK)'\n")]
    public async Task A_pasted_undo_restores_the_role_and_does_nothing_else(string space, string name)
    {
        (await Cluster.KubectlAsync("create", "namespace", space)).Must();
        string file = await Cluster.ManifestAsync(Role(name));
        (await Cluster.HiveAsync("apply", "-n", space, "-f", file)).Must();
        (await Cluster.HiveAsync("delete", "-n", space, "-f", file)).Must();
        await Cluster.Client.UntilSaysAsync($"/hive/v1/timeline?namespace={space}", "hive undelete");
        string history = (await Cluster.HiveAsync("history", "-n", space, "-o", "wide")).Must().Output;
        string words = history.Split("undo: hive ")[1].Split('\n')[0];

        string[] shell = ["-c", $"\"$0\" {words} --yes --kubeconfig \"$1\"", Tool.Hive, Cluster.Kubeconfig];
        (await Tool.RunAsync("sh", shell, folder: Cluster.Folder)).Must();

        ToolResult restored = await Cluster.KubectlAsync("get", "roles", "-n", space, "-o", "jsonpath={.items[0].metadata.name}");
        Assert.Equal((string?)JsonNode.Parse($"\"{name}\""), restored.Must().Output);
        Assert.False(File.Exists(Path.Combine(Cluster.Folder, "MARK")));
    }

    [Fact]
    public async Task No_name_or_field_writes_a_line_of_its_own()
    {
        await Cluster.Client.UntilExistsAsync($"{ClusterApi.Core}/serviceaccounts/default");
        string then = await Cluster.RevisionAsync();
        string file = await Cluster.ManifestAsync(Role("r" + Forged), "{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {"
            + $"containers: [{{name: c, image: i}}], volumes: [{{name: v, persistentVolumeClaim: {{claimName: \"c{Forged}\"}}}}]}}}}");

        await PrintsInOneLineAsync("plan", "-f", file);
        await PrintsInOneLineAsync("apply", "--atomic", "-f", file);
        await Cluster.Client.UntilSaysAsync("/hive/v1/why?namespace=default", "FORGED");
        await Cluster.Client.UntilSaysAsync("/hive/v1/timeline?namespace=default", "FORGED");
        await PrintsInOneLineAsync("why", "pod/p");
        await PrintsInOneLineAsync("history", "-o", "wide");
        await PrintsInOneLineAsync("diff", "--from", then);
        await PrintsInOneLineAsync("get", "roles", "-o", "name");
        await PrintsInOneLineAsync("rollback", "namespace/default", "--to", then, "--prune", "--dry-run");
        await PrintsInOneLineAsync("delete", "-f", file);
    }

    [Fact]
    public async Task The_clusters_authority_may_be_the_second_of_a_bundle()
    {
        using var other = CertificateAuthority.Create("other", DateTimeOffset.UtcNow);
        string file = Path.Combine(Cluster.Folder, "bundle.json"), bundle = $"{other.CertificatePem}\n{Cluster.Profile.ReadAuthority()}";
        await File.WriteAllTextAsync(file, (Cluster.Profile with { AuthorityPem = bundle }).ToJson());

        ToolResult join = await Tool.RunAsync(Tool.Hive, ["token", "create", "--profile", file]);

        Assert.Contains(AuthorityHash.Of(Cluster.Profile.LoadCredentials().Authority!), join.Must().Output, StringComparison.Ordinal);
    }

    private static string Role(string name) => $"{{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {{name: \"{name}\"}}}}";

    private async Task PrintsInOneLineAsync(params string[] words)
    {
        string printed = (await Cluster.HiveAsync(words)).All;

        Assert.True(printed.Contains("FORGED", StringComparison.Ordinal), printed);
        Assert.DoesNotMatch("\n *FORGED|\u202e", printed);
    }
}
