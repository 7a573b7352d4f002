using System.Diagnostics;
using Hive.Client.Kubernetes;
using Hive.EndToEnd.Kubelet;
using Hive.TestKit;

namespace Hive.Peers.Kubelet;

/// <summary>Runs cases on a real kubelet with containerd.</summary>
internal static class KubeletJudge
{
    private const string Node = "peer", Plugins = "/usr/lib/cni";
    private const string Gates = "--feature-gates=ContainerRestartRules=true,EnvFiles=true,HostnameOverride=true";

    public static async Task<Answers> AskAsync(IReadOnlyList<PodCase> cases)
    {
        Needs.Root();
        Needs.OwnMachineIfRoot();
        Needs.Installed("containerd", "/bin/busybox", $"{Plugins}/bridge");
        // This cluster only provides the certificates and a folder.
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 0);
        await using var peer = new KubernetesPeer(cluster);
        await peer.StartAsync(Gates, "--kubelet-preferred-address-types=InternalIP",
            $"--kubelet-client-certificate={cluster.Pki}/admin.crt", $"--kubelet-client-key={cluster.Pki}/admin.key");
        using var client = KubernetesClient.Connect(cluster.Profile with { Queens = [peer.Address] });
        using Process node = StartNode(cluster, peer.Address);
        try
        {
            await Poll.UntilAsync(
                async () => await client.GetAsync($"/api/v1/nodes/{Node}", default) is { Ok: true, Body: { } found } && found.IsReady(),
                () => $"the kubelet is ready; its log:\n{cluster.Printed("node", "log")}");
            return await ComparedNode.RunAsync(client, Node, cases, expected: null, Poll.Limit);
        }
        finally
        {
            node.StandardInput.Close();
            await node.WaitForExitAsync();
        }
    }

    private static Process StartNode(TestCluster cluster, string server)
    {
        string folder = Path.Combine(cluster.Folder, "node");
        string queen = cluster.Api(cluster.Queens[0]).GetLeftPart(UriPartial.Authority);
        File.WriteAllText(cluster.Kubeconfig, File.ReadAllText(cluster.Kubeconfig).Replace(queen, server, StringComparison.Ordinal));
        File.WriteAllBytes($"{folder}.tar", ComparedImage.Archive());
        var variables = new Dictionary<string, string>
        {
            ["CONTAINERD_ADDRESS"] = "/run/containerd/containerd.sock",
            ["HIVE_PEER_IMAGE"] = $"{folder}.tar",
            ["GOGC"] = "400",
        };
        string script = Path.Combine(Tool.Repository, "tests", "Hive.Peers", "node");
        // The node's address is that of tests/isolated.
        string[] flags =
            [Gates, "--enable-server", $"--client-ca-file={cluster.Pki}/ca.crt", "--cluster-dns=10.43.0.10", "--node-ip=198.18.0.2"];
        string[] words = [script, folder, cluster.Kubeconfig, Plugins, .. flags];
        return Tool.Start("sh", ["-c", "exec \"$0\" \"$@\" >\"$1.log\" 2>&1", .. words], variables);
    }
}
