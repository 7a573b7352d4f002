using System.Xml.Linq;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Reference;

/// <summary>Each package has a user and a stated job.</summary>
public sealed class DependencyTests
{
    private static readonly string[] Folders = ["src", "tests", "tools", "jepsen"];

    private static string[] Declared => [.. Includes(Path.Combine(Tool.Repository, "Directory.Packages.props"), "PackageVersion")];

    [Fact]
    public void Every_declared_package_is_referenced()
    {
        IEnumerable<string> projects = Folders
            .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Tool.Repository, folder), "*.csproj", SearchOption.AllDirectories))
            .Append(Path.Combine(Tool.Repository, "Directory.Build.targets"));

        Assert.Empty(Declared.Except(projects.SelectMany(project => Includes(project, "PackageReference"))));
    }

    [Fact]
    public async Task Every_declared_package_is_explained()
    {
        string page = await Documents.ReadAsync("docs/decisions/dependencies.md");

        Assert.All(Declared, package => Assert.Contains($"`{package}`", page, StringComparison.Ordinal));
    }

    private static IEnumerable<string> Includes(string file, string item) =>
        XDocument.Load(file).Descendants(item).Select(element => (string?)element.Attribute("Include")).OfType<string>();
}
