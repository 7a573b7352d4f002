using System.Diagnostics;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Manual;

/// <summary>
/// A copy of the program outside the repository, in the layout of the Debian package. It runs without
/// root, without a container engine, and with no other program on its PATH.
/// </summary>
public sealed class InstalledProgram : IAsyncLifetime
{
    private const UnixFileMode ForAll = (UnixFileMode)0b111_111_111;

    private readonly string _root = Directory.CreateTempSubdirectory("hive-installed-").FullName;

    /// <summary>The folder that holds the command <c>hive</c>.</summary>
    public string Commands => Path.Combine(_root, "usr", "bin");

    /// <summary>A socket at which no engine listens.</summary>
    public string NoEngine => $"unix://{_root}/no-engine.sock";

    public async Task InitializeAsync()
    {
        File.SetUnixFileMode(_root, ForAll);
        (await Tool.RunAsync(Tool.Hive, ["install", "--root", _root, "--prefix", "/usr"])).Must();
        (await Tool.RunAsync("chmod", ["-R", "a+rX", _root])).Must();
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return Task.CompletedTask;
    }

    /// <summary>A new empty folder. Its name has a blank, which printed commands must quote.</summary>
    public string NewFolder(UnixFileMode mode = ForAll)
    {
        string folder = Directory.CreateDirectory(Path.Combine(_root, UniqueName.Next("new "))).FullName;
        File.SetUnixFileMode(folder, mode);
        return folder;
    }

    public Process Start(string folder, params string[] words) => Tool.Start("env", AsUser([Hive, .. words]), folder: folder);

    public Task<ToolResult> RunAsync(string folder, params string[] words) =>
        Tool.RunAsync("env", AsUser([Hive, .. words]), folder: folder, timeout: TimeSpan.FromMinutes(4));

    /// <summary>Runs a script in another terminal of the same user.</summary>
    public Task<ToolResult> ShellAsync(string script) => Tool.RunAsync("env", AsUser(["/bin/sh", "-ec", script]), folder: "/");

    private string Hive => Path.Combine(Commands, "hive");

    private string[] AsUser(string[] command)
    {
        string[] user = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"] : [];
        // That user may be unable to read the library of ./test races.
        return ["--unset=LD_PRELOAD", .. user, "env", "PATH=/nowhere", $"HOME={_root}", $"DOCKER_HOST={NoEngine}", .. command];
    }
}
