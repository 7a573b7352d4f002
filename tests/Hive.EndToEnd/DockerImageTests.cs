using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd;

/// <summary>The container image of Hive, which one command builds without a registry.</summary>
public sealed class DockerImageTests
{
    [Fact]
    public async Task Container_image_of_Hive_is_built_by_one_command()
    {
        await using ContainerEngine engine = await ContainerEngine.StartAsync(bridge: false);

        string image = await MakeImageAsync(engine);

        Assert.Contains(HiveVersion.Text, await engine.RunAsync("run", "--rm", "--network", "none", image, "version"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Container_without_root_serves_a_published_port_and_keeps_its_state_in_the_volume()
    {
        await using ContainerEngine engine = await ContainerEngine.StartAsync();
        const string image = "hive:test";
        await MakeImageAsync(engine, image);
        string published = TestCluster.FreeAddresses(1)[0];
        async Task StartAsync(string name)
        {
            await engine.RunAsync("run", "-d", "--name", name, "--user", "1000", "-v", "state:/var/lib/hive", "-p", $"{published}:6443",
                image, "dev", "--listen-everywhere");
            await Probe.UntilAsync($"https://{published}/healthz", health => health.Contains("READY", StringComparison.Ordinal));
        }

        await StartAsync("first");
        await engine.RunAsync("exec", "first", "hive", "kv", "put", "kept", "in the volume");
        await engine.RunAsync("rm", "-f", "first");
        await StartAsync("second");

        Assert.Contains("in the volume", await engine.RunAsync("exec", "second", "hive", "kv", "get", "kept"), StringComparison.Ordinal);
        await engine.RunAsync("rm", "-f", "second");
    }

    private static async Task<string> MakeImageAsync(ContainerEngine engine, params string[] name)
    {
        var environment = new Dictionary<string, string>(engine.Environment) { ["HIVE_BINARY"] = Tool.Hive };
        return (await Tool.RunAsync(Path.Combine(Tool.Repository, "packaging", "make-image"), name, environment)).Must().Output.Trim();
    }
}
