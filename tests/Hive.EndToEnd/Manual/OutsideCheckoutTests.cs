using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Manual;

/// <summary>An installed Hive works in an empty folder and without root, or says in one line what it lacks.</summary>
public sealed class OutsideCheckoutTests(InstalledProgram program) : IClassFixture<InstalledProgram>
{
    private const UnixFileMode ReadOnly = (UnixFileMode)0b101_101_101;

    [Fact]
    public async Task Demo_runs_and_leaves_the_folder_empty()
    {
        string folder = program.NewFolder();

        ToolResult demo = (await program.RunAsync(folder, "demo", "--once")).Must();

        Assert.Contains("were acknowledged, none is lost", demo.Output, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(folder));
    }

    [Theory]
    [InlineData("up", "https://127.0.0.1:14379")]
    [InlineData("dev", "https://127.0.0.1:2379")]
    public async Task Printed_commands_work_in_another_terminal(string command, string lastQueen)
    {
        await using var cluster = new Running(program.Start(program.NewFolder(), command));
        await cluster.UntilAsync(lines => cluster.Process.HasExited || lines.Contains("  hive ui"));
        // The commands are indented. Lines of the log, from standard error, may come between them.
        string[] printed = [.. cluster.Lines.SkipWhile(line => line != "Try, in another terminal:").Skip(1)
            .TakeWhile(line => line.Length > 0).Where(line => line.StartsWith("  ", StringComparison.Ordinal))];
        Assert.True(printed.Length > 0, string.Join('\n', cluster.Lines));

        ToolResult terminal = (await program.ShellAsync(string.Join('\n', printed))).Must();
        await cluster.InterruptAsync();

        Assert.Contains(lastQueen, terminal.Output, StringComparison.Ordinal);
        Assert.Contains("/ui/", terminal.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Hive.sln cluster.json")]
    public async Task Tasks_example_prints_what_its_page_shows(string filesOfClone)
    {
        Needs.Installed("curl");
        string folder = program.NewFolder();
        foreach (string name in filesOfClone.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            File.Copy(Path.Combine(Tool.Repository, name), Path.Combine(folder, name));
        }

        await Page.RunAsync("examples/tasks/README.md", folder, new Dictionary<string, string>
        {
            ["PATH"] = $"{program.Commands}:{Environment.GetEnvironmentVariable("PATH")}",
            ["DOCKER_HOST"] = program.NoEngine,
        });
    }

    [Fact]
    public async Task Up_does_not_found_a_cluster_on_the_data_of_another()
    {
        string folder = program.NewFolder();
        Directory.CreateDirectory(Path.Combine(folder, ".hive", "cluster", "pki"));

        (await program.RunAsync(folder, "up")).MustFail("Start it with `hive larve --queen`");

        Assert.False(File.Exists(Path.Combine(folder, "cluster.json")));
    }

    [Theory]
    [InlineData("dev", "Name a folder that you can write with --data")]
    [InlineData("up", "Change to a folder that you can write")]
    [InlineData("demo", "Change to a folder that you can write")]
    [InlineData("larve", "Change to a folder that you can write")]
    [InlineData("install --root here", "Choose a place that you can use")]
    public async Task Unwritable_folder_gets_one_line_with_the_remedy(string command, string remedy)
    {
        string folder = program.NewFolder(ReadOnly);

        ToolResult refused = await program.RunAsync(folder, command.Split(' '));

        Assert.True(refused.ExitCode == 2, refused.All);
        string line = Assert.Single(refused.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains(folder, line, StringComparison.Ordinal);
        Assert.Contains(remedy, line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("dev")]
    [InlineData("doctor")]
    [InlineData("status")]
    public async Task Missing_OpenSSL_gets_one_line_with_the_package(string command)
    {
        ToolResult refused = await WithoutOpenSslAsync(command);

        Assert.True(refused.ExitCode == 2, refused.All);
        Assert.Matches(@"\A.*libssl3.*\n\z", refused.Error);
    }

    [Theory]
    [InlineData("version")]
    [InlineData("help dev")]
    [InlineData("completion bash")]
    public async Task Help_and_version_need_no_OpenSSL(string command) =>
        Assert.Contains("hive", (await WithoutOpenSslAsync(command)).Must().Output, StringComparison.Ordinal);

    /// <summary>Hides the library in a mount namespace of the command's own.</summary>
    private Task<ToolResult> WithoutOpenSslAsync(string command)
    {
        Needs.Root();
        const string Hide = "for file in $(ldconfig -p | grep -o '/.*/libssl[.]so[.].*'); do mount --bind /dev/null $file; done";
        return Tool.RunAsync("unshare", ["--mount", "sh", "-ec", $"{Hide}; exec {program.Commands}/hive {command}"],
            folder: program.NewFolder());
    }
}
