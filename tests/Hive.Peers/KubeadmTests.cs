using Hive.Objects.Yaml;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

/// <summary>
/// kubeadm with <c>hive etcd</c> as its store. The programs get the flags of kubeadm's own manifests.
/// kubeadm has fixed ports and folders, so <c>kubeadm-machine</c> gives the test a network and an /etc of its own.
/// </summary>
public sealed class KubeadmTests
{
    private const string Folder = "/etc/kubernetes";
    private const string LocalStore = $"local: {{dataDir: {Folder}/etcd}}";

    private const string ExternalStore = $$"""
        external: {endpoints: ["https://127.0.0.1:2379"], caFile: {{Folder}}/pki/etcd/ca.crt,
            certFile: {{Folder}}/pki/apiserver-etcd-client.crt, keyFile: {{Folder}}/pki/apiserver-etcd-client.key}
        """;

    /// <summary>Checks of the machine, which has no kubelet and no runtime.</summary>
    private const string MachineChecks = "--ignore-preflight-errors=NumCPU,Mem,Swap,SystemVerification,CRI,KubeletVersion,"
        + "FileContent--proc-sys-net-ipv4-ip_forward";

    [Fact]
    public async Task Preflight_passes_and_kube_apiserver_stores_objects()
    {
        Assert.True(File.Exists($"{Folder}/of-a-test"), "run this test with ./test peers kubeadm");
        (await PhaseAsync(LocalStore, "certs", "all")).Must();
        (await PhaseAsync(LocalStore, "etcd", "local")).Must();
        string[] flags = TakeFlags("etcd");
        (await PreflightAsync()).MustFail("ExternalEtcdVersion");

        await using var store = new Running(Tool.Start(Tool.Hive, ["etcd", .. flags]));
        await UntilReadyAsync(store);

        (await PreflightAsync()).Must();
        (await PhaseAsync(ExternalStore, "kubeconfig", "super-admin")).Must();
        (await PhaseAsync(ExternalStore, "control-plane", "apiserver")).Must();
        await using var server = new Running(Tool.Start(Servers.Program("kube-apiserver"), TakeFlags("kube-apiserver")));
        await server.UntilAsync(lines => lines.Any(line => line.Contains("Resetting endpoints for master", StringComparison.Ordinal)));
        (await KubectlAsync("create", "configmap", "kept", "--from-literal=in=hive")).Must();
        Assert.Equal("hive", (await KubectlAsync("get", "configmap", "kept", "-o=jsonpath={.data.in}")).Must().Output);
    }

    /// <summary>Asks as the readiness probe in kubeadm's manifest does.</summary>
    private static async Task UntilReadyAsync(Running store)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Poll.UntilAsync(async () =>
        {
            if (store.Process.HasExited) Assert.Fail(await store.AllTextAsync());
            try
            {
                return (await http.GetStringAsync("http://127.0.0.1:2381/readyz")).Trim() == "ok";
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }, "hive etcd is ready");
    }

    /// <summary>A dry run makes all checks, and leaves out only the pull of the images.</summary>
    private static Task<ToolResult> PreflightAsync() => PhaseAsync(ExternalStore, "preflight", "--dry-run", MachineChecks);

    private static async Task<ToolResult> PhaseAsync(string store, params string[] words)
    {
        await File.WriteAllTextAsync($"{Folder}/kubeadm.yaml", $$"""
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: InitConfiguration
            nodeRegistration: {name: localhost, criSocket: "unix://{{Folder}}/no-runtime.sock"}
            ---
            apiVersion: kubeadm.k8s.io/v1beta4
            kind: ClusterConfiguration
            kubernetesVersion: v1.{{PeerGates.Minor}}.0
            encryptionAlgorithm: ECDSA-P256
            etcd:
              {{store}}
            """);
        return await Tool.RunAsync(Servers.Program("kubeadm"), ["init", "phase", .. words, $"--config={Folder}/kubeadm.yaml"]);
    }

    /// <summary>Reads a static pod's flags, and deletes its manifest, because the preflight demands that there is none.</summary>
    private static string[] TakeFlags(string name)
    {
        string file = $"{Folder}/manifests/{name}.yaml";
        YamlDocuments manifest = YamlReader.Read(File.ReadAllText(file), new YamlBounds(10_000, 32, 1 << 20));
        File.Delete(file);
        return [.. manifest.Documents[0]!["spec"]!["containers"]![0]!["command"]!.AsArray().Skip(1).Select(word => $"{word}")];
    }

    private static Task<ToolResult> KubectlAsync(params string[] words) =>
        Tool.RunAsync(Servers.Program("kubectl"), [.. words, $"--kubeconfig={Folder}/super-admin.conf", $"--cache-dir={Folder}/cache"]);
}
