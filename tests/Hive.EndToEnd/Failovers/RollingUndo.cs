using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>Each start of version 2 migrates the files, on which version 1 does not get ready. The volume moves before the undo.</summary>
internal static class RollingUndo
{
    private const string Spec = """
        spec:
          selector: {matchLabels: {app: wiki}}
          template:
            metadata: {labels: {app: wiki}}
            spec:
              terminationGracePeriodSeconds: 1
              volumes: [{name: data, persistentVolumeClaim: {claimName: wiki}}]
              containers:
              - name: main
                image: "shop-db:1"
                env: [{name: VERSION, value: "1"}]
                volumeMounts: [{name: data, mountPath: /data}]
                command: [sh, -ec, "echo >/data/$VERSION; sleep 1d"]
                readinessProbe: {exec: {command: [sh, -c, "[ $VERSION = 2 ] || [ ! -e /data/2 ]"]}, periodSeconds: 2, timeoutSeconds: 9}
        """;

    public static async Task RunAsync(StandbyShop shop)
    {
        await shop.AddClaimAsync("wiki");
        await UndoAsync(shop, "Deployment");
        await UndoAsync(shop, "StatefulSet");
        await shop.KubectlAsync(null, "delete", "pvc/wiki");
    }

    private static async Task UndoAsync(StandbyShop shop, string kind)
    {
        string workload = $"{kind.ToLowerInvariant()}/wiki";
        await shop.KubectlAsync($"apiVersion: apps/v1\nkind: {kind}\nmetadata: {{name: wiki}}\n{Spec}", "create", "-f", "-");
        await shop.KubectlAsync(null, "rollout", "status", workload);
        Objects.StandbyRecord record = await shop.UntilProtectedAsync("wiki");
        await shop.KubectlAsync(null, "set", "env", workload, "VERSION=2");
        await shop.KubectlAsync(null, "rollout", "status", workload);
        string third = shop.Owner.Rack.Machines.Select(machine => machine.Node).Except(record.Nodes).Single();
        await shop.HiveAsync("volume", "move", "wiki", "--to", third);
        await shop.KubectlAsync(null, "rollout", "status", workload);

        await shop.HiveAsync("rollback", workload, "--with-data", "--claim", "wiki", "--yes", "--wait");

        Assert.Equal("/data/1", await shop.KubectlAsync(null, "exec", workload, "--", "sh", "-c", "echo /data/*"));
        await shop.KubectlAsync(null, "delete", workload);
    }
}
