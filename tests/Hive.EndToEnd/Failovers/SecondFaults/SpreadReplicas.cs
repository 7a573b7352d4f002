using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Failovers;

/// <summary>Three replicas must not share a machine. After a power cut of each machine in turn, all run on their own files.</summary>
internal static class SpreadReplicas
{
    private const string Program = """
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: ring}
        spec:
          replicas: 3
          podManagementPolicy: Parallel
          selector: {matchLabels: {app: ring}}
          volumeClaimTemplates:
          - metadata: {name: data}
            spec: {storageClassName: standby, accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
          template:
            metadata: {labels: {app: ring}}
            spec:
              terminationGracePeriodSeconds: 1
              affinity:
                podAntiAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution:
                  - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: ring}}}
              containers:
              - {name: main, image: "shop-db:1", command: [sleep, "9999"], volumeMounts: [{name: data, mountPath: /data}]}
        """;

    private static readonly string[] Pods = ["ring-0", "ring-1", "ring-2"];

    public static async Task RunAsync(StandbyShop shop)
    {
        await shop.KubectlAsync(Program, "create", "-f", "-");
        await UntilAllRunAsync(shop);
        foreach (string pod in Pods)
        {
            await shop.KubectlAsync(null, "exec", pod, "--", "sh", "-ec", $"echo {pod} >/data/name; sync -f /data");
        }
        await shop.UntilToldAsync("standby-late");

        foreach (Machine machine in shop.Owner.Rack.Machines)
        {
            shop.Owner.Rack.View.Avoid(machine.Number);
            await machine.SufferAsync(Trouble.PowerOff, () => shop.UntilToldAsync("standby-waits"));
            await shop.SettleAfterRebootsAsync();
            await UntilAllRunAsync(shop);
            foreach (string pod in Pods) Assert.Equal(pod, await shop.KubectlAsync(null, "exec", pod, "--", "cat", "/data/name"));
        }
        await shop.KubectlAsync(null, "delete", "statefulset", "ring");
        await shop.KubectlAsync(null, ["delete", "pvc", .. Pods.Select(pod => $"data-{pod}")]);
    }

    private static Task UntilAllRunAsync(StandbyShop shop) => shop.UntilAsync(async () =>
    {
        IEnumerable<PodState> pods = (await shop.GetAsync("pods?labelSelector=app%3Dring"))?.Items().Select(PodState.Of) ?? [];
        return pods.Count(pod => pod.IsReady) == Pods.Length ? null : "a replica is not ready";
    });
}
