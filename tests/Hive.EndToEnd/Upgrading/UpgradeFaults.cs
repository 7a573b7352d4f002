using Hive.Client.Kubernetes;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Upgrading;

/// <summary>What can go wrong in an upgrade, each with its checks.</summary>
internal sealed class UpgradeFaults(UpgradeCluster cluster)
{
    private const string Hang = "signal(SIGTERM, SIG_IGN); for (;;) pause()";
    private const string OnlySecond = "--skip queen-1 --skip queen-3 --skip drone-4";
    private const string NoQueens = "--skip queen-1 --skip queen-2 --skip queen-3";

    public static readonly Dictionary<string, Func<UpgradeFaults, Task>> All = new()
    {
        ["crash"] = faults => faults.BrokenAsync("queen", "return 1", "went back"),
        ["drone-crash"] = faults => faults.BrokenAsync("drone", "return 1", "went back", NoQueens),
        ["hang"] = faults => faults.BrokenAsync("queen", Hang, "did not end within 10 s", "--timeout 10s"),
        ["other-program"] = faults => faults.BrokenAsync("none", "", "does not run the new program"),
        ["old-format"] = faults => faults.BrokenAsync("version", """puts("{\"formatLevel\":1}"); return 0""", "reads format level 1"),
        ["late-crash"] = faults => faults.LateCrashAsync(),
        ["power-cut"] = faults => faults.PowerCutAsync(),
        ["power-cut-broken"] = faults => faults.PowerCutWithBrokenProgramAsync(),
        ["full-disk"] = faults => faults.FullDiskAsync(),
        ["refusals"] = faults => faults.RefusalsAsync(),
        ["join"] = faults => faults.JoinAsync(),
        ["one-queen"] = faults => faults.OneQueenAsync(),
    };

    private Rack Machines => cluster.Machines;

    private async Task BrokenAsync(string verb, string fault, string reason, string options = "")
    {
        await cluster.BuildBrokenAsync(verb, fault);
        string[] digests = await cluster.DigestsAsync(), containers = await cluster.ContainersAsync();
        await using var load = new UpgradeLoad(cluster);

        (await cluster.UpgradeAsync(options)).MustFail(reason);

        await cluster.UntilWellAsync();
        await load.CheckAsync();
        Assert.Equal(digests, await cluster.DigestsAsync());
        Assert.Equal(containers, await cluster.ContainersAsync());
        Assert.Contains("the upgrade has stopped", await cluster.ShellAsync(1, "hive status"), StringComparison.Ordinal);
    }

    private async Task LateCrashAsync()
    {
        const string Drone = "hive-drone@drone-2.service";
        await cluster.BuildAsync();
        string before = await cluster.DigestAsync(2);
        string? started = Machines.InvocationOf(2, Drone);
        Task<ToolResult> upgrade = cluster.UpgradeAsync($"--steady 5m {OnlySecond}");
        await cluster.UntilOnTrialAsync(2);
        await Poll.UntilAsync(() => Machines.InvocationOf(2, Drone) is { } now && now != started, "the drone restarts", Tool.Timeout);
        // This joins the start that is under way, and waits for its end.
        await cluster.ShellAsync(2, $"systemctl start {Drone}");

        await cluster.ShellAsync(2, "systemctl kill --kill-who=main --signal=KILL hive-queen@queen-2");

        (await upgrade).MustFail("queen-2 ended during its trial");
        Assert.Equal(before, await cluster.DigestAsync(2));
    }

    /// <summary>The cut also ends the command. Two commands continue at once.</summary>
    private async Task PowerCutAsync()
    {
        string digest = await cluster.BuildAsync();
        await using var load = new UpgradeLoad(cluster);
        Task<ToolResult> first = cluster.UpgradeAsync();
        await cluster.UntilOnTrialAsync(1);
        await Machines.SwitchOffAsync(1);
        Assert.NotEqual(0, (await first).ExitCode);
        await Machines.SwitchOnAsync(1);
        string backups = await cluster.ShellAsync(1, "sha256sum *.snapshot");
        Assert.Contains("the upgrade has reached", await cluster.ShellAsync(2, "hive status"), StringComparison.Ordinal);
        (await Machines.RunAsync(2, "hive", "upgrade", "/bin/true", "--yes")).MustFail("other files is unfinished");

        ToolResult[] continued = await Task.WhenAll(cluster.UpgradeAsync(), cluster.UpgradeAsync());

        Assert.All(continued, result => result.Must());
        await load.CheckAsync(mayFail: true);
        Assert.All(await cluster.DigestsAsync(), runs => Assert.Equal(digest, runs));
        Assert.Equal(backups, await cluster.ShellAsync(1, "sha256sum *.snapshot"));
    }

    private async Task PowerCutWithBrokenProgramAsync()
    {
        await cluster.BuildBrokenAsync("queen", "for (;;) pause()");
        string before = await cluster.DigestAsync(2);
        Task<ToolResult> upgrade = cluster.UpgradeAsync(OnlySecond);
        await cluster.UntilOnTrialAsync(2);
        await Machines.SwitchOffAsync(2);
        using var first = KubernetesClient.Connect(Machines.ProfileOf(1) with { Queens = [$"https://{Site.Address(1)}:6443"] });
        // A read needs a leader that a majority follows.
        await first.UntilExistsAsync(ClusterApi.Core);
        await cluster.ShellAsync(1, "hive upgrade --abandon");
        (await upgrade).MustFail("abandoned");

        await Machines.SwitchOnAsync(2);

        await cluster.UntilWellAsync();
        Assert.Equal(before, await cluster.DigestAsync(2));
    }

    private async Task FullDiskAsync()
    {
        await cluster.BuildAsync();
        string[] before = await cluster.DigestsAsync();
        await cluster.ShellAsync(4, "fallocate -l $(($(stat -f -c '%a * %S' /) - (20 << 20))) /ballast");

        ToolResult upgrade = await cluster.UpgradeAsync();

        await cluster.ShellAsync(4, "rm /ballast");
        upgrade.MustFail("free some space");
        Assert.Equal(before, await cluster.DigestsAsync());
    }

    private async Task RefusalsAsync()
    {
        await cluster.BuildAsync();
        string[] before = await cluster.DigestsAsync();
        Assert.Matches("drone-4 .* upgrade", (await cluster.UpgradeAsync("--dry-run")).Must().Output);
        (await cluster.UpgradeAsync("--snapshot-folder /missing")).MustFail("no snapshot was saved");
        await cluster.ShellAsync(2, "touch /etc/hive/no-upgrade");
        await cluster.ShellAsync(4, "systemctl stop 'hive-upgrade.*'");

        ToolResult upgrade = await cluster.UpgradeAsync();

        await cluster.ShellAsync(2, "rm /etc/hive/no-upgrade");
        await cluster.ShellAsync(4, "systemctl start hive-upgrade.path");
        upgrade.MustFail("drone-2: /etc/hive/no-upgrade forbids it");
        upgrade.MustFail("drone-4: has not reported");
        Assert.Equal(before, await cluster.DigestsAsync());
    }

    private async Task JoinAsync()
    {
        string digest = await cluster.BuildAsync();
        await Machines.SwitchOnAsync(5);
        Task<ToolResult> upgrade = cluster.UpgradeAsync($"--steady 30s {NoQueens}");
        await cluster.UntilOnTrialAsync(4);

        await cluster.JoinAsync(5, "", "--name drone-5");

        (await upgrade).Must();
        Assert.Equal(digest, await cluster.DigestAsync(5));
        await cluster.ShellAsync(1, "hive node remove drone-5");
        await Machines.EraseAsync(5);
    }

    /// <summary>A second cluster: one queen without a drone, with a repository. At the end it has the files of the package.</summary>
    private async Task OneQueenAsync()
    {
        Needs.Installed("restic");
        string digest = await cluster.BuildAsync();
        await Machines.SwitchOnAsync(6);
        File.Copy(Machines.FileOf(1, UpgradeCluster.NewProgram), Machines.FileOf(6, UpgradeCluster.NewProgram));
        await cluster.ShellAsync(6, $"{Rack.Hive} install --name queen-1");
        await cluster.ShellAsync(6, "echo a-long-password-for-tests >password; hive backup enable /var/backups/a --password-file password");

        string told = await cluster.ShellAsync(6, "hive upgrade new --yes --steady 1s");

        Assert.Matches("(?s)the APIs pause.*is complete and checked", told);
        Assert.Equal(digest, await cluster.DigestAsync(6));
        Assert.Contains("nothing to upgrade", await cluster.ShellAsync(6, "hive upgrade new"), StringComparison.Ordinal);
        await cluster.ShellAsync(6, $"{Rack.Hive} install --name queen-1 --prefix /usr");
        (await Machines.RunAsync(6, "hive", "upgrade", UpgradeCluster.NewProgram)).MustFail("apt install");
        await Machines.EraseAsync(6);
    }
}
