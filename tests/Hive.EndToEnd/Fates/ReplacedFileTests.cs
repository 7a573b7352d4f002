using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Fates;

/// <summary>
/// Tries the cells of the table of fates that are marked as harmless. A machine loses its power, the
/// files of one row are changed, and the machine boots. It must then serve the present release, and take the next one.
/// </summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class ReplacedFileTests(ITestOutputHelper output)
{
    private const string Harmless = "harmless";

    [Theory]
    [InlineData(Mishap.Lost)]
    [InlineData(Mishap.Older)]
    [InlineData(Mishap.GivenUp)]
    public async Task Machine_serves_the_present_release_and_takes_the_next(Mishap mishap)
    {
        await using Rack rack = CreateRack();
        await rack.FoundAsync(CancellationToken.None);
        Machine machine = rack.Machines[0];
        using var site = new VersionedSite(rack);
        await site.ShipAsync();
        string other = await MakeOtherFilesAsync(mishap, machine, site);

        foreach (FateRow row in FateTable.Rows.Where(row => row.Fates[(int)mishap] == Harmless))
        {
            if (FateTable.Find(machine.Disk, row).Length + FateTable.Find(other, row).Length == 0) continue;
            await machine.SufferAsync(Trouble.PowerOff, () => ReplaceAsync(machine, row, other));
            await site.UntilServedAsync();
            await site.ShipAsync();
            await Wait.UntilAsync(() => Returns.RunningPods.FindProblemAsync(rack.View, machine, [machine]), CancellationToken.None);
            Assert.Empty(machine.TakeCrashes());
        }
        FateTable.MustCover([machine]);
    }

    [Theory]
    [InlineData(Mishap.Lost)]
    [InlineData(Mishap.Older)]
    [InlineData(Mishap.GivenUp)]
    public async Task Pod_waits_for_a_new_push_if_no_node_has_its_image(Mishap mishap)
    {
        await using Rack rack = CreateRack();
        await rack.FoundAsync(CancellationToken.None);
        Machine machine = rack.Machines[0];
        using var site = new VersionedSite(rack);
        await site.ShipAsync();
        string other = await MakeOtherFilesAsync(mishap, machine, site);
        FateRow pushed = FateTable.Rows.Single(row => row.Paths.Contains("DRONE/pushed/"));

        await machine.SufferAsync(Trouble.PowerOff, () => ReplaceAsync(machine, pushed, other));

        await site.UntilPodSaysAsync("push it again");
        await site.PushAsync();
        await site.UntilServedAsync();
    }

    /// <summary>No other machine knows what a local volume had.</summary>
    [Fact]
    public async Task Older_local_volume_is_served_as_it_is()
    {
        await using Rack rack = CreateRack();
        await rack.FoundAsync(CancellationToken.None);
        Machine machine = rack.Machines[0];
        using var site = new VersionedSite(rack);
        await site.ShipAsync();
        string older = await MakeOtherFilesAsync(Mishap.Older, machine, site);
        await site.ShipAsync();
        FateRow claims = FateTable.Rows.Single(row => row.Paths.Contains("DRONE/claims/"));

        await machine.SufferAsync(Trouble.PowerOff, () => ReplaceAsync(machine, claims, older));

        // The pod of the third release adds its line again.
        site.Forget(2);
        await site.UntilServedAsync();
    }

    [Fact]
    public async Task Member_without_its_cluster_file_names_it_and_keeps_its_data()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1);
        await cluster.Store.PutAsync("kept"u8.ToArray(), "yes"u8.ToArray(), CancellationToken.None);
        await cluster.StopAsync("queen-1");
        string file = Path.Combine(cluster.Folder, "cluster.json");
        File.Move(file, file + ".away");

        ToolResult start = await Tool.RunAsync(Tool.Hive, ["queen", "--cluster", file, "--name", "queen-1"]);

        start.MustFail(file);
        File.Move(file + ".away", file);
        await cluster.StartAllAsync();
        Assert.Single((await cluster.Store.GetAsync("kept"u8.ToArray(), false, 0, 0, CancellationToken.None)).Pairs);
    }

    /// <summary>Returns a data folder with the files that will take the place of the present ones.</summary>
    private static async Task<string> MakeOtherFilesAsync(Mishap mishap, Machine machine, VersionedSite site)
    {
        string other = site.CreateFolder("other");
        if (mishap == Mishap.Lost) return other;
        async Task SaveAsync() => (await Tool.RunAsync("cp", ["-a", machine.Disk + "/.", other])).Must();
        if (mishap == Mishap.Older)
        {
            await machine.SufferAsync(Trouble.PowerOff, SaveAsync);
        }
        else
        {
            MachineSnapshot fork = await machine.TakeSnapshotAsync();
            await site.ShipAsync();
            await site.ShipAsync();
            await machine.SufferAsync(Trouble.PowerOff, async () =>
            {
                await SaveAsync();
                await machine.RestoreAsync(fork);
            });
            site.Forget(2, 3);
        }
        await site.UntilServedAsync();
        await site.ShipAsync();
        return other;
    }

    private Rack CreateRack()
    {
        Needs.Root();
        Needs.Installed("runc");

        // After each boot, the node gets no new pod until its old session has ended.
        var options = new RackOptions(Runtime.Process, Tool.Hive, TestLogs.CreateFolder($"{Guid.NewGuid():N}"), ("nodeTimeout", "5s"));
        return new Rack(options, output.WriteLine);
    }

    private async Task ReplaceAsync(Machine machine, FateRow row, string other)
    {
        string[] present = FateTable.Find(machine.Disk, row);
        output.WriteLine($"replacing {string.Join(' ', present)}");
        (await Tool.RunAsync("rm", ["-rf", "--", .. present], folder: machine.Disk)).Must();
        foreach (string path in FateTable.Find(other, row))
        {
            (await Tool.RunAsync("cp", ["-a", "--parents", path, machine.Disk], folder: other)).Must();
        }
    }
}
