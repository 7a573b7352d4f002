using System.CommandLine;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Hive.Timeline;
using Xunit;

namespace Hive.Tests.UsersText;

/// <summary>A command that Hive prints gives the shell the intended words.</summary>
public sealed partial class PrintedCommandTests
{
    /// <summary>The name of a role may have any character except a slash and a percent sign.</summary>
    private static readonly string[] Pieces =
    [
        .. " '\"`$\\;&|<>()[]{}*?!#~=-.:,a7\n\r\t\e\u0001\u007f\u0085\u202e\u2028ü".Select(letter => $"{letter}"),
        "$(echo ran)", "`echo ran`", "$HOME", "{a,b}", "--yes", "-n", "Read Only", "\U0001F41D", @"\n",
    ];

    private static readonly Regex Unquoted = UnquotedPattern();

    [Theory]
    [InlineData("sh")]
    [InlineData("bash")]
    public async Task The_undo_of_any_role_names_that_role(string shell)
    {
        string[] names = [.. Pieces, .. Names(seed: 1, 100)];
        static Undo UndoOf(string name, bool isDeleted) =>
            new(new("rbac.authorization.k8s.io", "v1", "roles", "Role", "a", name), 7, isDeleted);

        string[][] read = await WordsAsync(shell, names.SelectMany(name => new[] { UndoOf(name, true), UndoOf(name, false) })
            .Select(undo => undo.Command));

        Assert.Equal(names.SelectMany(name => new string[][]
        {
            ["hive", "undelete", "-n", "a", $"role/{name}"],
            ["hive", "rollback", "-n", "a", $"role/{name}", "--to", "7"],
        }), read);
    }

    [Fact]
    public async Task Every_template_in_the_sources_keeps_each_value_in_its_word()
    {
        var cases = Templates().SelectMany((template, seed) => Names(seed, 12).Where(name => name[0] != '-')
            .Select(name => (Template: template, Name: name))).ToArray();

        string[][] read = await WordsAsync("sh", cases.Select(one => Filled(one.Template, one.Name)));

        Assert.Contains(cases, one => one.Template.StartsWith("hive patch", StringComparison.Ordinal));
        Assert.Equal(cases.Select(one => one.Template.Split(' ').Select(word => Hole().Replace(word, _ => one.Name)).ToArray()), read);
    }

    [Fact]
    public async Task No_template_makes_an_option_of_a_value()
    {
        const string Name = "--all of $it";
        string[] templates = Templates();

        string[][] read = await WordsAsync("sh", templates.Select(template => Filled(template, Name)));

        Assert.Equal(templates.Select(template => Hole().Count(template)), read.Select(words => words.Sum(w => w.AsSpan().Count(Name))));
        Assert.DoesNotContain(read.SelectMany(words => words.TakeWhile(word => word != "--")),
            word => word.StartsWith(Name, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("data")]
    [InlineData("--empty")]
    [InlineData("-h")]
    [InlineData("-a b")]
    public async Task The_command_line_reads_a_value_with_a_dash_as_that_value(string name)
    {
        string[][] read = await WordsAsync("sh", [ShellCommand.Of($"volume load {name} -n a --node {name} FILE").ToString()]);

        ParseResult parsed = HiveCommandLine.Create().Parse(read[0]);

        Assert.Empty(parsed.Errors);
        Assert.Equal([name, "FILE"], parsed.CommandResult.Command.Arguments.Select(argument => parsed.GetValue<string>(argument.Name)));
        Assert.Equal(name, parsed.GetValue<string>("--node"));
    }

    [Theory]
    [InlineData("role/system:web-1.a_b", "role/system:web-1.a_b")]
    [InlineData("Read Only", "'Read Only'")]
    [InlineData("", "''")]
    [InlineData("ad\0min", "'ad%00min'")]
    public void A_word_has_quotes_only_if_it_needs_them(string text, string word) => Assert.Equal(word, ShellWord.Quote(text));

    [Fact]
    public void No_source_puts_a_value_into_a_command_without_a_template()
    {
        string[] found = [.. ProductSources.All.SelectMany(file => Joined(file.Code).Select(text => $"{file.Name}: {text}"))];

        Assert.True(found.Length == 0, "Use ShellCommand.Of or ShellCommand.Cite:\n" + string.Join('\n', found));
    }

    [Theory]
    [InlineData("""Say($"Read it: hive logs -n {space}");""", true)]
    [InlineData("""Say("hive node remove " + name);""", true)]
    [InlineData("""Say("run kubectl delete " + $"pod/{name}");""", true)]
    [InlineData("""Say($"run `lsof {file}`");""", true)]
    [InlineData("""Say($"{HiveProgram.Path} queen");""", true)]
    [InlineData("""Say($"{ShellCommand.Of($"hive logs {pod}")} -c {name}");""", true)]
    [InlineData("""Say($"`hive status` names {node}, and `hive why` the cause");""", false)]
    [InlineData("""Say($"run {ShellCommand.Cite($"hive logs {pod}")} for {name}");""", false)]
    public void The_search_finds_a_command_that_is_joined_from_strings(string code, bool isFound) =>
        Assert.Equal(isFound, Joined(code).Any());

    private static IEnumerable<string> Joined(string code)
    {
        string rest = Continuation().Replace(Template().Replace(code, "TEMPLATE"), "");
        return Unquoted.Matches(rest).Select(match => match.Value);
    }

    /// <summary>Finds a value after a known program, after any program in backticks, or in an option after a template.</summary>
    private static Regex UnquotedPattern()
    {
        string verbs = string.Join('|', HiveCommandLine.Create().Subcommands.Select(command => command.Name));
        string known = $"hive ({verbs})|kubectl|etcdctl|etcdutl|helm|systemctl|journalctl|sudo|ssh|sysctl -w";
        const string Value = """[\w ./:=@-]*(\{[A-Za-z(]|"\s*\+ *[A-Za-z(])""";
        return new Regex($$"""((?<=[ "`]|\\n)({{known}}) |[ "]`[a-z][\w-]* |TEMPLATE\} -){{Value}}|\{HiveProgram\.Path\}""",
            RegexOptions.Compiled);
    }

    private static string[] Templates() => [.. ProductSources.All.SelectMany(file => Template().Matches(file.Code))
        .Select(match => Hole().Replace(match.Groups[1].Value, "{}")).Distinct()];

    private static string Filled(string template, string value)
    {
        var filled = new ShellCommand.Template(template.Length, 0);
        foreach (var (index, text) in Hole().Split(template).Index())
        {
            if (index > 0) filled.AppendFormatted(value);
            filled.AppendLiteral(text);
        }
        return ShellCommand.Of(filled).ToString();
    }

    private static string[] Names(int seed, int count)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, count).Select(_ => string.Concat(random.GetItems(Pieces, random.Next(1, 6))))];
    }

    /// <summary>The shell prints the words of each command, and runs none of them.</summary>
    private static async Task<string[][]> WordsAsync(string shell, IEnumerable<string> commands)
    {
        string[] lines = [.. commands];
        Assert.DoesNotContain(lines, line => line.Any(TerminalText.IsUnprintable));
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hive-words-");
        try
        {
            await File.WriteAllLinesAsync(Path.Combine(folder.FullName, "script"), lines.Select(line => $@"printf '%s\0' {line} %"));
            ToolResult result = (await Tool.RunAsync(shell, ["script"], folder: folder.FullName)).Must();
            return [.. result.Output.Split("\0%\0").SkipLast(1).Select(words => words.Split('\0'))];
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [GeneratedRegex("""ShellCommand\.(?:Of|Cite)\(\s*\$"((?:[^"{]|\{[^}]*\})*)"\)""")]
    private static partial Regex Template();

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Hole();

    [GeneratedRegex("\"\\s*\\+\\s*\\$?\"")]
    private static partial Regex Continuation();
}
