using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>The first step of the tutorial: the daemon starts without any options.</summary>
public sealed class LarveTests
{
    [Fact]
    public async Task Larve_without_options_becomes_the_drone_and_the_queen_of_the_cluster_file()
    {
        string folder = Directory.CreateTempSubdirectory("hive-larve-").FullName;
        IReadOnlyList<string> addresses = TestCluster.FreeAddresses(4);
        var queen = new JsonObject { ["name"] = "queen-1", ["peer"] = addresses[0], ["etcd"] = addresses[1], ["api"] = addresses[2] };
        var drone = new JsonObject { ["name"] = "drone-1", ["listen"] = addresses[3], ["runtime"] = "process" };
        await File.WriteAllTextAsync(
            Path.Combine(folder, "cluster.json"), new JsonObject
            {
                ["name"] = "larve",
                ["data"] = "data",
                ["queens"] = new JsonArray(queen),
                ["drones"] = new JsonArray(drone),
            }.ToJsonString());

        await using (var first = new Running(Tool.Start(Tool.Hive, ["larve"], folder: folder)))
        await using (var second = new Running(Tool.Start(Tool.Hive, ["larve", "--queen"], folder: folder)))
        {
            using var http = new HttpClient();
            JsonNode health = new JsonObject();
            await Poll.UntilAsync(async () =>
            {
                if (first.Process.HasExited || second.Process.HasExited)
                {
                    throw new InvalidOperationException(string.Join('\n', [.. first.Lines, .. second.Lines]));
                }
                try
                {
                    using HttpResponseMessage answer = await http.GetAsync(new Uri($"http://{addresses[3]}/healthz"));
                    health = JsonNode.Parse(await answer.Content.ReadAsStringAsync())!;
                    return (string?)health["status"] == "READY";
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            }, "the drone is ready for work");
            Assert.Equal("DRONE", (string?)health["mode"]);

            ToolResult third = await Tool.RunAsync(Tool.Hive, ["larve"], folder: folder);
            Assert.Equal(2, third.ExitCode);
            Assert.Contains("every drone in the cluster file is already running", third.Error, StringComparison.Ordinal);
            await first.InterruptAsync();
            await second.InterruptAsync();
        }
        Directory.Delete(folder, recursive: true);
    }
}
