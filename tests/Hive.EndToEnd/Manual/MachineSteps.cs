using System.Globalization;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Manual;

/// <summary>Types the commands of a page on machines. A line runs on the first one, unless its comment names another.</summary>
internal sealed partial class MachineSteps(Rack machines)
{
    /// <summary>What a reader writes in place of the page's examples.</summary>
    public Dictionary<string, string> Values { get; } = new(StringComparer.Ordinal)
    {
        ["./hive"] = Rack.Hive,
        ["10.0.0.1"] = Site.Address(1),
    };

    /// <summary>Runs each line in root's home folder. All must succeed.</summary>
    public async Task RunAsync(IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            Match other = OtherMachine().Match(line);
            int machine = other.Success ? int.Parse(other.Groups[1].Value, CultureInfo.InvariantCulture) : 1;
            string typed = Values.Aggregate(line, (text, pair) => text.Replace(pair.Key, pair.Value, StringComparison.Ordinal));
            ToolResult result = await machines.RunAsync(machine, "sh", "-ec", $"cd; {typed}");
            Match printed = JoinLine().Match(result.Must().Output);
            if (!printed.Success) continue;
            Values["TOKEN"] = printed.Groups[1].Value;
            Values["HASH"] = printed.Groups[2].Value;
        }
    }

    [GeneratedRegex(@"# on machine (\d)$")]
    private static partial Regex OtherMachine();

    [GeneratedRegex(@"--token (\S+) --authority (\S+)")]
    private static partial Regex JoinLine();
}
