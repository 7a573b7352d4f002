using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Volumes;

/// <summary>A database in a Deployment with the default strategy.</summary>
public sealed class RolloutOverlapTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    private const string Warning = "can both write the claim rows";

    private const string Database = """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: rows}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: db}
        spec:
          selector: {matchLabels: {app: db}}
          template:
            metadata: {labels: {app: db}}
            spec:
              terminationGracePeriodSeconds: 1
              volumes: [{name: rows, persistentVolumeClaim: {claimName: rows}}]
              containers: [{name: c, image: "hive.io/host:1", command: [sleep, "600"], volumeMounts: [{name: rows, mountPath: /rows}]}]
        """;

    [Fact]
    public async Task Without_the_guard_plan_apply_and_why_warn_until_the_strategy_is_Recreate()
    {
        Needs.Root();
        Assert.DoesNotContain(Warning, await RunAsync("plan", Database), StringComparison.Ordinal);
        (await small.Cluster.HiveAsync("config", "set", "singleWriter", "false")).Must();
        Assert.Contains(Warning, await RunAsync("plan", Database), StringComparison.Ordinal);
        Assert.Contains(Warning, await RunAsync("apply", Database), StringComparison.Ordinal);
        await small.Cluster.Client.UntilSaysAsync("/hive/v1/why", Warning);
        await small.Cluster.Client.UntilAsync(
            $"{ClusterApi.Apps}/deployments/db", db => (int?)db["status"]?["readyReplicas"] == 1, "it runs");
        (await small.Cluster.HiveAsync("why", "deployment/db")).Must();
        string changed = Database.Replace("600", "700", StringComparison.Ordinal);
        Assert.Contains(Warning, await RunAsync("plan", changed), StringComparison.Ordinal);

        Assert.DoesNotContain(Warning, await RunAsync("apply", Database + "\n  strategy: {type: Recreate}"), StringComparison.Ordinal);

        Assert.DoesNotContain(Warning, (await small.Cluster.HiveAsync("why")).All, StringComparison.Ordinal);
    }

    private async Task<string> RunAsync(string command, string objects)
    {
        string file = Path.Combine(small.Cluster.Folder, "db.yaml");
        await File.WriteAllTextAsync(file, objects);
        return (await small.Cluster.HiveAsync(command, "-f", file)).Must().All;
    }
}
