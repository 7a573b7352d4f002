using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

/// <summary>kube-apiserver goes on with Hive in the place of its etcd.</summary>
public sealed class MoveTests
{
    private const string Maps = "/api/v1/namespaces/default/configmaps";

    [Fact]
    public async Task Kube_apiserver_finds_its_objects_after_the_import_of_a_snapshot()
    {
        await using TestCluster files = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 0);
        IReadOnlyList<int> ports = FreePorts.Take(3);
        string store = $"http://127.0.0.1:{ports[0]}", queen = Path.Combine(files.Pki, "queen-1");
        string data = Path.Combine(files.Folder, "etcd"), snapshot = Path.Combine(files.Folder, "snapshot.db");
        string[] ofStore = [$"--data-dir={data}", $"--listen-client-urls={store}", $"--advertise-client-urls={store}",
            $"--listen-peer-urls=http://127.0.0.1:{ports[1]}"];
        using KubernetesClient client = KubernetesClient.Connect(files.Profile with { Queens = [$"https://127.0.0.1:{ports[2]}"] });
        Running StartServer() => new(Tool.Start(Servers.Program("kube-apiserver"),
        [
            $"--etcd-servers={store}", $"--secure-port={ports[2]}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", $"--client-ca-file={files.Pki}/ca.crt", $"--tls-cert-file={queen}.crt",
            $"--tls-private-key-file={queen}.key", $"--service-account-key-file={queen}.crt",
            $"--service-account-signing-key-file={queen}.key", "--service-account-issuer=https://kubernetes.default.svc",
        ]));
        Task UntilReadyAsync() => Poll.UntilAsync(async () => (await client.GetAsync("/readyz", default)).Ok
            && (await client.GetAsync("/api/v1/namespaces/default", default)).Ok, "kube-apiserver is ready");
        JsonObject created;
        await using (new Running(Tool.Start(Servers.Program("etcd"), ofStore)))
        {
            await using (StartServer())
            {
                await UntilReadyAsync();
                created = (await client.CreateAsync(Maps, new() { ["metadata"] = new JsonObject { ["name"] = "kept" } }, default)).Body!;
            }
            (await Tool.RunAsync(Servers.Program("etcdctl"), ["--endpoints", store, "snapshot", "save", snapshot])).Must();
        }

        (await Tool.RunAsync(Tool.Hive, ["snapshot", "restore", snapshot, "--data-dir", data])).Must();
        await using var hive = new Running(Tool.Start(Tool.Hive, ["etcd", .. ofStore]));
        await using Running server = StartServer();
        await UntilReadyAsync();

        Assert.Equal($"{created}", $"{(await client.GetAsync(Maps + "/kept", default)).Body}");
        created["data"] = new JsonObject { ["after"] = "the move" };
        Task<ApiAnswer> UpdateAsync() =>
            client.SendAsync(HttpMethod.Put, Maps + "/kept", created, KubernetesClient.Json, KubernetesClient.Json, default);
        Assert.Equal((200, 409), ((await UpdateAsync()).Code, (await UpdateAsync()).Code));
    }
}
