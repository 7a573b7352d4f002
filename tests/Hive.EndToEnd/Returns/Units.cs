using System.Text.RegularExpressions;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Returns;

/// <summary>Reads what has become of Hive's services from the copy of each machine's journal.</summary>
internal sealed partial class Units(Rack rack)
{
    private readonly Dictionary<Machine, int> _takenRestarts = [];

    public static string QueenOf(Machine machine) => $"hive-queen@queen-{machine.Number}";

    /// <summary>Returns the journal of a machine from its last boot on.</summary>
    public string ReadSinceBoot(Machine machine) => Read(machine).Split("Journal started")[^1];

    /// <summary>True if systemd's last word about the queen is that it has ended with the code 0.</summary>
    public bool HasQueenEnded(Machine machine)
    {
        bool IsAboutQueen(string line) =>
            line.Contains("systemd[1]", StringComparison.Ordinal) && line.Contains(QueenOf(machine), StringComparison.Ordinal);

        IEnumerable<string> lines = ReadSinceBoot(machine).Split('\n').Where(IsAboutQueen);
        string last = lines.LastOrDefault(line => !line.Contains("CPU time", StringComparison.Ordinal)) ?? "";
        return last.Contains("Deactivated successfully", StringComparison.Ordinal);
    }

    /// <summary>Returns the units that systemd has started again since the last call, once for each restart.</summary>
    public string[] TakeRestarts(Machine machine)
    {
        string[] all = [.. Restart().Matches(Read(machine)).Select(line => line.Groups[1].Value)];
        int taken = _takenRestarts.GetValueOrDefault(machine);
        _takenRestarts[machine] = all.Length;
        return all[taken..];
    }

    private string Read(Machine machine) => File.ReadAllText(Path.Combine(rack.Options.Logs, $"machine-{machine.Number}.log"));

    [GeneratedRegex(@"(hive-\S+)\.service: Scheduled restart job")]
    private static partial Regex Restart();
}
