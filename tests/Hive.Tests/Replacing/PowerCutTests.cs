using Hive.TestKit;
using Hive.Tests.AsEtcd;
using Xunit;

namespace Hive.Tests.Replacing;

/// <summary>The real program under strace: it syncs the content, renames, and syncs the folder, in this order.</summary>
public sealed class PowerCutTests : IDisposable
{
    private readonly Scratch _scratch = new();

    /// <summary>With <c>-D</c>, Hive is the test's own child and gets its signals.</summary>
    private string[] Traced => ["-Dfqqy", "--seccomp-bpf", "-e", "trace=/^(fsync|rename.*|unlinkat)$", "-o", _scratch["trace"], Tool.Hive];

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task Keys_and_cluster_file_are_durable_when_the_command_returns()
    {
        await using TestCluster cluster = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 0);
        string file = Path.Combine(cluster.Folder, "cluster.json");
        Directory.Delete(cluster.Pki, recursive: true);
        await RunAsync("certs", "--cluster", file);
        foreach (string key in (string[])["ca.key", "queen-1.key", "secrets.keys"]) MustBeDurable(Path.Combine(cluster.Pki, key));

        cluster.Start("queen-1", ["strace", .. Traced, "queen", "--cluster", file, "--name", "queen-1"]);
        await cluster.UntilServingAsync("queen-1");
        (await cluster.HiveAsync("encryption", "rotate")).Must();
        MustBeDurable(Path.Combine(cluster.Pki, "secrets.keys"));

        (await cluster.HiveAsync("snapshot", "save", _scratch["saved"])).Must();
        await cluster.StopAsync("queen-1");
        Directory.Delete(Path.Combine(cluster.Folder, "queen-1"), recursive: true);
        await RunAsync("snapshot", "restore", _scratch["saved"], "--cluster", file);
        MustBeDurable(file);
        MustBeDurable(Path.Combine(cluster.Folder, "queen-1", "snapshots"));
    }

    [Fact]
    public async Task Installed_program_is_durable_before_the_old_one_is_deleted()
    {
        string library = _scratch["root/usr/local/lib/hive"];
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(library).FullName, "former"), "");

        await RunAsync("install", "--root", _scratch["root"]);

        (string[] before, string[] after) = MustBeDurable(library);
        string command = _scratch["root/usr/local/bin/hive"];
        bool isManaged = new FileInfo(command).LinkTarget is not null;
        Assert.Equal(File.Exists(Tool.Hive + ".dll"), isManaged);
        Assert.Contains(before, call => IsSync(call, isManaged ? library + ".new/hive" : command + ".new"));
        if (!isManaged) MustBeDurable(command);
        Assert.Contains(after, call => call.Contains("\"former\"", StringComparison.Ordinal));
        MustBeDurable(_scratch["root/etc/systemd/system/hive-queen@.service"]);
    }

    private async Task RunAsync(params string[] words) => (await Tool.RunAsync("strace", [.. Traced, .. words])).Must();

    /// <summary>Checks the last rename to a path. Returns its thread's calls before it, and those after the sync of the folder.</summary>
    private (string[] Before, string[] After) MustBeDurable(string path)
    {
        string[] all = File.ReadAllLines(_scratch["trace"]);
        string? rename = all.LastOrDefault(call => call.Split('"') is [_, _, _, var target, _] && target == path);
        Assert.True(rename is not null, $"nothing was renamed to {path}");
        string[] calls = [.. all.Where(call => call.Split(' ')[0] == rename.Split(' ')[0] && call.Contains('(', StringComparison.Ordinal))];
        int at = Array.LastIndexOf(calls, rename);
        Assert.True(calls[..at].Any(call => IsSync(call, rename.Split('"')[1])), $"the content is not synced before {rename}");
        Assert.True(IsSync(calls.ElementAtOrDefault(at + 1) ?? "", Path.GetDirectoryName(path)!), $"no sync of the folder after {rename}");
        return (calls[..at], calls[(at + 2)..]);
    }

    private static bool IsSync(string call, string path) =>
        call.Contains(" fsync(", StringComparison.Ordinal) && call.Contains($"<{path}>", StringComparison.Ordinal);
}
