using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Drone.Tests.Features;
using Hive.Objects;
using Hive.TestKit;
using Xunit;

namespace Hive.Peers;

/// <summary>
/// Runs the drone's sample pods on a kubelet with containerd. The drone's own tests demand the same
/// results of each runtime.
/// </summary>
public sealed class KubeletTests(Servers servers) : IClassFixture<Servers>
{
    private const string Pods = "/api/v1/namespaces/default/pods";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [Fact]
    public async Task Pods_on_a_kubelet_see_what_the_samples_say()
    {
        Needs.Root();
        Needs.Program("containerd");
        Needs.Installed("/bin/busybox");
        string folder = Path.Combine(servers.Cluster.Folder, "node");
        using Process node = servers.StartNode(folder);
        try
        {
            await Poll.UntilAsync(async () => (await servers.Kube.GetAsync("/api/v1/nodes/peer", default)).Ok,
                $"the kubelet registers; see {folder}.log", Patience);
            await CreateAsync("/api/v1/namespaces/default/serviceaccounts", JsonNode.Parse("""{"metadata":{"name":"default"}}""")!);
            await CreateAsync("/apis/node.k8s.io/v1/runtimeclasses", JsonNode.Parse("""{"metadata":{"name":"usual"},"handler":"runc"}""")!);
            PodSample[] samples = [.. PodSample.All.Where(sample => sample.IsForPeer)];
            foreach (PodSample sample in samples) await CreateAsync(Pods, sample.ToPod("peer", "localhost/shell:1", $"{folder}/host"));

            var wrong = new List<string>();
            foreach (PodSample sample in samples)
            {
                string? seen = null;
                await Poll.UntilAsync(async () => (seen = await SeenAsync(sample)) is not null, $"{sample.Name} ends", Patience);
                if (seen != sample.Sees) wrong.Add($"{sample.Name} sees \"{seen}\", not \"{sample.Sees}\"");
            }
            Assert.True(wrong.Count == 0, string.Join('\n', wrong));
        }
        finally
        {
            node.StandardInput.Close();
            await node.WaitForExitAsync();
        }
    }

    private async Task CreateAsync(string path, JsonNode item)
    {
        ApiAnswer answer = await servers.Kube.CreateAsync(path, item.AsObject(), default);
        Assert.True(answer.Ok, answer.Message);
    }

    private async Task<string?> SeenAsync(PodSample sample)
    {
        ApiAnswer answer = await servers.Kube.GetAsync($"{Pods}/{sample.Name}", default);
        return PodSample.SeenBy(HiveJson.Read<Pod>(Encoding.UTF8.GetBytes(answer.Body!.ToJsonString())).Value!.Status);
    }
}
