using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Local;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary><c>hive up</c> keeps a cluster running on one machine.</summary>
public sealed class SupervisionTests
{
    /// <summary>
    /// The program has another name here, which is possible after an installation. Its child
    /// processes must use the same program.
    /// </summary>
    [Fact]
    public async Task Killed_queen_is_restarted_even_if_the_program_was_renamed()
    {
        string folder = Directory.CreateTempSubdirectory("hive-up-").FullName;
        string binary = CopyOfHive(Path.Combine(folder, "bin"), "bee");
        string file = Path.Combine(folder, "cluster.json");
        IReadOnlyList<int> ports = FreePorts.Take(3);
        var queen = new JsonObject
        {
            ["name"] = "queen-1",
            ["peer"] = $"127.0.0.1:{ports[0]}",
            ["etcd"] = $"127.0.0.1:{ports[1]}",
            ["api"] = $"127.0.0.1:{ports[2]}",
        };
        await File.WriteAllTextAsync(file, new JsonObject
        {
            ["name"] = "up",
            ["data"] = "data",
            ["queens"] = new JsonArray(queen),
        }.ToJsonString());

        await using (var up = new Running(Tool.Start(binary, ["up", "--cluster", file])))
        {
            await up.UntilAsync(lines => lines.Any(l => l.StartsWith("Running", StringComparison.Ordinal)));
            string queenId = (await Tool.RunAsync("pgrep", ["-P", up.Process.Id.ToString(CultureInfo.InvariantCulture)])).Output.Trim();
            Assert.True(Signals.Send(int.Parse(queenId, CultureInfo.InvariantCulture), Signal.Kill));

            await up.UntilAsync(
                lines => lines.Any(
                    l => l.Contains("queen-1 ended with exit code 137 and will be started again", StringComparison.Ordinal)));
            await up.UntilAsync(lines => lines.Any(l => l.Contains("queen-1 is back", StringComparison.Ordinal)));
            await up.InterruptAsync();
            Assert.Equal(0, up.Process.ExitCode);
        }
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public void Restart_delay_doubles_until_a_process_is_stable()
    {
        var backoff = new RestartBackoff();
        double[] waits = [.. Enumerable.Range(0, 7).Select(_ => backoff.After(TimeSpan.FromSeconds(2)).TotalSeconds)];

        Assert.Equal([1, 2, 4, 8, 16, 30, 30], waits);
        Assert.Equal(RestartBackoff.First, backoff.After(RestartBackoff.Well));
    }

    private static string CopyOfHive(string folder, string name)
    {
        Directory.CreateDirectory(folder);
        foreach (string entry in Directory.EnumerateFileSystemEntries(Path.GetDirectoryName(Tool.Hive)!).Where(entry => entry != Tool.Hive))
        {
            File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(entry)), entry);
        }
        string copy = Path.Combine(folder, name);
        Platform.ProgramFile.Write(copy, File.ReadAllBytes(Tool.Hive));
        return copy;
    }
}
