using System.Globalization;
using System.Net;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>
/// A real PostgreSQL with three members and volumes survives the kill of a drone and of the leader. Needs root and the package postgresql.
/// </summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class DatabaseTests
{
    /// <summary>
    /// The first member takes writes; the others copy it and follow. A write is acknowledged when both followers have applied it. Each member keeps
    /// its data on a volume of its node.
    /// </summary>
    private const string Database = """
        apiVersion: v1
        kind: Service
        metadata: {name: primary}
        spec: {selector: {statefulset.kubernetes.io/pod-name: db-0}, ports: [{port: 5432}]}
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db}
        spec:
          serviceName: db
          replicas: 3
          selector: {matchLabels: {app: db}}
          template:
            metadata: {labels: {app: db}}
            spec:
              affinity:
                podAntiAffinity:
                  requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}]
              containers:
                - name: postgres
                  image: hive.io/host:1
                  command: [/bin/sh, -ec]
                  args:
                    - |
                      PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
                      as_postgres() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
                      chown postgres /data
                      if [ ! -s /data/db/PG_VERSION ]; then
                        rm -rf /data/db
                        if [ "$NAME" = db-0 ]; then
                          as_postgres initdb -D /data/db --auth=trust --locale=C >/dev/null
                          echo "host all,replication all all trust" >>/data/db/pg_hba.conf
                          echo "synchronous_commit = remote_apply" >>/data/db/postgresql.conf
                          echo "synchronous_standby_names = 'ANY 2 (*)'" >>/data/db/postgresql.conf
                        else
                          as_postgres pg_basebackup -h "$PRIMARY_SERVICE_HOST" -D /data/db -R -c fast
                        fi
                      fi
                      exec setpriv --reuid=postgres --regid=postgres --clear-groups \
                        postgres -D /data/db -c listen_addresses="$POD_IP" -c unix_socket_directories=
                  env: [{name: NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
                  volumeMounts: [{name: data, mountPath: /data}]
                  readinessProbe: {exec: {command: [/bin/sh, -c, "pg_isready -U postgres -h $POD_IP"]}, periodSeconds: 1, timeoutSeconds: 5}
          volumeClaimTemplates:
            - metadata: {name: data}
              spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
        """;

    [Fact]
    public async Task Database_keeps_every_acknowledged_row_when_the_drone_of_its_primary_and_the_leader_are_killed_together()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 3, drones: 3, nodeTimeout: ClusterApi.ShortNodeTimeout);
        (await cluster.KubectlOfAsync("kubectl", Database, "apply", "-f", "-")).Must();
        await UntilReadyAsync(cluster);
        string drone = await OfPodAsync(cluster, "db-0", ".spec.nodeName"), leader = await cluster.LeaderAsync(),
            primary = await AddressOfAsync(cluster, "db-0"), follower = await AddressOfAsync(cluster, "db-1");
        (await SqlAsync(primary, "create table written (i int)")).Must();
        int acknowledged = 0;
        await Poll.UntilAsync(async () => (acknowledged += await WriteAsync(primary, acknowledged)) == 20, "20 rows are written");

        string survivor = $"{cluster.Description["name"]}-{cluster.Queens.First(queen => queen != leader)}";
        await cluster.KillAsync(drone, leader);
        int found;
        try
        {
            // No other node can run the pod, so it goes on without its drone.
            await cluster.Client.UntilNodeIsNotReadyAsync(drone);
            Assert.Contains("NotReady", (await cluster.KubectlAsync("--context", survivor, "get", "node", drone)).Must().Output,
                StringComparison.Ordinal);
            await Poll.UntilAsync(async () => await WriteAsync(primary, acknowledged) == 1, "the primary takes writes");
            acknowledged++;
            // Now the primary dies too. The followers can still be read.
            await SqlAsync(primary, "copy (select 1) to program 'kill -KILL $(head -1 postmaster.pid)'");
            while (await WriteAsync(primary, acknowledged) == 1) acknowledged++;
            found = await CountAsync(follower, acknowledged);
        }
        finally
        {
            // Only its own drone can remove the pod.
            cluster.Start(leader);
            cluster.Start(drone);
        }
        Assert.Equal(acknowledged, found);
        await Poll.UntilAsync(async () => await FindAddressAsync(cluster, "db-0") is { Length: > 0 } address
            && await WriteAsync(address, acknowledged) == 1, "the primary is back on its node and takes writes");
        Assert.Equal(++acknowledged, await CountAsync(await AddressOfAsync(cluster, "db-0"), acknowledged));
        Assert.Equal(acknowledged, await CountAsync(await AddressOfAsync(cluster, "db-1"), acknowledged));
    }

    private static async Task UntilReadyAsync(TestCluster cluster) => await cluster.Client.UntilAsync(
        $"{ClusterApi.Core}/pods", pods => pods.Items().Count(ClusterApi.IsReady) == 3, "three members are ready");

    private static async Task<string> OfPodAsync(TestCluster cluster, string pod, string path) =>
        (await cluster.KubectlAsync("get", "pod", pod, "-o", $"jsonpath={{{path}}}")).Must().Output;

    private static Task<string> AddressOfAsync(TestCluster cluster, string pod) => OfPodAsync(cluster, pod, ".status.podIP");

    /// <summary>Empty while the pod does not exist or has no address.</summary>
    private static async Task<string> FindAddressAsync(TestCluster cluster, string pod) =>
        await cluster.Client.GetAsync($"{ClusterApi.Core}/pods/{pod}", CancellationToken.None) is { Ok: true, Body: { } found }
            ? $"{found["status"]?["podIP"]}"
            : "";

    /// <summary>One when the row was acknowledged, zero when it was not.</summary>
    private static async Task<int> WriteAsync(string address, int row)
    {
        string insert = string.Create(CultureInfo.InvariantCulture, $"insert into written values ({row})");
        return await Postgres.TryAsync(new IPEndPoint(IPAddress.Parse(address), 5432), insert) is null ? 0 : 1;
    }

    /// <summary>How many of the first rows are there. The next one may be there too: its writer did not learn whether it was written.</summary>
    private static async Task<int> CountAsync(string address, int first) =>
        int.Parse((await SqlAsync(address, string.Create(CultureInfo.InvariantCulture,
            $"select count(distinct i) from written where i < {first}"))).Must().Output, CultureInfo.InvariantCulture);

    private static Task<ToolResult> SqlAsync(string address, string statement) =>
        Tool.RunAsync("psql", ["-h", address, "-U", "postgres", "-Atqc", statement], new Dictionary<string, string>
        {
            ["PGCONNECT_TIMEOUT"] = "60",
        });
}
