using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>Images without a registry are copied to the nodes, and fetched by nodes from each other.</summary>
public sealed class DockerImagePushTests
{
    [Fact]
    public async Task Pushed_image_is_available_on_every_node()
    {
        await using ContainerEngine own = await ContainerEngine.StartAsync(bridge: false),
            first = await ContainerEngine.StartAsync(bridge: false), second = await ContainerEngine.StartAsync(bridge: false);
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        string[] line = (await cluster.HiveAsync("token", "create")).Must().Output.Trim().Split(' ');
        Running Join(string name, ContainerEngine engine) => new(Tool.Start(
            Tool.Hive, [.. line[1..], "--name", name, "--data", Path.Combine(cluster.Folder, name), "--listen",
                TestCluster.FreeAddresses(1)[0], "--runtime", "docker"], engine.Environment));
        await using Running drone1 = Join("drone-1", first), drone2 = Join("drone-2", second);
        await cluster.Client.UntilNodesAreReadyAsync(2);
        Assert.Equal(3, (await cluster.HiveAsync("get", "nodes", "--no-headers")).Must().Output.Split(" Ready ").Length);
        await own.ImportBusyboxAsync();
        Task<ToolResult> HiveAsync(params string[] words) =>
            Tool.RunAsync(Tool.Hive, ["--profile", Path.Combine(cluster.Folder, "client.json"), .. words], own.Environment);
        (await HiveAsync("image", "push", "nosuch:1")).MustFail("the engine of this machine has no image nosuch:1");

        Assert.Equal("drone-1 received the image\n", (await HiveAsync("image", "push", "local/box:1", "--node", "drone-1")).Must().Output);
        // No registry has the image, and it was never copied to this node.
        (await cluster.KubectlOfAsync("kubectl", """
            {"apiVersion":"v1","kind":"Pod","metadata":{"name":"box"},"spec":{"nodeName":"drone-2","hostNetwork":true,"containers":[{"name":"box","image":"local/box:1","command":["/busybox","sleep","1000"]}]}}
            """, "create", "-f", "-")).Must();
        (await cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/box", "--timeout=100s")).Must();

        Assert.Equal("drone-1 already has the image\ndrone-2 already has the image\n",
            (await HiveAsync("image", "push", "local/box:1")).Must().Output);

        await ArchivesNeedNoEngineAsync(cluster, own, second);
    }

    private static async Task ArchivesNeedNoEngineAsync(TestCluster cluster, ContainerEngine maker, ContainerEngine ofNode)
    {
        string saved = Path.Combine(cluster.Folder, "box.tar"), layout = Path.Combine(cluster.Folder, "oci.tar");
        await maker.RunAsync("tag", "local/box:1", "saved:2");
        await maker.RunAsync("save", "-o", saved, "saved:2");
        (await Tool.RunAsync("skopeo", ["--insecure-policy", "copy", $"docker-archive:{saved}", $"oci-archive:{layout}:3"])).Must();
        (await Tool.RunAsync("gzip", [saved])).Must();

        (await cluster.HiveAsync("image", "push", saved + ".gz")).Must();
        (await cluster.HiveAsync("image", "push", layout)).MustFail("--name");
        (await cluster.HiveAsync("image", "push", layout, "--name", "layout:3")).Must();
        (await cluster.HiveAsync("image", "push", cluster.Kubeconfig)).MustFail("cannot push");

        foreach (string image in new[] { "saved:2", "layout:3" })
        {
            Assert.Equal("runs", (await ofNode.RunAsync("run", "--rm", "--network=none", image, "/busybox", "echo", "runs")).Trim());
        }
    }
}
