using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Manual;

/// <summary>Hive.Client as a NuGet package.</summary>
public sealed class ClientPackageTests
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net10.0</TargetFramework>
            <ImplicitUsings>enable</ImplicitUsings>
            <NuGetAudit>false</NuGetAudit>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="Hive.Client" Version="*" />
          </ItemGroup>
        </Project>
        """;

    [Fact]
    public async Task New_project_runs_the_program_of_the_package_readme()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        string feed = Path.Combine(cluster.Folder, "feed"), project = Path.Combine(cluster.Folder, "project");
        string client = Path.Combine(Tool.Repository, "src", "Hive.Client");
        await DotnetAsync(["pack", client, "--no-build", "--output", feed, .. BuildOfTheTests()]);
        Directory.CreateDirectory(project);
        await File.WriteAllTextAsync(Path.Combine(project, "new.csproj"), Project);
        string readme = await File.ReadAllTextAsync(Path.Combine(client, "README.md"));
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), readme.Split("```csharp")[1].Split("```")[0]);

        // Other packages come from this machine's cache. Hive's must not get there, or a later run would use them.
        string cache = (await DotnetAsync("nuget", "locals", "global-packages", "--list")).Split(": ")[1].Trim();
        await DotnetAsync("build", project, "--source", feed, "--source", cache, "--packages", Path.Combine(project, ".packages"),
            "--output", Path.Combine(project, "bin"), "--disable-build-servers");

        Assert.Equal("hello\ndrone-1\n",
            await DotnetAsync(Path.Combine(project, "bin", "new.dll"), Path.Combine(cluster.Folder, "client.json")));
    }

    /// <summary>The options that make <c>dotnet pack</c> find the assemblies that were built with these tests.</summary>
    private static string[] BuildOfTheTests()
    {
        var output = new DirectoryInfo(AppContext.BaseDirectory);
        return output.Parent!.Parent is { Name: "bin", Parent: { } artifacts } && output.Parent.Name == "Hive.EndToEnd"
            ? ["--configuration", output.Name == "debug" ? "Debug" : "Release", "--artifacts-path", artifacts.FullName]
            : ["--configuration", output.Parent.Name];
    }

    private static async Task<string> DotnetAsync(params string[] words) =>
        (await Tool.RunAsync("dotnet", words, new Dictionary<string, string> { ["MSBUILDDISABLENODEREUSE"] = "1" },
            timeout: TimeSpan.FromMinutes(5))).Must().Output;
}
