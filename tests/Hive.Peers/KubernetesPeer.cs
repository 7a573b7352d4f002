using System.Diagnostics;
using Hive.Client.Kubernetes;
using Hive.TestKit;

namespace Hive.Peers;

/// <summary>Kubernetes' control plane, with the certificates and in the folder of a Hive cluster.</summary>
internal sealed class KubernetesPeer(TestCluster cluster) : IAsyncDisposable
{
    private readonly List<Process> _processes = [];
    private readonly string _secret = Guid.NewGuid().ToString("N");

    public string Address { get; private set; } = "";

    private string Queen => Path.Combine(cluster.Pki, cluster.Queens[0]);

    /// <summary>Starts etcd and kube-apiserver, and waits until they serve.</summary>
    public async Task StartAsync(params string[] flags)
    {
        IReadOnlyList<int> ports = FreePorts.Take(3);
        string store = $"http://127.0.0.1:{ports[0]}", tokens = Path.Combine(cluster.Folder, "tokens.csv");
        string[] users = ["kube-controller-manager", "kube-scheduler"];
        await File.WriteAllLinesAsync(tokens, users.Select(user => $"{user}-{_secret},system:{user},{user}"));
        Start("etcd", $"--data-dir={cluster.Folder}/etcd", "--unsafe-no-fsync", $"--listen-client-urls={store}",
            $"--advertise-client-urls={store}", $"--listen-peer-urls=http://127.0.0.1:{ports[1]}");
        Start("kube-apiserver",
        [
            $"--etcd-servers={store}", $"--secure-port={ports[2]}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.43.0.0/16", "--authorization-mode=Node,RBAC",
            "--allow-privileged", $"--token-auth-file={tokens}",
            $"--client-ca-file={cluster.Pki}/ca.crt", $"--tls-cert-file={Queen}.crt", $"--tls-private-key-file={Queen}.key",
            $"--service-account-key-file={Queen}.crt", $"--service-account-signing-key-file={Queen}.key",
            "--service-account-issuer=https://kubernetes.default.svc", PeerGates.Flag, PeerGates.PolicyFlag, .. flags,
        ]);
        Address = $"https://127.0.0.1:{ports[2]}";
        using var client = KubernetesClient.Connect(cluster.Profile with { Queens = [Address] });
        await Poll.UntilAsync(async () => (await client.GetAsync("/readyz", default)).Ok, "kube-apiserver is ready");
    }

    /// <summary>Starts the controllers and the scheduler with the identities that kubeadm gives them.</summary>
    public void StartControllers(params string[] flags)
    {
        // Its count of a quota can miss a pod until the next full pass.
        StartClient("kube-controller-manager",
            [$"--root-ca-file={cluster.Pki}/ca.crt", "--resource-quota-sync-period=2s", "--use-service-account-credentials", .. flags]);
        StartClient("kube-scheduler");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }

    private void StartClient(string name, params string[] flags)
    {
        string file = Path.Combine(cluster.Folder, $"{name}.kubeconfig");
        File.WriteAllText(file, $$"""
            apiVersion: v1
            kind: Config
            current-context: peer
            contexts: [{name: peer, context: {cluster: peer, user: peer} }]
            clusters: [{name: peer, cluster: {server: "{{Address}}", certificate-authority: "{{cluster.Pki}}/ca.crt"} }]
            users: [{name: peer, user: {token: {{name}}-{{_secret}} } }]
            """);
        Start(name,
        [
            $"--kubeconfig={file}", "--leader-elect=false", "--secure-port=0", "--kube-api-qps=2000", "--kube-api-burst=2000",
            PeerGates.Flag, .. flags,
        ]);
    }

    private void Start(string name, params string[] words) => _processes.Add(Process.Start("sh",
        ["-c", "log=$1; shift; GOGC=400 exec \"$@\" >\"$log\" 2>&1", "sh", $"{cluster.Folder}/{name}.log",
            Servers.Program(name), .. words]));
}
