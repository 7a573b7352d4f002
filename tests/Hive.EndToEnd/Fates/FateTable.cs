using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Fates;

/// <summary>What can happen to a file. The order is that of the table's columns.</summary>
public enum Mishap
{
    Lost,
    Older,
    GivenUp,
    Twice,
}

/// <summary>Paths that behave alike, with the name of their fate for each <see cref="Mishap"/>.</summary>
/// <param name="Paths">Below the data folder. <c>*</c> stands for a part of a name, and a final slash for a whole folder.</param>
internal sealed record FateRow(string[] Paths, string[] Fates);

/// <summary>The right result of some cells.</summary>
/// <param name="Checks">The tests and commands that check it. Empty if the cell cannot occur.</param>
internal sealed record Fate(string Name, string Result, string[] Checks);

/// <summary>Reads the tables in the README of this folder, and compares them with the disks of real machines.</summary>
internal static partial class FateTable
{
    private static readonly string Page = Path.Combine(Tool.Repository, "tests", "Hive.EndToEnd", "Fates", "README.md");

    private static readonly string[][] Lines =
    [
        .. File.ReadLines(Page)
            .Where(line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(line => line.Trim('|').Split('|', StringSplitOptions.TrimEntries)),
    ];

    public static IReadOnlyList<FateRow> Rows { get; } =
        [.. Lines.Where(cells => cells.Length != 3).Select(cells => new FateRow(Quoted(cells[0]), cells[1..]))];

    public static IReadOnlyList<Fate> Fates { get; } =
        [.. Lines.Where(cells => cells.Length == 3).Select(cells => new Fate(cells[0].Trim('`'), cells[1], Quoted(cells[2])))];

    /// <summary>Fails if one of these machines has a path that the table lacks.</summary>
    public static void MustCover(IEnumerable<Machine> machines)
    {
        static string[] DataFoldersOf(Machine machine) => machine.HasSystemd ? [machine.Disk] : [machine.Disk, machine.QueenDisk];
        IEnumerable<string> disks = machines.SelectMany(DataFoldersOf);
        string[] unknown = [.. disks.SelectMany(FindUnknown).Distinct().Order(StringComparer.Ordinal)];
        Assert.True(unknown.Length == 0, $"give these paths a row in {Page}: {string.Join(", ", unknown)}");
    }

    public static IEnumerable<string> FindUnknown(string data) =>
        Walk(data, "").Where(entry => entry.Row is null && entry.Path != "lost+found/").Select(entry => entry.Path);

    /// <summary>The paths in a data folder that belong to a row.</summary>
    public static string[] Find(string data, FateRow row) =>
        [.. Walk(data, "").Where(entry => entry.Row == row).Select(entry => entry.Path.TrimEnd('/'))];

    /// <summary>Enters a folder only if rows name paths in it.</summary>
    private static IEnumerable<(string Path, FateRow? Row)> Walk(string data, string folder)
    {
        foreach (FileSystemInfo entry in new DirectoryInfo(Path.Combine(data, folder)).EnumerateFileSystemInfos())
        {
            string path = folder + entry.Name + (entry is DirectoryInfo ? "/" : "");

            // A file that is being replaced shares the fate of its final name.
            string final = Unfinished().Replace(path, "");
            FateRow? row = Rows.FirstOrDefault(row => row.Paths.Any(pattern => Matches(pattern, final)));
            bool isParent = row is null && Rows.SelectMany(one => one.Paths).SelectMany(ParentsOf).Any(parent => Matches(parent, path));
            foreach ((string, FateRow?) found in isParent ? Walk(data, path) : [(path, row)]) yield return found;
        }
    }

    private static IEnumerable<string> ParentsOf(string pattern) =>
        Enumerable.Range(1, pattern.Length - 1).Where(end => pattern[end - 1] == '/').Select(end => pattern[..end]);

    private static bool Matches(string pattern, string path)
    {
        string expression = Regex.Escape(pattern)
            .Replace(@"\*", "[^/]*", StringComparison.Ordinal)
            .Replace("QUEEN", @"queen-\d+", StringComparison.Ordinal)
            .Replace("DRONE", @"drone-\d+", StringComparison.Ordinal);
        return Regex.IsMatch(path, $"^{expression}$");
    }

    private static string[] Quoted(string cell) => [.. Quote().Matches(cell).Select(quote => quote.Groups[1].Value)];

    [GeneratedRegex("`([^`]+)`")]
    private static partial Regex Quote();

    [GeneratedRegex(@"\.new$")]
    private static partial Regex Unfinished();
}
