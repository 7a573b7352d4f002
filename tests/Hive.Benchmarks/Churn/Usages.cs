using System.Globalization;
using Hive.Benchmarks.Nodes;
using Hive.TestKit;

namespace Hive.Benchmarks.Churn;

/// <summary>Reads what members use of the machine.</summary>
internal static class Usages
{
    /// <summary>The end of the name of a member's memory figure.</summary>
    public const string Memory = "memory MiB";

    public static async Task<OrderedDictionary<string, double>> ReadAsync(TestCluster cluster, params string[] members)
    {
        var sample = new OrderedDictionary<string, double>();
        foreach (string member in members)
        {
            int process = cluster.ProcessId(member);
            sample[$"{member} {Memory}"] = ProcessTable.Mebibytes([process]);
            sample[$"{member} descriptors"] = Directory.GetFileSystemEntries($"/proc/{process}/fd").Length;
            sample[$"{member} threads"] = Directory.GetFileSystemEntries($"/proc/{process}/task").Length;
            // A file may vanish while du runs, which it reports with an exit code.
            string disk = (await Tool.RunAsync("du", ["-skx", Path.Combine(cluster.Folder, member)])).Output.Split('\t')[0];
            sample[$"{member} disk MiB"] = double.Parse(disk, CultureInfo.InvariantCulture) / 1024;
        }
        sample["mounts"] = File.ReadLines("/proc/self/mounts").Count(line => line.Contains(cluster.Folder, StringComparison.Ordinal));
        sample["processes"] = ProcessTable.Naming(cluster.Folder).Count();
        sample["nftables lines"] = await CountLinesAsync("nft", "list", "ruleset");
        sample["links"] = await CountLinesAsync("ip", "-o", "link");
        sample["routes"] = await CountLinesAsync("ip", "route", "show", "table", "all");
        return sample;
    }

    private static async Task<int> CountLinesAsync(string program, params string[] words) =>
        (await Tool.RunAsync(program, words)).Must().Output.Count(letter => letter == '\n');
}
