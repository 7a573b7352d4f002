using System.Reflection;
using System.Text.RegularExpressions;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>The direction of the dependencies between the command line and the four projects below it.</summary>
public sealed partial class LayerTests
{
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
    [InlineData("Hive")]
    [InlineData("Hive.Transfer")]
    [InlineData("Hive.Backups")]
    [InlineData("Hive.Hosting")]
    [InlineData("Hive.Configuration")]
    public void The_folders_of_a_project_form_no_circle(string project)
    {
        string root = Path.Combine(Tool.Repository, "src", project);
        Dictionary<string, string> sources = Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(root, file)).Where(file => file.Split('/')[0] is not ("obj" or "bin"))
            .ToDictionary(file => file, file => File.ReadAllText(Path.Combine(root, file)));

        Assert.NotEmpty(sources);
        string[] circle = UsesInCircles(sources);
        Assert.True(circle.Length == 0, string.Join('\n', circle));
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

        bool Reaches(string? start, string? goal, HashSet<string?> seen) =>
            start == goal || (seen.Add(start) && uses.Any(use => use.From == start && Reaches(use.To, goal, seen)));
        return [.. uses.Where(use => Reaches(use.To, use.From, [])).Select(use => use.Text)];
    }

    private static string CodeOf(string source) => Prose().Replace(source,
        text => text.Value[0] == '"' ? string.Join(' ', Hole().Matches(text.Value).Select(hole => hole.Value)) : "");

    [GeneratedRegex(@"^(?:internal|public) [\w ]*?(?:class|record|struct|enum|interface) (?:struct )?(\w+)", RegexOptions.Multiline)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"(?<![\w.])[A-Z]\w+")]
    private static partial Regex Name();

    [GeneratedRegex(@"""(?:[^""\\\n]|\\.)*""|//.*")]
    private static partial Regex Prose();

    [GeneratedRegex(@"\{[^}]*\}?")]
    private static partial Regex Hole();
}
