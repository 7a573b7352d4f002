using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Local.Joining;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>A machine joins a running cluster with the printed command, and is removed again.</summary>
public sealed class JoinTests
{
    [Fact]
    public async Task Drone_can_join_restart_and_be_removed()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string folder = Directory.CreateTempSubdirectory("hive-join-").FullName;
        using KubernetesClient client = KubernetesClient.Connect(cluster.Profile);
        string[] line = (await HiveAsync(cluster, "token", "create")).Must().Output.Trim().Split(' ');
        Assert.Equal(["hive", "join"], line[..2]);
        // As in a cloud, the line has another address than the queens' cluster file.
        string inner = line[2];
        line[2] = $"localhost:{inner.Split(':')[^1]}";
        string[] Join(string name, string[] words, string? data = null, string option = "--name") =>
            [.. words, option, name, "--data", Path.Combine(folder, data ?? name), "--listen", TestCluster.FreeAddresses(1)[0],
                "--runtime", "process"];

        await using (var first = new Running(Tool.Start(Tool.Hive, Join("joined-1", line[1..], option: "--drone"))))
        {
            await UntilReadyAsync(client, "joined-1", true, first);

            ToolResult taken = await Tool.RunAsync(Tool.Hive, Join("joined-1", line[1..], data: "twin"));
            taken.MustFail("a drone with this name is running in the cluster");
            await first.InterruptAsync();
        }

        // The machine has its certificate, so the token is no longer needed and can be revoked.
        (await HiveAsync(cluster, "token", "revoke", line[4])).Must();
        string[] withoutToken = [line[1], line[2], .. line[5..]];
        (await Tool.RunAsync(Tool.Hive, Join("joined-2", line[1..]))).MustFail("Unauthorized");
        (await Tool.RunAsync(Tool.Hive, Join("joined-2", withoutToken))).MustFail("a join token is needed");
        string other = line[^1][..^1] + (line[^1][^1] == '0' ? '1' : '0');
        (await Tool.RunAsync(Tool.Hive, Join("joined-2", [.. line[1..^1], other]))).MustFail("has another certificate authority");

        string file = Path.Combine(folder, "joined-1", "cluster.json"), text = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file, text.Replace(inner, TestCluster.FreeAddresses(1)[0], StringComparison.Ordinal));
        await using var second = new Running(Tool.Start(Tool.Hive, Join("joined-1", withoutToken)));
        // The node is still Ready by the session of the first process.
        await second.UntilAsync(lines => lines.Any(said => said.Contains("is registered", StringComparison.Ordinal)));
        await UntilReadyAsync(client, "joined-1", true, second);
        (await HiveAsync(cluster, "node", "remove", "joined-1")).Must();
        await second.UntilAsync(
            lines => lines.Any(said => said.Contains("joined-1 was removed from the cluster", StringComparison.Ordinal)));
        Assert.Equal(404, (await client.GetAsync("/api/v1/nodes/joined-1", CancellationToken.None)).Code);
        await second.UntilAsync(lines => lines.Any(said => said.Contains("this machine runs no pods", StringComparison.Ordinal)));
        await second.InterruptAsync();

        string mark = Assert.Single(Directory.GetFiles(folder, "removed", SearchOption.AllDirectories));
        // The queens let no machine join while the old session lasts, which is minutes in this cluster.
        byte[] session = Encoding.UTF8.GetBytes(Objects.HiveKeys.Session("joined-1"));
        Assert.Null((await cluster.Store.DeleteAsync(session, false, default)).Error);
        string[] again = (await HiveAsync(cluster, "token", "create")).Must().Output.Trim().Split(' ');
        await using var third = new Running(Tool.Start(Tool.Hive, Join("joined-1", again[1..])));
        await UntilReadyAsync(client, "joined-1", true, third);
        await Poll.UntilAsync(() => !File.Exists(mark), () => "the drone has forgotten its removal");
        await third.InterruptAsync();
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public void Machine_of_another_cluster_keeps_its_keys_when_it_is_told_to_join()
    {
        var place = new JoinPlace(Directory.CreateTempSubdirectory("hive-join-").FullName, "joined-1");
        var certificates = new CertificateFolder(Path.Combine(place.Folder, "pki"));
        using CertificateAuthority other = CertificateAuthority.Create("other", DateTimeOffset.UtcNow);
        using X509Certificate2 joined = X509Certificate2.CreateFromPem(other.CertificatePem);
        place.CheckIsFree(joined);
        certificates.CreateAuthority("own", DateTimeOffset.UtcNow);

        Assert.Contains("belongs to another cluster", Assert.Throws<UsageException>(() => place.CheckIsFree(joined)).Message,
            StringComparison.Ordinal);

        using X509Certificate2 own = certificates.LoadAuthority();
        place.CheckIsFree(own);
        Directory.Delete(place.Folder, recursive: true);
    }

    [Fact]
    public async Task Certificates_of_a_running_cluster_are_renewed_without_a_restart()
    {
        TimeSpan life = TimeSpan.FromSeconds(30);
        // A drone that is locked out when its first certificate ends must lose its session before the check below.
        await using TestCluster cluster =
            await TestCluster.StartAsync(queens: 1, drones: 1, certificateLife: life, nodeTimeout: ClusterApi.ShortNodeTimeout);
        string[] names = ["queen-1", "drone-1", "admin"];
        string[] first = [.. names.Select(name => File.ReadAllText(Path.Combine(cluster.Pki, name + ".crt")))];
        DateTimeOffset begun = DateTimeOffset.UtcNow;
        await Poll.UntilAsync(() => DateTimeOffset.UtcNow - begun > life + life / 2,
            "the first certificates have ended");

        Assert.All(names.Zip(first),
            pair => Assert.NotEqual(pair.Second, File.ReadAllText(Path.Combine(cluster.Pki, pair.First + ".crt"))));
        await cluster.LookAgainAsync();
        using KubernetesClient client = KubernetesClient.Connect(cluster.Profile);
        Assert.Equal(200, (await client.GetAsync("/api/v1/nodes/drone-1", CancellationToken.None)).Code);
        Assert.True(await IsReadyAsync(client, "drone-1"), cluster.Printed("drone-1", "log"));
        Assert.True(cluster.IsRunning("queen-1") && cluster.IsRunning("drone-1"));
    }

    [Fact]
    public async Task Queen_can_join_restart_and_be_removed()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string folder = Directory.CreateTempSubdirectory("hive-join-").FullName;
        string[] line = (await HiveAsync(cluster, "token", "create", "--queen")).Must().Output.Trim().Split(' ');
        string[] own = [.. TestCluster.FreeAddresses(4)];
        string[] Join(string[] words, string name, string[] addresses) =>
            [.. words, "--name", name, "--data", Path.Combine(folder, name), "--peer", addresses[0], "--etcd", addresses[1], "--api",
                addresses[2], "--drone", "joined-3", "--listen", addresses[3], "--runtime", "process"];

        string[] forDrones = (await HiveAsync(cluster, "token", "create")).Must().Output.Trim().Split(' ');
        (await Tool.RunAsync(Tool.Hive, Join([.. forDrones[1..], "--queen"], "queen-2", own))).MustFail(
            "a join token for queens is needed");
        (await Tool.RunAsync(Tool.Hive, Join(line[1..], "queen-1", own))).MustFail("queen-1");
        (await Tool.RunAsync(Tool.Hive, Join(line[1..], "admin", own))).MustFail("one of Hive's own files");
        // This mistake shows only after the keys have arrived.
        string[] spent = (await HiveAsync(cluster, "token", "create", "--queen")).Must().Output.Trim().Split(' ');
        (await Tool.RunAsync(Tool.Hive, Join(spent[1..], "joined-3", own))).MustFail("keys were removed from this machine");
        Assert.Empty(Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories));
        using KubernetesClient client = KubernetesClient.Connect(cluster.Profile);
        await using (var first = new Running(Tool.Start(Tool.Hive, Join(line[1..], "queen-2", own))))
        {
            await UntilVotingAsync(cluster, first);
            await UntilReadyAsync(client, "joined-3", true, first);
            // A token for queens works only once, because it gives full access to the cluster.
            (await Tool.RunAsync(Tool.Hive, Join(line[1..], "queen-3", [.. TestCluster.FreeAddresses(4)]))).MustFail("Unauthorized");
            await first.InterruptAsync();
        }

        async Task<int> CountQueensAsync() => (await client.GetAsync("/hive/v1/queens", default)).Body!["queens"]!.AsArray().Count;
        string[] withoutToken = [.. line[1..4], .. line[6..]];
        await using (var second = new Running(Tool.Start(Tool.Hive, Join(withoutToken, "queen-2", own))))
        {
            await UntilVotingAsync(cluster, second);
            Assert.Equal(2, await CountQueensAsync());
            (await HiveAsync(cluster, "member", "remove", "queen-2")).Must();
            Assert.Equal(1, await CountQueensAsync());
            await second.UntilAsync(
                lines => lines.Any(said => said.Contains("queen-2 was removed from the cluster", StringComparison.Ordinal)));
            await second.InterruptAsync();
        }

        ToolResult refused = await Tool.RunAsync(Tool.Hive, Join(line[1..], "queen-2", own));
        refused.MustFail("its data is outdated");
        Directory.Move(Path.Combine(folder, "queen-2", "queen-2"), Path.Combine(folder, "outdated"));
        (await HiveAsync(cluster, refused.Error.Split('`')[1].Split(' ')[1..])).Must();
        await using (var third = new Running(Tool.Start(Tool.Hive, Join(line[1..], "queen-2", own))))
        {
            await UntilVotingAsync(cluster, third);
            await third.InterruptAsync();
        }
        Directory.Delete(folder, recursive: true);
    }

    private static async Task UntilVotingAsync(TestCluster cluster, Running queen)
    {
        await Poll.UntilAsync(async () =>
        {
            if (queen.Process.HasExited) throw new InvalidOperationException(string.Join('\n', queen.Lines));
            JsonNode? seen = (await cluster.Client.GetAsync("/hive/v1/queens", CancellationToken.None)).Body?["queens"];
            return seen is JsonArray all && all.Any(one => $"{one!["role"]}" == "leader")
                && all.Count(one => (bool)one!["answers"]! && $"{one["role"]}" != "learner") == 2;
        }, "queen-2 votes");
        await Poll.UntilAsync(async () => (await cluster.Store.MembersAsync(default)).Members.Any(one => one.Name == "queen-2"),
            "queen-2 has published its name");
        // This read needs both queens, so both have applied the change and know the leader.
        await cluster.Client.UntilExistsAsync("/api/v1/namespaces/default");
        JsonNode member = JsonNode.Parse((await HiveAsync(cluster, "member", "list", "-o", "json")).Must().Output)!["members"]!.AsArray()
            .Single(one => (string?)one!["name"] == "queen-2")!;
        Assert.True((bool?)member["votes"] == true && (string?)member["state"] is "leader" or "follower", member.ToJsonString());
    }

    private static Task<ToolResult> HiveAsync(TestCluster cluster, params string[] words) =>
        Tool.RunAsync(Tool.Hive, [.. words, "--profile", Path.Combine(cluster.Folder, "client.json")]);

    private static Task UntilReadyAsync(KubernetesClient client, string node, bool ready, Running drone) => Poll.UntilAsync(async () =>
    {
        if (drone.Process.HasExited) throw new InvalidOperationException(string.Join('\n', drone.Lines));
        return await IsReadyAsync(client, node) == ready;
    }, $"{node} is {(ready ? "" : "not ")}Ready");

    private static async Task<bool> IsReadyAsync(KubernetesClient client, string node)
    {
        ApiAnswer answer = await client.GetAsync($"/api/v1/nodes/{node}", CancellationToken.None);
        return answer.Ok && (answer.Body?["status"]?["conditions"] as JsonArray)?.Any(
            condition => (string?)condition?["type"] == "Ready" && (string?)condition["status"] == "True") == true;
    }
}
