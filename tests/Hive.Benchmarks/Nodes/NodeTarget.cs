using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using Hive.Benchmarks.Kubernetes;
using Hive.Client.Kubernetes;
using Hive.TestKit;

namespace Hive.Benchmarks.Nodes;

/// <summary>A cluster with one node that has <see cref="Image"/>.</summary>
/// <param name="FindProcesses">All processes of the node, with those of its containers.</param>
internal sealed record NodeTarget(ApiTarget Api, Func<IEnumerable<int>> FindProcesses, Func<Task> StopNodeAsync) : IAsyncDisposable
{
    public const string Image = "localhost/shell:1";

    /// <summary>The control plane of Kubernetes, and a kubelet on containerd.</summary>
    /// <param name="programs">The folder with the programs of Kubernetes.</param>
    /// <param name="plugins">The folder with the CNI plugins. Empty: pods have no network, and kube-proxy runs.</param>
    /// <param name="members">The number of machines that the control plane stands for.</param>
    /// <returns>Also the archive of the image, once the node has made it.</returns>
    public static async Task<(NodeTarget Target, string Archive)> StartKubernetesAsync(
        string programs, string plugins, CancellationToken cancellation, int members = 1)
    {
        (ApiTarget api, string kubeconfig) = await KubeApiServer.StartControlPlaneAsync(programs, members, cancellation);
        string folder = Path.ChangeExtension(kubeconfig, "node"), script = Path.Combine(Tool.Repository, "tests", "Hive.Peers", "node");
        Process node = Tool.Start("sh", ["-c", "exec \"$0\" \"$@\" >\"$1.log\" 2>&1", script, folder, kubeconfig, plugins],
            new Dictionary<string, string>
            {
                ["HIVE_PEERS"] = programs,
                ["HIVE_PEER_PROXY"] = plugins.Length == 0 ? "yes" : "",
                ["CONTAINERD_ADDRESS"] = "/run/containerd/containerd.sock",
            });
        return (new NodeTarget(api, () => ProcessTable.Below(node.Id), StopAsync), Path.Combine(folder, "image.tar"));

        async Task StopAsync()
        {
            node.StandardInput.Close();
            await node.WaitForExitAsync(CancellationToken.None);
            node.Dispose();
        }
    }

    /// <summary>Queens, and a drone with the built-in runtime.</summary>
    /// <param name="archive">Of the image. Null if no pod needs it.</param>
    public static async Task<NodeTarget> StartHiveAsync(string program, string? archive, CancellationToken cancellation, int queens = 1)
    {
        TestCluster cluster = await TestCluster.CreateAsync(program, [], queens, drones: 1);
        try
        {
            await cluster.StartAllAsync();
            (string queen, string drone) = (cluster.Queens[0], cluster.Drones[0]);
            using KubernetesClient client = cluster.Kubernetes();
            ApiAnswer? pushed = archive is null ? null : await client.UploadAsync(
                $"/hive/v1/nodes/{drone}/image?name={Image}", () => new StreamContent(File.OpenRead(archive)), cancellation);
            if (pushed is { Ok: false }) throw new InvalidOperationException(pushed.Message);
            var administrator = X509Certificate2.CreateFromPemFile(cluster.Profile.CertificateFile!, cluster.Profile.KeyFile);
            var api = new ApiTarget("hive", [cluster.Api(queen)], administrator, [.. cluster.Queens.Select(cluster.ProcessId)], cluster);
            // The cells are not children of the drone. Their command lines name its folder.
            IEnumerable<int> Processes() => ProcessTable.Below(
                [cluster.ProcessId(drone), .. ProcessTable.Naming(Path.Combine(cluster.Folder, drone))]);
            return new NodeTarget(api, Processes, () => Task.CompletedTask);
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopNodeAsync();
        await Api.DisposeAsync();
    }
}
