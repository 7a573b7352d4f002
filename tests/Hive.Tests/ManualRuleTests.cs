using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Context;
using Hive.Objects;
using Hive.Objects.Yaml;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Each code block of the manual is tested or says why it is not.</summary>
public sealed partial class ManualRuleTests
{
    private const string NotRun = "not run: ", RunBy = "run by ";

    /// <summary>Completes a block that shows single keys of a cluster file.</summary>
    private const string RequiredKeys = """
        "name": "home",
        "queens": [{ "name": "queen-1", "peer": "10.0.0.1:2380", "etcd": "10.0.0.1:2379", "api": "10.0.0.1:6443" }],
        """;

    private static IEnumerable<string> Pages =>
        FilesIn("docs", "*.md").Select(file => Path.GetRelativePath(Tool.Repository, file)).Append("README.md");

    [Fact]
    public void Each_block_is_tested_or_says_why_not() =>
        Assert.All(Pages, page => Assert.All(CodeBlock.Read(page), block => Assert.True(
            IsAccountedFor(page, block), $"No test reads this block of {page}. See \"The manual\" in tests/README.md.")));

    [Theory]
    [InlineData("docs/a.md", "```sh\nls\n```", true)]
    [InlineData("docs/reference/a.md", "```sh\nls\n```", false)]
    [InlineData("docs/a.md", "  ```\n  ls\n  ```", false)]
    [InlineData("docs/a.md", "```\nhive config set maxPods 5\nls\n```", false)]
    [InlineData("docs/a.md", "<!-- not run: needs a disk -->\n```\nls\n```", true)]
    [InlineData("docs/a.md", "<!-- not run:  -->\n```\nls\n```", false)]
    [InlineData("docs/a.md", "<!-- run by InstallationTests -->\n```\nls\n```", false)]
    public void Block_without_a_test_or_a_reason_is_noticed(string page, string text, bool isAccepted) =>
        Assert.Equal(isAccepted, IsAccountedFor(page, Assert.Single(CodeBlock.Parse(text))));

    [Fact]
    public void Commands_of_all_blocks_fit_the_command_line() =>
        CheckAll(Pages.SelectMany(page => DocumentedCommands.InBlocks(TextOf(page))),
            line => Assert.Null(DocumentedCommands.FindProblem(line, isComplete: true)));

    [Fact]
    public void Settings_of_all_blocks_are_valid()
    {
        IEnumerable<string> lines = Pages.SelectMany(CodeBlock.Read).SelectMany(block => block.Lines);

        CheckAll(lines.Select(line => SettingLine().Match(line)).Where(found => found.Success), found =>
        {
            Setting? setting = SettingTable.Find(found.Groups[1].Value);
            Assert.NotNull(setting);
            Assert.Null(setting.Check(found.Groups[2].Value));
        });
    }

    [Fact]
    public void Blocks_of_YAML_are_valid_objects() => CheckAll(UnmarkedBlocks("yaml"), text =>
    {
        YamlDocuments read = YamlReader.Read(text, new YamlBounds(100_000, 100, 1 << 20));
        Assert.Null(read.Error);
        CheckAll(read.Documents.OfType<JsonNode>(), MustBeValid);
    });

    [Fact]
    public void Blocks_of_JSON_are_valid_cluster_files() => CheckAll(UnmarkedBlocks("json"), text =>
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, text.TrimStart().StartsWith('{') ? text : "{" + RequiredKeys + text + "}");
        Assert.NotEmpty(ClusterOption.Load(file).Name);
        File.Delete(file);
    });

    private static bool IsAccountedFor(string page, CodeBlock block)
    {
        if (block.Mark.StartsWith(RunBy, StringComparison.Ordinal)) return NamesPage(block.Mark[RunBy.Length..], page);
        if (block.Mark.Length > 0) return block.Mark.TrimEnd().StartsWith(NotRun, StringComparison.Ordinal);
        bool isRunByDocumentTests = block.IsShell && Path.GetDirectoryName(page) is "" or "docs";
        bool isValidatedHere = block.Language is "yaml" or "json" || block.Lines.All(line => SettingLine().IsMatch(line));
        return isRunByDocumentTests || isValidatedHere;
    }

    private static bool NamesPage(string test, string page) =>
        FilesIn("tests", test + ".cs").Any(file => File.ReadAllText(file).Contains($"\"{page}\"", StringComparison.Ordinal));

    private static void MustBeValid(JsonNode document)
    {
        bool isKnown = KindCatalog.BuiltIn.TryFindKind($"{document["apiVersion"]}", $"{document["kind"]}", out KindDefinition? kind);
        Assert.True(isKnown, "the block needs the apiVersion and kind of a built-in kind");
        Assert.NotNull(kind);
        var read = kind.Read(HiveJson.WriteNode(document), BodyFormat.Json, strict: true);
        Assert.True(read.Ok, read.Error);
        Assert.Empty(read.Problems);
        HiveObject sent = read.Value with { Metadata = read.Value.Metadata with { Namespace = kind.Namespaced ? "default" : "" } };
        HiveObject created = ObjectLifecycle.Create(kind, sent, "uid", new Time(1_800_000_000));
        Assert.Empty(ObjectLifecycle.Validate(kind, created, null, ""));
    }

    /// <summary>Also fails without items, because the search for them is then broken.</summary>
    private static void CheckAll<T>(IEnumerable<T> items, Action<T> check)
    {
        T[] all = [.. items];
        Assert.NotEmpty(all);
        Assert.All(all, check);
    }

    private static IEnumerable<string> UnmarkedBlocks(string language) =>
        Pages.SelectMany(CodeBlock.Read).Where(block => block.Language == language && block.Mark.Length == 0).Select(block => block.Text);

    private static string[] FilesIn(string folder, string pattern) =>
        Directory.GetFiles(Path.Combine(Tool.Repository, folder), pattern, SearchOption.AllDirectories);

    private static string TextOf(string page) => File.ReadAllText(Path.Combine(Tool.Repository, page));

    [GeneratedRegex(@"^hive config set (\w+) '?([^\s']+)'?(?: +#.*)?$")]
    private static partial Regex SettingLine();
}
