using System.Reflection;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>The direction of the dependencies between projects, and between the folders of each.</summary>
public sealed partial class LayerTests
{
    /// <summary>A project may reference only those of earlier rows.</summary>
    private static readonly string[][] Layers =
    [
        ["Hive.Primitives", "Hive.Etcd.Messages"],
        ["Hive.Cel", "Hive.Journal", "Hive.Platform", "Hive.Raft", "Hive.Store", "Hive.Upgrades"],
        ["Hive.Images", "Hive.Objects", "Hive.Queen"],
        ["Hive.Acme", "Hive.Admission", "Hive.Client", "Hive.Compose", "Hive.Drone.Contracts", "Hive.Standby", "Hive.Timeline"],
        ["Hive.Configuration", "Hive.Control", "Hive.Operations"],
        ["Hive.Api", "Hive.Diagnoses", "Hive.Drone", "Hive.Etcd", "Hive.Network", "Hive.Transfer"],
        ["Hive.Alerts", "Hive.Backups"],
        ["Hive.Features"],
        ["Hive.Hosting"],
        ["Hive"],
    ];

    /// <summary>The references against the layers, and the folders that are in a circle. Delete lines, and add none.</summary>
    private static readonly string[] Exceptions = File.ReadAllLines(Path.Combine(Tool.Repository, "tests/Hive.Tests/layer-exceptions.txt"));

    public static TheoryData<string> Projects =>
        [.. Directory.GetDirectories(Path.Combine(Tool.Repository, "src")).Select(folder => Path.GetFileName(folder))];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_references_only_lower_layers(string project)
    {
        static int LayerOf(string name) => Array.FindIndex(Layers, layer => layer.Contains(name));

        string file = File.ReadAllText(Path.Combine(Tool.Repository, "src", project, $"{project}.csproj"));
        IEnumerable<string> used = Reference().Matches(file).Select(found => found.Groups[1].Value);

        Assert.True(LayerOf(project) >= 0, $"{project} needs a layer");
        AssertOnlyExceptions($"{project} references ", used.Where(other => LayerOf(other) >= LayerOf(project)), detail: "");
    }

    [Theory]
    [InlineData("Hive.Configuration", "Hive.Transfer Hive.Backups Hive.Hosting")]
    [InlineData("Hive.Transfer", "Hive.Configuration Hive.Backups Hive.Hosting Hive.Api Hive.Control Hive.Queen Hive.Store Hive.Drone")]
    [InlineData("Hive.Backups", "Hive.Hosting")]
    [InlineData("Hive.Hosting", "")]
    public void A_project_uses_neither_the_console_nor_a_project_above_it(string project, string forbidden)
    {
        IEnumerable<string?> used = Assembly.Load(project).GetReferencedAssemblies().Select(reference => reference.Name);

        Assert.Empty(used.Intersect([.. forbidden.Split(' '), "hive", "System.CommandLine", "System.Console"]));
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void The_folders_of_a_project_form_no_circle(string project)
    {
        string root = Path.Combine(Tool.Repository, "src", project);
        Dictionary<string, string> sources = Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(root, file)).Where(file => file.Split('/')[0] is not ("obj" or "bin"))
            .ToDictionary(file => file, file => File.ReadAllText(Path.Combine(root, file)));

        Assert.True(sources.Count > 0 || project == "Hive.Etcd.Messages", $"{project} has no source");
        string[] circle = UsesInCircles(sources);
        IEnumerable<string> folders = circle.Select(use => $"{Path.GetDirectoryName(use.Split(' ')[0])}/");
        AssertOnlyExceptions($"{project} has a circle through ", folders, detail: string.Join('\n', circle));
    }

    [Fact]
    public void A_circle_of_three_folders_is_found() => Assert.Equal(
        ["a/A.cs uses Bb", "b/B.cs uses Cc", "c/C.cs uses Aa"],
        UsesInCircles(new()
        {
            ["a/A.cs"] = "internal class Aa { Bb b; Dd d; }",
            ["b/B.cs"] = "internal class Bb { string c = $\"of {Cc.Name}\"; }",
            ["c/C.cs"] = "internal class Cc : Aa;",
            ["d/D.cs"] = "// Aa\ninternal class Dd { string a = \"Aa\"; }",
        }));

    private static void AssertOnlyExceptions(string prefix, IEnumerable<string> found, string detail)
    {
        string[] present = [.. found.Select(name => prefix + name)];
        string[] allowed = [.. Exceptions.Where(line => line.StartsWith(prefix, StringComparison.Ordinal))];

        Assert.True(!present.Except(allowed).Any(), string.Join('\n', present.Except(allowed).Append(detail)));
        Assert.True(!allowed.Except(present).Any(), $"delete these exceptions: {string.Join(", ", allowed.Except(present))}");
    }

    /// <summary>A file uses a type if its code has the type's name.</summary>
    private static string[] UsesInCircles(Dictionary<string, string> sources)
    {
        ILookup<string, string?> homes = sources
            .SelectMany(source => Declaration().Matches(source.Value).Select(found => (Type: found.Groups[1].Value, File: source.Key)))
            .ToLookup(one => one.Type, one => Path.GetDirectoryName(one.File));
        var uses = (
            from source in sources
            let folder = Path.GetDirectoryName(source.Key)
            from type in Name().Matches(CodeOf(source.Value)).Select(found => found.Value).Distinct()
            where !homes[type].Contains(folder)
            from home in homes[type]
            select (From: folder, To: home, Text: $"{source.Key} uses {type}")).ToArray();

        var next = uses.DistinctBy(use => (use.From, use.To)).ToLookup(use => use.From, use => use.To);
        bool Reaches(string? start, string? goal, HashSet<string?> seen) =>
            start == goal || (seen.Add(start) && next[start!].Any(folder => Reaches(folder, goal, seen)));
        return [.. uses.Where(use => Reaches(use.To, use.From, [])).Select(use => use.Text)];
    }

    private static string CodeOf(string source) => Prose().Replace(source,
        text => text.Value[0] == '"' ? string.Join(' ', Hole().Matches(text.Value).Select(hole => hole.Value)) : "");

    [GeneratedRegex(@"^(?:internal|public) [\w ]*?(?:class|record|struct|enum|interface) (?:struct )?(\w+)", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"ProjectReference Include=""\.\./([\w.]+)/")]
    private static partial Regex Reference();

    [GeneratedRegex(@"(?<![\w.])[A-Z]\w+")]
    private static partial Regex Name();

    [GeneratedRegex(@"""(?:[^""\\\n]|\\.)*""|//.*")]
    private static partial Regex Prose();

    [GeneratedRegex(@"\{[^}]*\}?")]
    private static partial Regex Hole();
}
