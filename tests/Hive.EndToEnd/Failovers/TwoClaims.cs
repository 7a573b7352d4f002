using System.Globalization;
using Hive.EndToEnd.Shop.Steps;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>A program appends a byte to its log, and then to its data, on two claims. At any moment they differ by at most one.</summary>
internal static class TwoClaims
{
    private const string Program = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: pair}
        spec:
          selector: {matchLabels: {app: pair}}
          strategy: {type: Recreate}
          template:
            metadata: {labels: {app: pair}}
            spec:
              terminationGracePeriodSeconds: 1
              volumes: [{name: log, persistentVolumeClaim: {claimName: log}}, {name: data, persistentVolumeClaim: {claimName: data}}]
              containers:
              - name: main
                image: "shop-db:1"
                volumeMounts: [{name: log, mountPath: /log}, {name: data, mountPath: /data}]
                command:
                - sh
                - -ec
                - |
                  : >>/log/file >>/data/file
                  echo "$(busybox stat -c %s /log/file /data/file)" >/tmp/sizes
                  cat /log/file >/data/file
                  while sleep 0.05; do echo >>/log/file; echo >>/data/file; done
        """;

    public static async Task RunAsync(StandbyShop shop)
    {
        await shop.AddClaimAsync("log");
        await shop.AddClaimAsync("data");
        await shop.KubectlAsync(Program, "create", "-f", "-");
        string pod = await CheckNextPodAsync(shop, former: "");
        await shop.UntilRecordAsync(record => record is { Partners: [_], HasCopy: true }, "data");

        await shop.KubectlAsync(null, "set", "env", "deployment/pair", "SCHEMA=2");
        pod = await CheckNextPodAsync(shop, pod);
        var point = (await shop.UntilRecordAsync(record => record.UndoPoints.Count > 0, "data")).UndoPoints[^1];
        string shown = await shop.HiveAsync("volume", "rollback", "data", "--to", $"{point.Snapshot}", "--yes");
        Assert.Contains("claim log: goes back to the same moment", shown, StringComparison.Ordinal);
        pod = await CheckNextPodAsync(shop, pod);

        await shop.UntilProtectedAsync("log");
        Machine primary = shop.MachineOf((await shop.UntilProtectedAsync("data")).Primary);
        shop.Owner.Rack.View.Avoid(primary.Number);
        await primary.SufferAsync(Trouble.PowerOff, () => shop.UntilRecordAsync(record => record.Primary != primary.Node, "data"));
        await shop.SettleAsync();
        await CheckNextPodAsync(shop, pod);

        await shop.UntilProtectedAsync("log");
        await Disasters.BackUpAndVerifyAsync(shop.Owner);
        await shop.KubectlAsync(null, "delete", "deployment/pair", "pvc/log", "pvc/data");
    }

    /// <summary>Checks the sizes that the next pod finds at its start. Returns its name.</summary>
    private static async Task<string> CheckNextPodAsync(StandbyShop shop, string former)
    {
        string? pod = null;
        await shop.UntilAsync(async () =>
        {
            IEnumerable<PodState> pods = (await shop.GetAsync("pods?labelSelector=app%3Dpair"))?.Items().Select(PodState.Of) ?? [];
            pod = pods.FirstOrDefault(one => one.IsReady && one.Name != former)?.Name;
            return pod is null ? "the next pod has not started" : null;
        });
        const string Read = "until [ -s /tmp/sizes ]; do sleep 0.1; done; cat /tmp/sizes";
        string[] lines = (await shop.KubectlAsync(null, "exec", pod!, "--", "sh", "-c", Read)).Split('\n');
        int[] sizes = [.. lines.Select(line => int.Parse(line, CultureInfo.InvariantCulture))];
        Assert.InRange(sizes[0] - sizes[1], 0, 1);
        Assert.Equal(former.Length > 0, sizes[1] > 0);
        return pod!;
    }
}
