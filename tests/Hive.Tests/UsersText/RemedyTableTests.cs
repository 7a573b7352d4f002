using System.CommandLine;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.UsersText;

/// <summary><c>remedies.txt</c> has a row for each command that a diagnosis prints as a remedy or an undo.</summary>
public sealed partial class RemedyTableTests
{
    private static readonly string Tests = Path.Combine(Tool.Repository, "tests");

    /// <summary>The sources outside <c>Hive.Diagnoses</c> from which diagnoses take commands.</summary>
    private static readonly string[] Lenders = ["Change", "Undo", "StandbyRecord", "VolumeRecovery"];

    /// <summary>These only make the commands of their callers, which have the rows.</summary>
    private static readonly string[] Helpers = ["Corrections", "Words"];

    /// <summary>These commands only show something, so they have no row.</summary>
    private static readonly string[] Reading =
        ["backup list", "describe", "doctor", "get", "image list", "logs", "member list", "volume list", "why"];

    private static readonly string[][] Rows =
    [
        .. File.ReadLines(Path.Combine(Tests, "Hive.Tests/UsersText/remedies.txt"))
            .Where(line => line.Length > 0 && line[0] != '#')
            .Select(line => line.Split('|', StringSplitOptions.TrimEntries)),
    ];

    [Fact]
    public void Each_printed_command_that_changes_something_has_a_row()
    {
        IEnumerable<string> printed = ListPrinted()
            .Select(one => (one.Source, Command: NameOf(Resolve(one.Words))))
            .Where(one => !Reading.Contains(one.Command))
            .Select(one => $"{one.Source}: {one.Command}");

        Assert.Equal(Count(printed), Count(Rows.Select(row => $"{row[0]}: {row[1]}")));
    }

    [Fact]
    public void Each_printed_command_exists_with_its_options()
    {
        foreach ((string source, string[] words) in ListPrinted())
        {
            Command[] path = Resolve(words);
            Assert.True(path is [.., { Action: not null }], $"{source}: there is no command {string.Join(' ', words)}");
            IEnumerable<string> known = path[^1].Options.SelectMany(option => option.Aliases.Append(option.Name));
            Assert.Empty(words.Where(word => word.StartsWith('-')).Except(known).Select(option => $"{source}: {option}"));
        }
    }

    [Fact]
    public void Each_row_names_a_test_that_exists()
    {
        ILookup<string, string> files = Directory.EnumerateFiles(Tests, "*.cs", SearchOption.AllDirectories)
            .ToLookup(file => Path.GetFileName(file).Split('.')[0]);

        foreach (string[] row in Rows)
        {
            Assert.True(row is [_, _, { Length: > 0 }, { Length: > 0 }], string.Join(" | ", row));
            string[] name = row[3].Split('.');
            bool exists = files[name[0]].Any(file => File.ReadAllText(file).Contains($"Task {name[1]}(", StringComparison.Ordinal));
            Assert.True(exists, $"there is no test {row[3]}");
        }
    }

    private static string Count(IEnumerable<string> rows) =>
        string.Join('\n', rows.CountBy(row => row).Select(pair => $"{pair.Key} x{pair.Value}").Order(StringComparer.Ordinal));

    private static string NameOf(Command[] path) => string.Join(' ', path.Select(command => command.Name));

    private static Command[] Resolve(string[] words)
    {
        List<Command> path = [HiveCommandLine.Create()];
        foreach (string word in words)
        {
            if (path[^1].Subcommands.FirstOrDefault(command => command.Name == word) is not { } next) break;
            path.Add(next);
        }
        return [.. path.Skip(1)];
    }

    private static IEnumerable<(string Source, string[] Words)> ListPrinted() =>
        from file in ProductSources.Of("Hive.Diagnoses").Concat(ProductSources.All.Where(file => Lenders.Contains(file.Name)))
        where !Helpers.Contains(file.Name)
        from match in Printed().Matches(file.Code)
        select (file.Name, match.Groups["words"].Success ? match.Groups["words"].Value.Split(' ') : ["patch"]);

    /// <summary>Finds the text of a command, or the call of a method that makes <c>hive patch</c>.</summary>
    [GeneratedRegex("""(["`]|: )hive (?<words>[a-z][^"`]*)|(Words\.Patch|Corrections\.Set\w*|(?<!string )WithPatch)\(""")]
    private static partial Regex Printed();
}
