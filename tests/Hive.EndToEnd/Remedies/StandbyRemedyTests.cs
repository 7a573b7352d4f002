using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;
using Xunit.Abstractions;
using StandbyRecord = Hive.Objects.StandbyRecord;

namespace Hive.EndToEnd.Remedies;

/// <summary>The commands that <c>hive why</c> prints for a <c>standby</c> claim are typed into a shell, and must mend.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class StandbyRemedyTests(ITestOutputHelper output) : IAsyncLifetime
{
    private RemedyRack _site = null!;

    private Rack Rack => _site.Rack;

    public async Task InitializeAsync()
    {
        Needs.Root();
        Needs.Installed("btrfs");
        _site = await RemedyRack.StartAsync(line => output.WriteLine($"{Period.Now.TotalSeconds:0} s: {line}"));
    }

    public async Task DisposeAsync()
    {
        if (_site is not null) await _site.DisposeAsync();
    }

    [Fact]
    public async Task Deleted_pod_lets_the_failover_go_on_and_the_restore_fetches_the_last_write()
    {
        await _site.AddClaimAsync();
        await _site.AddPodAsync("writer", RemedyRack.Claim);
        StandbyRecord before = await _site.WriteToBothAsync("saved");
        Machine primary = _site.MachineOf(before.Primary);
        _site.Server = _site.ThirdOf(before);
        await StopTransfersAsync(before);
        await _site.WriteAsync("last");

        Rack.View.Avoid(primary.Number);
        await primary.SufferAsync(Trouble.PowerOff, async () =>
        {
            Advice waits = await _site.UntilToldAsync("let the failover go on");
            await _site.TypeAsync(waits.Command("hive delete pod"));
            await _site.UntilRecordAsync(record => record.Primary == before.Standby && record.IsStarted);
            await waits.UntilEndedAsync(_site.AskAsync);
            await _site.AddPodAsync("writer", RemedyRack.Claim);
            Assert.Equal("saved", await _site.ReadAsync("writer"));
        });
        await UntilAllAreBackAsync();

        Advice wentBack = await _site.UntilToldAsync($"Once {primary.Node} is back with its disk");
        Assert.Equal("saved last", await _site.FetchAsync(wentBack));
    }

    [Fact]
    public async Task Restore_fetches_the_writes_of_a_standby_that_was_away_while_its_primary_went_back()
    {
        await _site.AddClaimAsync();
        await _site.AddDeploymentAsync();
        StandbyRecord before = await _site.WriteToBothAsync("saved");
        Machine primary = _site.MachineOf(before.Primary), standby = _site.MachineOf(before.Standby);
        _site.Server = _site.ThirdOf(before);
        MachineSnapshot snapshot = await primary.TakeSnapshotAsync();
        long taken = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await _site.WriteToBothAsync("later");
        await _site.UntilRecordAsync(record => record.Reached?.Snapshot.UnixSeconds > taken);

        await standby.SufferAsync(Trouble.DroneKilled, async () =>
        {
            await primary.SufferAsync(Trouble.PowerOff, () => primary.RestoreAsync(snapshot));
            Advice waits = await _site.UntilToldAsync($"-n {RemedyRack.Space} --to {primary.Node}");
            await _site.TypeAsync($"{waits.Command("hive volume failover")} --yes");
            await WriteAfterBootAsync(before);
        });

        Advice fork = await _site.UntilToldAsync("gives these files a claim");
        Assert.Equal("saved later", await _site.FetchAsync(fork));
        Assert.Equal("saved anew", await _site.ReadAsync("writer"));
    }

    [Fact]
    public async Task Restore_fetches_the_writes_of_a_primary_that_the_restored_queens_have_forgotten()
    {
        await _site.AddClaimAsync();
        await _site.AddDeploymentAsync();
        StandbyRecord before = await _site.WriteToBothAsync("saved");
        Machine third = _site.ThirdOf(before);
        _site.Server = _site.MachineOf(before.Primary);
        Machine[] restored = [.. Rack.Machines.Where(machine => machine != third)];
        MachineSnapshot[] snapshots = await Task.WhenAll(restored.Select(machine => machine.TakeSnapshotAsync()));
        await _site.TypeAsync($"hive volume move {RemedyRack.Claim} -n {RemedyRack.Space} --to {third.Node}");
        await _site.WriteToBothAsync("later");
        await _site.WriteAsync("last");

        await third.SufferAsync(Trouble.PowerOff, async () =>
        {
            await Rack.SufferAsync(restored, Trouble.PowerOff, () => Task.WhenAll(snapshots.Select(one => one.Machine.RestoreAsync(one))));
            await WriteAfterBootAsync(before);
        });
        await UntilAllAreBackAsync();

        Advice fork = await _site.UntilToldAsync("gives all of them a claim");
        Assert.Equal("saved later last", await _site.FetchAsync(fork));
        Assert.Equal("saved anew", await _site.ReadAsync("writer"));
    }

    /// <summary>A quota refuses one object of the rollback, which the owner then brings back by hand.</summary>
    [Fact]
    public async Task Rollback_of_the_files_finishes_an_interrupted_undo()
    {
        await _site.AddClaimAsync();
        await _site.AddDeploymentAsync();
        await _site.KubectlAsync("create", "configmap", "note");
        await _site.WriteToBothAsync("saved");
        await _site.KubectlAsync("set", "env", "deployment/writer", "SCHEMA=2");
        await _site.KubectlAsync("rollout", "status", "deployment/writer");
        await _site.WriteAsync("migrated");
        await _site.KubectlAsync("delete", "configmap", "note");
        await _site.KubectlAsync("create", "quota", "none", "--hard", "configmaps=0");
        await _site.TypeAsync($"! hive rollback deployment/writer configmap/note --with-data -n {RemedyRack.Space}");
        await _site.KubectlAsync("delete", "quota", "none");
        await _site.KubectlAsync("create", "configmap", "note");

        Advice advice = await _site.UntilToldAsync("If the objects are back already");
        Assert.Equal("saved migrated", await _site.RunInAsync("writer", "echo $SCHEMA; cat /data/notes"));
        await _site.TypeAsync($"{advice.Command("hive volume rollback")} --yes");

        await advice.UntilEndedAsync(_site.AskAsync);
        Assert.Null((await _site.UntilProtectedAsync()).PendingRollback);
        Assert.Equal("saved", await _site.ReadAsync("writer"));
    }

    /// <summary>The primary reaches no other drone until its next boot. The leader is elsewhere, because it calls all drones.</summary>
    private async Task StopTransfersAsync(StandbyRecord record)
    {
        Machine primary = _site.MachineOf(record.Primary);
        await RemedyRack.UntilAsync(() => Rack.View.MoveLeaderAsync(_site.ThirdOf(record).Number));
        string rule = $"ip daddr != {Site.Address(primary.Number)} tcp dport {Rack.DronePort} reject";
        (await primary.RunAsync($"nft 'table inet late {{ chain out {{ type filter hook output priority 0; {rule}; }}; }}'")).Must();
    }

    /// <summary>Lets the pod go on with the data of a primary that was restored.</summary>
    private async Task WriteAfterBootAsync(StandbyRecord before)
    {
        await _site.UntilRecordAsync(record => record.IsSettled && record.Branches[^1].Id != before.Branches[^1].Id);
        Machine primary = _site.MachineOf(before.Primary);
        await RemedyRack.UntilAsync(() => Rack.View.VoterProblemAsync(_site.Server.Number));

        // Until the drone's next report, the API shows the pod of the former boot as ready.
        await RemedyRack.UntilAsync(async () =>
        {
            string boot = (await File.ReadAllTextAsync($"{primary.Root}/run/boot_id")).Trim();
            string shown = $"{(await _site.AskAsync($"/api/v1/nodes/{primary.Node}"))?["status"]?["nodeInfo"]?["bootID"]}";
            return shown.StartsWith(boot, StringComparison.Ordinal) ? null : $"{primary.Node} shows its former boot";
        });
        await _site.KubectlAsync("delete", "pod", "--selector", "app=writer");
        await _site.WriteAsync("anew");
    }

    private Task UntilAllAreBackAsync() =>
        RemedyRack.UntilAsync(async () => await Rack.View.QueensProblemAsync() ?? await Rack.View.NodesProblemAsync());
}
