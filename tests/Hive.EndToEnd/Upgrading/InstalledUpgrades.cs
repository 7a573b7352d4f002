using System.Globalization;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Upgrading;

/// <summary><c>./test installed [SCENE...]</c>: the long checks of <c>hive upgrade</c>, on machines with systemd.</summary>
internal static class InstalledUpgrades
{
    private const string Release = "75ec1ccf", RemovedQueen = "removed-queen", Quick = "quick";
    private const string BrokenAtHolder = $"{Release}-broken";

    public static async Task<int> RunAsync(string[] names, CancellationToken cancellation)
    {
        string[] known = [.. ChangedProgram.All.Keys, RemovedQueen, Quick, BrokenAtHolder, Release];
        if (names.Except(known).Any())
        {
            await Console.Error.WriteLineAsync($"the scenes are: {string.Join(' ', known)}");
            return 2;
        }
        Needs.Root();
        string[] scenes = names.Length == 0 ? known : [.. known.Intersect(names)];
        string[] ofRelease = [.. scenes.Intersect([BrokenAtHolder, Release])];
        int passed = await PlayAsync(new UpgradeCluster { Size = 2 }, [.. scenes.Except([Quick, .. ofRelease])], cancellation);
        if (scenes.Contains(Quick))
        {
            passed += await PlayAsync(new UpgradeCluster { Size = 3, Release = await BuildQuickAsync() }, [Quick], cancellation);
        }
        if (ofRelease.Length > 0)
        {
            passed += await PlayAsync(new UpgradeCluster { Size = 3, Release = await FindReleaseAsync() }, ofRelease, cancellation);
        }
        Console.WriteLine($"{passed} passed, {scenes.Length - passed} failed, 0 skipped");
        return passed == scenes.Length ? 0 : 1;
    }

    /// <summary>Returns the number of scenes before the first failure.</summary>
    private static async Task<int> PlayAsync(UpgradeCluster cluster, string[] scenes, CancellationToken cancellation)
    {
        int passed = 0;
        try
        {
            if (scenes.Length > 0) await cluster.InitializeAsync();
            foreach (string scene in scenes)
            {
                cancellation.ThrowIfCancellationRequested();
                Console.WriteLine($"== {scene}");
                await (scene switch
                {
                    Release or Quick => ToNativeAsync(cluster, raisesLevel: scene == Release),
                    BrokenAtHolder => ToBrokenAtHolderAsync(cluster),
                    RemovedQueen => AfterRemovalAsync(cluster),
                    _ => ToBrokenAsync(cluster, ChangedProgram.All[scene]),
                });
                passed++;
            }
        }
        catch (Exception broken) when (broken is TimeoutException or InvalidOperationException or Xunit.Sdk.XunitException)
        {
            Console.WriteLine($"FAILED: {broken.Message}");
        }
        finally
        {
            await cluster.DisposeAsync();
        }
        return passed;
    }

    /// <summary>Each broken program goes to the machine that has the one address. No visitor of that address may notice.</summary>
    private static async Task ToBrokenAtHolderAsync(UpgradeCluster cluster)
    {
        foreach (string name in (string[])["address", "ports", "certificates"])
        {
            int holder = cluster.All.Single(machine => cluster.Machines.Site.HasAddress(machine, UpgradeCluster.OneAddress));
            IEnumerable<string> others = cluster.All.Where(machine => machine != holder).Select(machine => $"--skip queen-{machine}");
            await using var load = new UpgradeLoad(cluster, visitsMachines: false);

            await ToBrokenAsync(cluster, ChangedProgram.All[name], string.Join(' ', others));

            await load.CheckAsync();
            Console.WriteLine($"{name}: none of {load.Requests} requests failed");
        }
    }

    private static async Task ToBrokenAsync(UpgradeCluster cluster, ChangedProgram program, string options = "")
    {
        const string Assemblies = "/srv/changed";
        foreach (int machine in cluster.All) program.WriteAssemblies(cluster.Machines.FileOf(machine, Assemblies));
        program.Write(cluster.Machines.FileOf(1, UpgradeCluster.NewProgram), Assemblies);
        string[] digests = await cluster.DigestsAsync(), containers = await cluster.ContainersAsync();

        ToolResult upgrade = await cluster.UpgradeAsync($"--steady 5s --timeout {(ChangedProgram.IsManaged ? 80 : 30)}s {options}");

        Console.WriteLine(upgrade.All);
        upgrade.MustFail("went back");
        upgrade.MustFail(program.Check);
        Assert.DoesNotContain("is healthy with", upgrade.All, StringComparison.Ordinal);
        await cluster.UntilWellAsync();
        Assert.Equal(digests, await cluster.DigestsAsync());
        Assert.Equal(containers, await cluster.ContainersAsync());
    }

    private static async Task AfterRemovalAsync(UpgradeCluster cluster)
    {
        string told = await cluster.ShellAsync(1, "hive member remove queen-2 2>&1");
        Assert.Contains("systemctl disable --now hive-queen@queen-2", told, StringComparison.Ordinal);
        string digest = await cluster.BuildAsync(), before = await cluster.DigestAsync(1);

        Console.WriteLine((await cluster.UpgradeAsync()).Must().All);

        Assert.Equal(digest, await cluster.ShellAsync(2, "cksum </proc/$(systemctl show --value -p MainPID hive-drone@drone-2)/exe"));
        Assert.Equal(before, await cluster.KeptDigestAsync(1));
    }

    public static async Task ToNativeAsync(UpgradeCluster cluster, bool raisesLevel)
    {
        Assert.False(ChangedProgram.IsManaged, "an upgrade sends one file; set HIVE_PROGRAM to a native program");
        string digest = await cluster.BuildAsync();
        string[] containers = await cluster.ContainersAsync();
        await using var load = new UpgradeLoad(cluster);

        Console.WriteLine((await cluster.UpgradeAsync("--steady 5s", client: UpgradeCluster.EarlierProgram)).Must().All);

        if (raisesLevel) await CheckLevelRisesAsync(cluster);
        await load.CheckAsync();
        Console.WriteLine($"none of {load.Requests} requests failed");
        Assert.All(await cluster.DigestsAsync(), runs => Assert.Equal(digest, runs));
        Assert.Equal(containers, await cluster.ContainersAsync());
    }

    private static async Task CheckLevelRisesAsync(UpgradeCluster cluster)
    {
        int first = await LevelAtLastPlanAsync(cluster);
        await Poll.UntilAsync(() => cluster.All.All(machine => LevelOnDisk(cluster, machine) > first), "each queen has raised its level");
        (await cluster.UpgradeAsync("--dry-run")).Must();
        int now = await LevelAtLastPlanAsync(cluster);
        Assert.True(now > first, $"the format level is still {now}");
        Console.WriteLine($"the format level rose from {first} to {now}");
    }

    private static int LevelOnDisk(UpgradeCluster cluster, int machine)
    {
        string folder = cluster.Machines.FileOf(machine, $"/var/lib/hive/queen-{machine}");
        string line = File.ReadLines(Directory.EnumerateFiles(folder, "format", SearchOption.AllDirectories).First()).First();
        return int.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture);
    }

    private static async Task<int> LevelAtLastPlanAsync(UpgradeCluster cluster) =>
        (int)(await cluster.Client.UntilAsync("/hive/v1/upgrade", _ => true, "it answers"))["record"]!["level"]!;

    private static async Task<string> BuildQuickAsync()
    {
        string script = Path.Combine(Tool.Repository, "hive");
        ToolResult folder = await Tool.RunAsync(script, ["release", "--quick"], timeout: TimeSpan.FromHours(1));
        return Path.Combine(folder.Must().Output.Trim(), "hive");
    }

    public static async Task<string> FindReleaseAsync()
    {
        if (Environment.GetEnvironmentVariable($"HIVE_RELEASE_{Release}") is { Length: > 0 } given) return given;
        string script = Path.Combine(Tool.Repository, "tests", "Hive.Releases", "release");
        return (await Tool.RunAsync(script, [Release], timeout: TimeSpan.FromHours(1))).Must().Output.Trim();
    }
}
