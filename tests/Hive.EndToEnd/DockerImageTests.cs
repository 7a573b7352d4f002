using Hive.EndToEnd.World;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>
/// Images without a registry: built by one command, copied to the nodes, and fetched by nodes from
/// each other.
/// </summary>
public sealed class DockerImageTests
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
        await Tool.EventuallyAsync(
            async () => (await cluster.HiveAsync("get", "nodes", "--no-headers")).Output.Split(" Ready ").Length == 3,
            "both nodes are Ready");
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
    }

    [Fact]
    public async Task Container_image_of_Hive_is_built_by_one_command()
    {
        await using ContainerEngine engine = await ContainerEngine.StartAsync(bridge: false);
        var environment = new Dictionary<string, string>(engine.Environment) { ["HIVE_BINARY"] = Tool.Hive };

        string image =
            (await Tool.RunAsync(Path.Combine(Tool.Repository, "packaging", "make-image"), [], environment)).Must().Output.Trim();

        Assert.Contains(HiveVersion.Text, await engine.RunAsync("run", "--rm", "--network", "none", image, "version"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Container_without_root_serves_a_published_port_and_keeps_its_state_in_the_volume()
    {
        await using ContainerEngine engine = await ContainerEngine.StartAsync();
        var environment = new Dictionary<string, string>(engine.Environment) { ["HIVE_BINARY"] = Tool.Hive };
        const string image = "hive:test";
        (await Tool.RunAsync(Path.Combine(Tool.Repository, "packaging", "make-image"), [image], environment)).Must();
        string published = TestCluster.FreeAddresses(1)[0];
        async Task StartAsync(string name)
        {
            await engine.RunAsync("run", "-d", "--name", name, "--user", "1000", "-v", "state:/var/lib/hive", "-p", $"{published}:6443",
                image, "dev", "--listen-everywhere");
            await Tool.EventuallyAsync(async () => (await Tool.RunAsync("curl", ["-sk", "--max-time", "5", $"https://{published}/healthz"]))
                .Output.Contains("READY", StringComparison.Ordinal), "the queen answers at the published port");
        }

        await StartAsync("first");
        await engine.RunAsync("exec", "first", "hive", "kv", "put", "kept", "in the volume");
        await engine.RunAsync("rm", "-f", "first");
        await StartAsync("second");

        Assert.Contains("in the volume", await engine.RunAsync("exec", "second", "hive", "kv", "get", "kept"), StringComparison.Ordinal);
        await engine.RunAsync("rm", "-f", "second");
    }
}
