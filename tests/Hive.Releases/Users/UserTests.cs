using Hive.TestKit;
using Xunit;

namespace Hive.Releases.Users;

/// <summary>One cluster for all users.</summary>
public sealed class UsersCluster : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await TestCluster.StartAsync(queens: 1, drones: 1);

    public async Task DisposeAsync()
    {
        if (Cluster is not null) await Cluster.DisposeAsync();
    }
}

/// <summary>The program and the script that were written for each release work with this build.</summary>
public sealed class UserTests(UsersCluster shared) : IClassFixture<UsersCluster>
{
    public static TheoryData<string> Releases => [.. Programs.Releases];

    private string Profile => Path.Combine(shared.Cluster.Folder, "client.json");

    /// <summary>The library beside the program under test. A native executable has none, and goes with that of the tests.</summary>
    private static string Library => new[] { Path.GetDirectoryName(Tool.Hive)!, AppContext.BaseDirectory }
        .Select(folder => Path.Combine(folder, "Hive.Client.dll")).First(File.Exists);

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Script_runs(string release)
    {
        ToolResult run = await Tool.RunAsync("bash", [Source(release, "script.sh"), Tool.Hive, Profile], folder: shared.Cluster.Folder);

        Assert.True(run.ExitCode == 0, run.All);
    }

    [Theory]
    [InlineData("f884134a")]
    [InlineData("e58f03fe")]
    public async Task Script_backs_up_and_restores(string release)
    {
        Needs.Installed("restic");
        // The key of this repository takes restic almost no time.
        string empty = Path.Combine(Tool.Repository, "tests/Hive.Tests/Backups/empty-repository.tar.gz");
        string repository = Directory.CreateDirectory(Path.Combine(shared.Cluster.Folder, $"backups-{release}")).FullName;
        (await Tool.RunAsync("tar", ["-xf", empty, "-C", repository])).Must();
        string[] words = ["RESTIC_PASSWORD=open sesame", "bash", Source(release, "backups.sh"), Tool.Hive, Profile, repository];

        ToolResult run = await Tool.RunAsync("env", words, folder: shared.Cluster.Folder);

        Assert.True(run.ExitCode == 0, run.All);
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Program_compiles_and_runs(string release)
    {
        string project = Directory.CreateDirectory(Path.Combine(shared.Cluster.Folder, release)).FullName;
        await File.WriteAllTextAsync(Path.Combine(project, "user.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <OutputType>Exe</OutputType>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <UseAppHost>false</UseAppHost>
                <RunAnalyzers>false</RunAnalyzers>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <Reference Include="{Library}" />
                <Compile Include="{Source(release, "Program.cs")}" />
              </ItemGroup>
            </Project>
            """);
        (await Tool.RunAsync("dotnet", ["build", "--output", "out", "--source", ".", "--disable-build-servers"], folder: project)).Must();

        ToolResult run = await Tool.RunAsync("dotnet", ["out/user.dll", Profile, $"{shared.Cluster.Api("queen-1")}"], folder: project);

        Assert.Equal("hello\ndrone-1\n", run.Must().Output);
    }

    private static string Source(string release, string name) => Path.Combine(Programs.Project, "Users", release, name);
}
