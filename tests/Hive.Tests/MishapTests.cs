using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Lost, damaged and expired certificates each have a way back.</summary>
public sealed class MishapTests
{
    [Theory]
    [InlineData("queen-1.crt", "")]
    [InlineData("queen-1.key", "")]
    [InlineData("drone-1.key", "not a key")]
    [InlineData("drone-1.crt", null)]
    [InlineData("admin.crt", "")]
    public async Task Certs_issues_a_damaged_certificate_again(string file, string? content)
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        Damage(cluster.Pki, file, content);

        (await CertsAsync(cluster)).Must();

        Assert.Null(new CertificateFolder(cluster.Pki).Problem(Path.GetFileNameWithoutExtension(file)));
    }

    [Theory]
    [InlineData("ca.crt", null, "certs", "ca.crt is missing: copy it from another queen")]
    [InlineData("ca.crt", "", "queen", "ca.crt is empty: copy it from another queen")]
    [InlineData("ca.crt", "noise", "drone", "ca.crt is damaged: copy it from another queen")]
    [InlineData("ca.key", "", "certs", "ca.key is empty: copy it from another queen")]
    [InlineData("service-accounts.key", "", "queen", "service-accounts.key from another queen")]
    [InlineData("service-accounts.key", null, "queen", "service-accounts.key from another queen")]
    public async Task Key_of_the_whole_cluster_is_never_replaced(string file, string? content, string command, string remedy)
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        Damage(cluster.Pki, file, content);
        string[] Files() => [.. Directory.GetFiles(cluster.Pki).Order(StringComparer.Ordinal).Select(File.ReadAllText)];
        string[] before = Files();

        ToolResult result = await Tool.RunAsync(Tool.Hive, [command, "--cluster", FileOf(cluster)]);

        MustBeOneLine(result, remedy);
        Assert.Equal(before, Files());
    }

    [Theory]
    [InlineData("queen", "queen-1.crt", "run `hive certs` on the machine with ca.key")]
    [InlineData("drone", "drone-1.key", "run the line of a new `hive token create`")]
    public async Task Member_without_the_authority_key_names_the_remedy(string command, string file, string remedy)
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        Damage(cluster.Pki, file, "");
        Damage(cluster.Pki, "ca.key", null);

        MustBeOneLine(await Tool.RunAsync(Tool.Hive, [command, "--cluster", FileOf(cluster)]), remedy);
    }

    [Fact]
    public async Task Members_with_empty_and_expired_certificates_start_where_the_authority_key_is()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1);
        Damage(cluster.Pki, "queen-1.crt", "");
        Expire(cluster.Pki, cluster.Pki, "drone-1");

        await cluster.StartAllAsync();

        string Logged() => cluster.Printed("queen-1", "log") + cluster.Printed("drone-1", "log");
        await Poll.UntilAsync(() => Logged().Contains("has got a new certificate", StringComparison.Ordinal),
            () => $"a member logs its new certificate:\n{Logged()}");
    }

    [Fact]
    public async Task Joined_drone_comes_back_with_a_new_token_and_keeps_its_files()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, nodeTimeout: "4s");
        using KubernetesClient client = cluster.Kubernetes();
        string data = Path.Combine(cluster.Folder, "joined"), pki = Path.Combine(data, "pki"), kept = Path.Combine(data, "far", "kept");
        string listen = TestCluster.FreeAddresses(1)[0];
        async Task JoinAndStopAsync()
        {
            string[] line = (await cluster.HiveAsync("token", "create")).Must().Output.Trim().Split(' ');
            await using var drone = new Running(Tool.Start(Tool.Hive,
                [.. line[1..], "--name", "far", "--data", data, "--listen", listen, "--runtime", "process"]));
            await Poll.UntilAsync(async () => drone.Process.HasExited
                ? throw new InvalidOperationException(string.Join('\n', drone.Lines))
                : await IsReadyAsync(client, "far"), "the node is Ready");
            await drone.InterruptAsync();
            await Poll.UntilAsync(async () => !await IsReadyAsync(client, "far"), "the node's session has ended");
        }
        await JoinAndStopAsync();
        await File.WriteAllTextAsync(kept, "rows");

        Expire(cluster.Pki, pki, "far");
        await JoinAndStopAsync();
        Damage(pki, "far.key", "");
        Damage(pki, "ca.crt", "");
        await JoinAndStopAsync();
        string removed = (await cluster.HiveAsync("node", "remove", "far")).Must().Output;
        Assert.Contains("its pods may still run", removed, StringComparison.Ordinal);
        Assert.Contains("may hold volumes", removed, StringComparison.Ordinal);
        await File.WriteAllTextAsync(kept + ".yaml", """
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: rows}
            spec:
              capacity: {storage: 1Mi}
              accessModes: [ReadWriteOnce]
              local: {path: /rows}
              claimRef: {namespace: shop, name: rows}
              nodeAffinity:
                required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [far]}]}]}
            """);
        (await cluster.HiveAsync("apply", "-f", kept + ".yaml")).Must();
        Assert.Contains("claims: shop/rows.", (await cluster.HiveAsync("node", "remove", "far")).Must().Output, StringComparison.Ordinal);
        (await cluster.HiveAsync("node", "remove", "never")).MustFail("not found");
        // The record of a queen whose clock is a day ahead.
        (await cluster.HiveAsync("kv", "put", "/hive/removed/far", $"{DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds()}")).Must();
        await JoinAndStopAsync();

        Assert.Equal("rows", await File.ReadAllTextAsync(kept));
    }

    private static string FileOf(TestCluster cluster) => Path.Combine(cluster.Folder, "cluster.json");

    private static Task<ToolResult> CertsAsync(TestCluster cluster) => Tool.RunAsync(Tool.Hive, ["certs", "--cluster", FileOf(cluster)]);

    private static void Damage(string pki, string file, string? content)
    {
        if (content is null) File.Delete(Path.Combine(pki, file));
        else File.WriteAllText(Path.Combine(pki, file), content);
    }

    private static void Expire(string authorityFolder, string pki, string node)
    {
        using CertificateAuthority authority = new CertificateFolder(authorityFolder).LoadAuthorityWithKey(TimeSpan.FromMinutes(10));
        var subject = new CertificateSubject(CertificateNames.UserOfNode(node), CertificateNames.Nodes, [node]);
        new CertificateFolder(pki).Put(node,
            authority.Issue(subject, CertificateUse.Client | CertificateUse.Server, DateTimeOffset.UtcNow - TimeSpan.FromMinutes(30)));
    }

    private static void MustBeOneLine(ToolResult result, string remedy)
    {
        Assert.True(result.ExitCode == 2, result.All);
        Assert.Contains(remedy, Assert.Single(result.Error.Trim().Split('\n')), StringComparison.Ordinal);
    }

    private static async Task<bool> IsReadyAsync(KubernetesClient client, string node) =>
        await client.GetAsync($"/api/v1/nodes/{node}", CancellationToken.None) is { Ok: true, Body: { } found }
        && found["status"]?["conditions"] is JsonArray conditions
        && conditions.Any(condition => (string?)condition!["type"] == "Ready" && (string?)condition["status"] == "True");
}
