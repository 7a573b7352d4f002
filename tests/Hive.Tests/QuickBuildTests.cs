using Hive.Commands.Upgrading;
using Hive.Configuration;
using Hive.Installation;
using Xunit;

namespace Hive.Tests;

/// <summary>The folder of <c>./hive release --quick</c>, in which its owner also works.</summary>
public sealed class QuickBuildTests : IDisposable
{
    private const string Manifest = """{"targets":{"x64":{"hive":{"runtime":{"lib/hive.dll":{}},"native":{"libcoreclr.so":{}}}}}}""";

    private static readonly string[] ProgramFiles = ["hive", "hive.deps.json", "hive.dll", "hive.runtimeconfig.json", "libcoreclr.so"];

    private readonly string _root = Directory.CreateTempSubdirectory("hive-quick-").FullName;
    private readonly InstalledFiles _files;

    public QuickBuildTests()
    {
        Directory.CreateDirectory($"{_root}/quick/shop");
        foreach (string name in ProgramFiles.Concat(["ada.yaml", "private.dll", "shop/.env"]))
        {
            File.WriteAllText($"{_root}/quick/{name}", name == "hive.deps.json" ? Manifest : "quick");
            File.SetUnixFileMode($"{_root}/quick/{name}", UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
        File.Copy(typeof(UsageException).Assembly.Location, $"{_root}/quick/hive.dll", overwrite: true);
        _files = new InstalledFiles(_root, "/usr/local", HiveCommandLine.Create());
        _files.WriteProgram($"{_root}/quick/hive");
    }

    private string Library => $"{_root}/usr/local/lib/hive";

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Installation_gives_all_users_the_program_and_nothing_else()
    {
        string[] installed = Directory.GetFileSystemEntries(Library);

        Assert.Equal(ProgramFiles, installed.Select(Path.GetFileName).Order(StringComparer.Ordinal));
        Assert.All(installed, file => Assert.True(File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherRead | UnixFileMode.OtherExecute)));
    }

    [Fact]
    public void Incomplete_copy_does_not_replace_the_installation()
    {
        File.Delete($"{_root}/quick/hive.dll");

        UsageException refusal = Assert.Throws<UsageException>(() => _files.WriteProgram($"{_root}/quick/hive"));

        Assert.Contains("hive.dll is missing", refusal.Message, StringComparison.Ordinal);
        Assert.True(File.Exists($"{Library}/hive.dll"));
    }

    [Theory]
    [InlineData("quick/hive")]
    [InlineData("usr/local/bin/hive")]
    public void Upgrade_refuses_the_launcher(string path)
    {
        UsageException refusal = Assert.Throws<UsageException>(() => new GivenPrograms([$"{_root}/{path}"]));

        Assert.Contains("./hive install", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Launcher_without_its_folder_proves_no_version()
    {
        File.Copy(Path.ChangeExtension(typeof(GivenPrograms).Assembly.Location, null), $"{_root}/alone");
        var programs = new GivenPrograms([$"{_root}/alone"]);

        Assert.Throws<UsageException>(programs.RefuseLaunchers);
    }

    [Fact]
    public void Truncated_assembly_is_not_installed()
    {
        File.WriteAllBytes($"{_root}/quick/hive.dll", File.ReadAllBytes($"{Library}/hive.dll")[..^100]);

        Assert.Throws<UsageException>(() => _files.WriteProgram($"{_root}/quick/hive"));
    }

    [Fact]
    public void Path_in_the_library_follows_an_upgrade_of_the_command()
    {
        _files.RemoveOutdatedLibrary();
        Assert.Equal("quick", File.ReadAllText($"{Library}/hive"));

        File.Delete(_files.Real(_files.Command));
        File.WriteAllText(_files.Real(_files.Command), "native");
        _files.RemoveOutdatedLibrary();
        Assert.Equal("native", File.ReadAllText(Assert.Single(Directory.GetFiles(Library))));
    }
}
