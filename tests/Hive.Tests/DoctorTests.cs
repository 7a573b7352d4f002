using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Commands.Health;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary><c>hive doctor</c>, and the logs that an operator reads.</summary>
public sealed class DoctorTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private string ClusterFile => Path.Combine(small.Cluster.Folder, "cluster.json");

    [Fact]
    public async Task Doctor_checks_disk_ports_certificates_and_queens()
    {
        JsonNode told = await ExamineAsync();

        string[] checks = [.. told["findings"]!.AsArray().Select(f => (string)f!["check"]!).Distinct()];
        foreach (string expected in new[] { "disk speed", "disk space", "kernel", "nftables", "clock", "ports of queen-1", "certificates",
            "queen", "container engine" })
        {
            Assert.Contains(expected, checks);
        }
        Assert.All(told["findings"]!.AsArray(),
            f => Assert.True((string?)f!["verdict"] == "ok" || ((string?)f["advice"])!.Length > 0, f.ToJsonString()));
    }

    [Fact]
    public async Task Doctor_finds_a_full_and_read_only_disk_at_the_folder_of_a_drone()
    {
        Needs.Root();
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 1, "process");
        string folder = Directory.CreateDirectory($"{cluster.Folder}/drone-1").FullName;

        ToolResult result = await Tool.RunAsync("unshare",
        [
            "--mount", "sh", "-c", "mount -t tmpfs -o ro,size=4k tmpfs \"$0\" && exec \"$@\"", folder, Tool.Hive,
            "doctor", "--cluster", $"{cluster.Folder}/cluster.json", "-o", "json", "--profile", $"{small.Cluster.Folder}/client.json",
        ]);

        string[] found = [.. JsonNode.Parse(result.Output)!["findings"]!.AsArray().Select(f => $"{f!["verdict"]}: {f["found"]}")];
        Assert.Contains($"bad: 0 MiB are free in {folder}", found);
        Assert.Contains(found, line => line.StartsWith($"bad: {folder} cannot be written to: Read-only", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Doctor_names_the_runtime_of_each_drone_and_leaves_nothing_behind()
    {
        Needs.Root();
        Needs.Installed("runc");
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 3, "auto auto containerd");
        await File.WriteAllTextAsync($"{Directory.CreateDirectory($"{cluster.Folder}/drone-2")}/runtime", "docker\n");
        string[] before = Directory.GetFileSystemEntries(cluster.Folder, "*", SearchOption.AllDirectories);
        string socket = $"{cluster.Folder}/none.sock";

        ToolResult result = await Tool.RunAsync(Tool.Hive, ["doctor", "--cluster", $"{cluster.Folder}/cluster.json", "-o", "json",
            "--profile", $"{small.Cluster.Folder}/client.json"],
            new Dictionary<string, string> { ["DOCKER_HOST"] = $"unix://{socket}", ["CONTAINERD_ADDRESS"] = socket });

        Assert.Collection(
            JsonNode.Parse(result.Output)!["findings"]!.AsArray().Where(f => (string?)f!["check"] == "container engine")
                .Select(f => $"{f!["verdict"]}: {f["found"]}"),
            found => Assert.Matches(@"^ok: drone-1 takes the process runtime; /\S+/(crun|runc) isolates containers", found),
            found => Assert.StartsWith($"warning: drone-2 takes Docker at {socket}; ", found, StringComparison.Ordinal),
            found => Assert.StartsWith($"warning: drone-3 takes containerd at {socket}; no containerd", found, StringComparison.Ordinal));
        Assert.Equal(before.Order(), Directory.GetFileSystemEntries(cluster.Folder, "*", SearchOption.AllDirectories).Order());
    }

    [Theory]
    [InlineData("cpuset cpu io memory pids\n", "version 2")]
    [InlineData("cpuset cpu io pids\n", "the memory controller is off, so memory limits are not enforced")]
    public void Missing_memory_controller_is_named(string controllers, string found) =>
        Assert.Equal(found, Doctor.MachineCheck.Groups(controllers).Found);

    [Theory]
    [InlineData("nftables v0.9.8 (E.D.S.)\n", true)]
    [InlineData("nftables v1.0.6 (Lester Gooch #5)\n", false)]
    public void Old_nft_is_named(string version, bool isOld) =>
        Assert.Equal(isOld, Doctor.MachineCheck.Rules(version).Found.Contains("older than 1.0.2", StringComparison.Ordinal));

    [Theory]
    [InlineData("ip", "filter", "INPUT", "drop", "none that")]
    [InlineData("ip", "filter", "input", "drop", "the chain input")]
    [InlineData("inet", "firewalld", "filter_INPUT", "accept", "firewalld rejects")]
    public void Doctor_names_only_firewalls_that_a_drone_cannot_open(string family, string table, string chain, string policy, string found)
    {
        string listing = $$"""
            {"nftables":[{"chain":{"family":"{{family}}","table":"{{table}}","name":"{{chain}}","hook":"input","policy":"{{policy}}"} }]}
            """;

        Assert.StartsWith(found, Assert.Single(Doctor.NetworkCheck.JudgeFirewall(listing)).Found, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doctor_reports_an_expired_certificate_and_how_to_renew_it()
    {
        string file = Path.Combine(small.Cluster.Pki, "old.crt");
        using (ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256))
        using (X509Certificate2 old = new CertificateRequest("CN=old", key, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(-4)))
        {
            await File.WriteAllTextAsync(file, old.ExportCertificatePem());
        }

        JsonNode told = await ExamineAsync();
        File.Delete(file);

        JsonNode finding = told["findings"]!.AsArray()
            .First(f => (string?)f!["verdict"] == "bad" && (string?)f["check"] == "certificates")!;
        Assert.Equal("old.crt expired 4 days ago", (string?)finding["found"]);
        Assert.Contains("hive certs", (string?)finding["advice"], StringComparison.Ordinal);
        Assert.False((bool)told["healthy"]!);
    }

    [Fact]
    public async Task Log_as_JSON_has_one_object_on_each_line_with_named_fields()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        await cluster.StopAsync("queen-1");
        int before = cluster.Printed("queen-1", "log").Length;
        cluster.Start("queen-1", [Tool.Hive, "queen", "--cluster", Path.Combine(cluster.Folder, "cluster.json"), "--name", "queen-1",
            "--log-format", "json"]);
        // A queen answers a moment before it logs that it serves.
        await Poll.UntilAsync(
            () => cluster.Printed("queen-1", "log")[before..].Contains("\"Member\"", StringComparison.Ordinal), "the queen logs its name");
        await cluster.StopAsync("queen-1");

        JsonNode[] lines = [.. cluster.Printed("queen-1", "log")[before..].Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!)];

        Assert.Contains(lines, line => (string?)line["State"]?["Member"] == "queen-1" && (string?)line["LogLevel"] == "Information");
    }

    private async Task<JsonNode> ExamineAsync()
    {
        ToolResult result = await small.Cluster.HiveAsync("doctor", "--cluster", ClusterFile, "-o", "json");
        return JsonNode.Parse(result.Output) ?? throw new InvalidOperationException(result.All);
    }

    [Theory]
    [InlineData("", "Ok")]
    [InlineData("""{"id":"node-fault:/node/a:PodNetworkDegraded","object":{"resource":"nodes","kind":"Node"}}""", "Bad")]
    public void The_paths_between_nodes_are_the_check_pod_network(string diagnoses, string verdict)
    {
        JsonObject report = JsonNode.Parse($$"""{"diagnoses":[{{diagnoses}}]}""")!.AsObject();
        var troubles = new ToldTroubles(new(200, report, Client.Connections.Fate.Answered, ""));

        Finding found = Assert.Single(troubles.OfWorkingPaths().Concat(troubles.OfMachines(knowsStore: true)));
        Assert.Equal(("pod network", verdict), (found.Check, $"{found.Verdict}"));
    }
}
