using Hive.Configuration;
using Hive.Context;
using Hive.Installation;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>
/// Runs <c>hive install</c> and <c>hive uninstall</c> below a folder and not on the real system.
/// </summary>
public sealed class InstallationTests
{
    [Fact]
    public async Task Installation_creates_valid_units_and_can_be_removed_completely()
    {
        string root = Directory.CreateTempSubdirectory("hive-root-").FullName;
        (await Tool.RunAsync(Tool.Hive, ["install", "--root", root])).Must();
        // Runs it a second time, like an upgrade.
        (await Tool.RunAsync(Tool.Hive, ["install", "--root", root])).Must();

        string installed = Path.Combine(root, "usr/local/bin/hive");
        Assert.Contains(HiveVersion.Text, (await Tool.RunAsync(installed, ["version"])).Must().Output, StringComparison.Ordinal);
        // The unit of queens calls the machine's shell.
        string shell = Path.Combine(Directory.CreateDirectory(Path.Combine(root, "bin")).FullName, "sh");
        File.Copy("/bin/sh", shell);
        foreach (string unit in new[] { "hive-queen@queen-1.service", "hive-drone@drone-1.service" })
        {
            // systemd reports unknown settings and missing programs.
            ToolResult verified = await Tool.RunAsync("systemd-analyze",
                ["verify", "--recursive-errors=no", "--man=no", "--root", root, unit]);
            Assert.True(verified.ExitCode == 0 && !verified.Error.Contains("hive", StringComparison.Ordinal), verified.All);
        }

        File.Delete(shell);
        (await Tool.RunAsync(Tool.Hive, ["uninstall", "--root", root])).Must();
        Assert.Empty(Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories));
        Directory.Delete(root, recursive: true);
    }

    [Theory]
    [InlineData("libsystemd-shared-252.so", false)]
    [InlineData("libsystemd-shared-257.5-2.so", true)]
    public void Drone_gets_a_subgroup_only_from_a_systemd_that_knows_the_setting(string library, bool gets)
    {
        string root = Directory.CreateTempSubdirectory("hive-root-").FullName;
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(root + "/usr/lib/aarch64-linux-gnu/systemd").FullName, library), "");
        var files = new InstalledFiles(root, "/usr/local", HiveCommandLine.Create());

        files.DelegateSubgroup(true);

        Assert.Equal(gets, File.Exists(root + "/etc/systemd/system/hive-drone@.service.d/subgroup.conf"));
        files.DelegateSubgroup(false);
        Assert.False(Directory.Exists(root + "/etc/systemd/system/hive-drone@.service.d"));
        Directory.Delete(root, recursive: true);
    }

    /// <summary>The services read the cluster file that the installer writes.</summary>
    [Fact]
    public void Default_cluster_file_of_the_installer_can_be_read()
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, InstallCommand.OneMachine().ToJson());

        ClusterFile read = ClusterOption.Load(file);

        Assert.Equal(("queen-1", "drone-1", true), (read.Queens[0].Name, read.Drones[0].Name, read.IsOnLoopback));
        File.Delete(file);
    }

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1:6443")]
    [InlineData("fd00::1", "[fd00::1]:6443")]
    public void Cluster_file_with_an_address_is_reachable_from_other_machines(string address, string api)
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, InstallCommand.OneMachine(address).ToJson());

        ClusterFile read = ClusterOption.Load(file);

        Assert.Equal((api, false), (read.Queens[0].Api, read.IsOnLoopback));
        File.Delete(file);
    }

    [Fact]
    public async Task Debian_package_contains_a_working_program_and_its_units()
    {
        string folder = Directory.CreateTempSubdirectory("hive-deb-").FullName, root = Path.Combine(folder, "root");
        string package = (await Tool.RunAsync(Path.Combine(Tool.Repository, "packaging", "make-deb"), [folder],
            // Compression takes a minute of processor time.
            new Dictionary<string, string> { ["HIVE_BINARY"] = Tool.Hive, ["DPKG_DEB_COMPRESSOR_TYPE"] = "none" })).Must().Output.Trim();

        (await Tool.RunAsync("dpkg-deb", ["-x", package, root])).Must();

        Assert.Contains(HiveVersion.Text, (await Tool.RunAsync(Path.Combine(root, "usr/bin/hive"), ["version"])).Must().Output,
            StringComparison.Ordinal);
        string[] built = (await Tool.RunAsync(Tool.Hive, ["--version"])).Must().Output.Trim().Split('+');
        Assert.Matches(built is [_, var commit] ? $@"^{built[0]}\+\d+\.g{commit[..8]}$" : $"^{built[0]}$",
            (await Tool.RunAsync("dpkg-deb", ["--field", package, "Version"])).Must().Output.Trim());
        Assert.True(File.Exists(Path.Combine(root, "usr/lib/systemd/system/hive-queen@.service")));
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public void Each_command_has_a_manual_page_that_names_its_options()
    {
        (string Name, string Text)[] pages = [.. ManualPages.All(HiveCommandLine.Create())];

        foreach (System.CommandLine.Command command in HiveCommandLine.Create().Subcommands.Where(command => !command.Hidden))
        {
            string page = pages.Single(one => one.Name == $"hive-{command.Name}").Text;
            Assert.All(command.Options.Where(option => !option.Hidden),
                option => Assert.Contains(option.Name.Replace("-", "\\-", StringComparison.Ordinal), page, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("hive ge", "get")]
    [InlineData("hive snapshot ", "restore")]
    [InlineData("hive get --outp", "--output")]
    [InlineData("hive completion ", "fish")]
    public void Completion_offers_commands_options_and_values(string line, string expected) =>
        Assert.Contains(expected, ShellCompletion.Answer(HiveCommandLine.Create(), line, null));

    [Fact]
    public async Task Bash_completes_a_command_with_the_script()
    {
        Needs.Program(Tool.Hive);
        string folder = Path.GetDirectoryName(Tool.Hive)!;
        const string Ask =
            "source <(hive completion bash); COMP_LINE='hive des'; COMP_POINT=8; COMP_WORDS=(hive des); COMP_CWORD=1; _hive; echo \"${COMPREPLY[*]}\"";

        ToolResult completed = await Tool.RunAsync("bash", ["-c", Ask], new Dictionary<string, string>
        {
            ["PATH"] = $"{folder}:{Environment.GetEnvironmentVariable("PATH")}",
        });

        Assert.Equal("describe", completed.Must().Output.Trim());
    }

    [Fact]
    public async Task Zsh_completes_a_command_when_it_loads_the_script()
    {
        string folder = Directory.CreateTempSubdirectory("hive-zsh-").FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "_hive"), ShellCompletion.Script("zsh"));
        string ask =
            $"compadd() {{ shift; print -l -- $@ }}; fpath=({folder} $fpath); autoload -Uz _hive; words=(hive des); CURRENT=2; _hive";

        ToolResult completed = await Tool.RunAsync("zsh", ["-fc", ask], new Dictionary<string, string>
        {
            ["PATH"] = $"{Path.GetDirectoryName(Tool.Hive)}:{Environment.GetEnvironmentVariable("PATH")}",
        });

        Assert.Equal("describe", completed.Must().Output.Trim());
        Directory.Delete(folder, recursive: true);
    }
}
