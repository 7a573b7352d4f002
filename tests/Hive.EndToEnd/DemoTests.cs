using System.Text.Json.Nodes;
using Hive.EndToEnd.World;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd;

/// <summary>The command from the README, with and without a container engine.</summary>
public sealed class DemoTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("process")]
    [InlineData("docker")]
    public async Task Demo_runs_all_its_steps_and_cleans_up(string runtime)
    {
        await using ContainerEngine? engine = runtime == "docker" ? await ContainerEngine.StartAsync() : null;
        string folder = Directory.CreateTempSubdirectory("hive-demo-").FullName;
        JsonNode cluster = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Tool.Repository, "cluster.json")))!;
        cluster["drones"]![0]!["runtime"] = runtime;
        string file = Path.Combine(folder, "cluster.json");
        await File.WriteAllTextAsync(file, cluster.ToJsonString());
        string example = Path.Combine(Tool.Repository, "examples", "example-deployment.yaml");

        ToolResult demo = await Tool.RunAsync(
            Tool.Hive, ["demo", "--once", "--cluster", file, "--example", example], engine?.Environment, timeout: TimeSpan.FromMinutes(4));

        output.WriteLine(demo.All);
        Assert.True(demo.ExitCode == 0, demo.All);
        Assert.Contains("30 of 30 requests to its Service are answered, by 3 pods", demo.Output, StringComparison.Ordinal);
        Assert.Contains("were acknowledged, none is lost", demo.Output, StringComparison.Ordinal);
        Assert.Matches(@"(?s)\$ hive why\n.*Secret web-token does not exist.*\$ hive rollback .*1 object restored.*finds no trouble",
            demo.Output);
        Assert.Contains("all stopped and cleaned up", demo.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(folder, ".hive", "demo")), "the demo leaves its folder behind");
        if (engine is not null) Assert.Equal("", (await engine.RunAsync("ps", "-aq")).Trim());
        Directory.Delete(folder, recursive: true);
    }
}
