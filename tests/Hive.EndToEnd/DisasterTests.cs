using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Etcd;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>All machines of an installed cluster are lost.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class DisasterTests
{
    private const string Repository = "/var/backups/hive", Password = "/root/password";

    private const string Application = """
        apiVersion: v1
        kind: Secret
        metadata: {name: till}
        stringData: {CODE: honey}
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          selector: {matchLabels: {app: db}}
          template:
            metadata: {labels: {app: db}}
            spec:
              nodeSelector: {disk: large}
              containers:
                - name: db
                  image: hive.io/host:1
                  command: [sleep, "3600"]
                  envFrom: [{secretRef: {name: till}}]
                  volumeMounts: [{name: data, mountPath: /data}]
          volumeClaimTemplates:
            - metadata: {name: data}
              spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
        """;

    [Fact]
    public async Task Cluster_is_back_on_other_addresses_from_only_the_repository_and_its_password()
    {
        await using Rack machines = await Rack.StartEmptyAsync(3);
        (await machines.RunAsync(1, Rack.Hive, "install", "--address", Site.Address(1))).Must();
        await JoinAsync(machines, first: 1);
        await machines.KubectlAsync(1, "wait", "--for=create", "node/drone-3", "--timeout=100s");
        await machines.KubectlAsync(1, "label", "node", "drone-3", "disk=large");
        await File.WriteAllTextAsync(machines.FileOf(1, "/root/application.yaml"), Application);
        await machines.KubectlAsync(1, "apply", "-f", "/root/application.yaml");
        await InPodAsync(machines, 1, "echo rows >/data/table; chown 70:71 /data/table");
        await machines.KubectlAsync(1, "wait", @"--for=jsonpath={.metadata.annotations.hive\.io/used}=true", "pv", "--all",
            "--timeout=100s");

        // Only the second machine has the folder.
        await File.WriteAllTextAsync(machines.FileOf(2, Password), "open sesame\n");
        (await machines.RunAsync(2, "hive", "backup", "enable", Repository, "--password-file", Password)).Must();
        await UntilBothAgesAreKnownAsync(machines.ProfileOf(3));
        JsonNode ages = JsonNode.Parse((await machines.RunAsync(1, "hive", "status", "-o", "json")).Output)!["backups"]!;
        Assert.True(ages["snapshotAgeSeconds"] is not null && ages["backupAgeSeconds"] is not null, ages.ToJsonString());

        await Task.WhenAll(Enumerable.Range(4, 3).Select(machines.SwitchOnAsync));
        (await Tool.RunAsync("cp", ["-a", machines.FileOf(2, Repository), machines.FileOf(4, Repository)])).Must();
        await File.WriteAllTextAsync(machines.FileOf(4, Password), "open sesame\n");
        for (int machine = 1; machine <= 3; machine++) await machines.EraseAsync(machine);

        Task<ToolResult> restore = machines.RunAsync(4, TimeSpan.FromMinutes(6), Rack.Hive, "backup", "restore", "cluster",
            "--repository", Repository, "--password-file", Password, "--address", Site.Address(4));
        await Poll.UntilAsync(
            () => restore.IsCompleted || machines.InvocationOf(4, "hive-drone@drone-1.service") is not null, "the first machine runs");
        if (restore.IsCompleted) Assert.Fail((await restore).All);
        // The unit is starting already, so this only waits until it is active.
        (await machines.RunAsync(4, "systemctl", "start", "hive-drone@drone-1")).Must();
        await JoinAsync(machines, first: 4);
        (await restore).Must();

        Assert.Equal("honey\nrows\n70:71\n", await InPodAsync(machines, 4, "echo $CODE; cat /data/table; stat -c %u:%g /data/table"));
        Assert.Equal(Site.Address(6), await machines.KubectlAsync(4, "get", "pod", "db-0", "-o", "jsonpath={.status.hostIP}"));
    }

    private static async Task UntilBothAgesAreKnownAsync(ClientProfile profile)
    {
        var missing = new HashSet<string> { "hive_snapshot_age_seconds", "hive_backup_age_seconds" };
        await Poll.UntilAsync(async () =>
        {
            foreach (string queen in profile.Etcd)
            {
                using EtcdClient client = EtcdClient.Connect(profile with { Etcd = [queen] });
                missing.ExceptWith((await client.MetricsAsync(CancellationToken.None)).Keys);
            }
            return missing.Count == 0;
        }, () => $"a queen reports {string.Join(" and ", missing)}");
    }

    /// <summary>The two machines after the first join as queens with drones.</summary>
    private static async Task JoinAsync(Rack machines, int first)
    {
        for (int number = 2; number <= 3; number++)
        {
            string line = (await machines.RunAsync(first, "hive", "token", "create", "--queen")).Must().Output.Trim();
            (await machines.RunAsync(first + number - 1,
                [Rack.Hive, .. line.Split(' ')[1..], "--name", $"queen-{number}", "--drone",
                    $"drone-{number}", "--install"])).Must();
        }
    }

    private static async Task<string> InPodAsync(Rack machines, int machine, string line)
    {
        await machines.KubectlAsync(machine, "wait", "--for=create", "pod/db-0", "--timeout=100s");
        await machines.KubectlAsync(machine, "wait", "--for=condition=Ready", "pod/db-0", "--timeout=100s");
        return await machines.KubectlAsync(machine, "exec", "db-0", "--", "sh", "-c", line);
    }
}
