using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary><c>hive up</c> on one of several machines.</summary>
public sealed class UpTests
{
    /// <summary>An address that is reserved for documentation, so that no machine has it.</summary>
    private const string OtherMachine = "192.0.2.7:10250";

    [Fact]
    public async Task Up_starts_only_members_of_this_machine()
    {
        string folder = Directory.CreateTempSubdirectory("hive-up-").FullName, file = Path.Combine(folder, "cluster.json");
        string[] addresses = [.. TestCluster.FreeAddresses(4)];
        await File.WriteAllTextAsync(file, new JsonObject
        {
            ["name"] = Path.GetFileName(folder),
            ["data"] = "state",
            ["queens"] = new JsonArray(new JsonObject
            {
                ["name"] = "queen-1",
                ["peer"] = addresses[0],
                ["etcd"] = addresses[1],
                ["api"] = addresses[2],
            }),
            ["drones"] = new JsonArray(
                new JsonObject { ["name"] = "drone-1", ["listen"] = addresses[3], ["runtime"] = "process" }, new JsonObject
                {
                    ["name"] = "drone-2",
                    ["listen"] = OtherMachine,
                    ["runtime"] = "process",
                }),
        }.ToJsonString());
        // Otherwise each machine would create its own certificate authority.
        (await Tool.RunAsync(Tool.Hive, ["up", "--cluster", file])).MustFail("run `hive certs` on one machine");
        (await Tool.RunAsync(Tool.Hive, ["certs", "--cluster", file])).Must();

        await using (var up = new Running(Tool.Start(Tool.Hive, ["up", "--cluster", file])))
        {
            await up.UntilAsync(lines => lines.Any(line => line.StartsWith("Running", StringComparison.Ordinal)));

            Assert.Contains(up.Lines,
                line => line.EndsWith("queen-1, drone-1 belong to this machine; start drone-2 on theirs", StringComparison.Ordinal));
            Assert.Equal(["drone-1.log", "queen-1.log"], Directory.EnumerateFiles(Path.Combine(folder, "state", "logs"))
                .Select(log => Path.GetFileName(log)!).Order(StringComparer.Ordinal));
            await up.InterruptAsync();
        }
        Directory.Delete(folder, recursive: true);
    }
}
