using System.Text.Json.Nodes;
using Hive.EndToEnd.Shop;
using Hive.TestKit;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Returns;

/// <summary>Restores a backup on a further machine of the same network, while the original runs. Neither may disturb the other.</summary>
internal static class Rehearsal
{
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(20);

    public static async Task<Incident> RunAsync(Stage stage)
    {
        Needs.Installed("restic");
        await WritePasswordAsync(stage.Desk.Machine);
        (await stage.Desk.TypeAsync($"backup enable {Rack.BackupShare} --password-file password")).Must();
        await stage.WorkAsync(stage.Rack.Machines);
        string[] before = await StateOfAsync(stage);
        TimeSpan start = Period.Now;

        Machine spare = await RestoreAsync(stage);
        await MustServeBesideAsync(stage, spare);

        Assert.Empty(stage.Units.TakeRestarts(spare));
        Assert.Equal(before, await StateOfAsync(stage));
        Assert.DoesNotContain(stage.Shop.Visitor.Since(start), visit => !visit.Ok);
        JsonNode notes = (await stage.Rack.View.GetAsync(spare.Number, Stage.Notes))!;
        Assert.DoesNotContain(await stage.WriteNoteAsync(), notes.ToJsonString(), StringComparison.Ordinal);
        return new Incident(start);
    }

    /// <summary>The containers of the original, and the nodes of its orders.</summary>
    private static async Task<string[]> StateOfAsync(Stage stage)
    {
        Objects.StandbyRecord record = await stage.Shop.SettleAsync();
        JsonNode pods = (await stage.Desk.GetAsync(Stage.Pods))!;
        IEnumerable<PodState> ready = pods.Items().Select(PodState.Of).Where(pod => pod.IsReady);
        return [$"{record.Primary} {record.Standby} {record.Epoch}", .. ready.Select(pod => $"{pod.Name} {pod.Container}")];
    }

    private static async Task<Machine> RestoreAsync(Stage stage)
    {
        Machine spare = await stage.Rack.StartSpareAsync(Rack.Spare);
        await WritePasswordAsync(spare);

        string?[] nodes = [(await stage.Shop.RecordAsync())!.Primary, (await stage.Shop.RecordAsync("invoices"))!.Primary];
        string moves = string.Join(' ', nodes.Distinct().Select(node => $"--node {node}=drone-1"));
        string source = $"--repository {Rack.BackupShare} --password-file password";
        string restore = $"backup restore cluster {source} --address {Site.Address(spare.Number)} --without-backups {moves}";
        (await stage.Desk.RunAsync(spare, $"{Rack.Hive} {restore}")).Must();
        return spare;
    }

    private static Task WritePasswordAsync(Machine machine) => File.WriteAllTextAsync($"{machine.Root}/root/password", "open sesame");

    /// <summary>A second visitor orders at the address of the spare machine.</summary>
    private static async Task MustServeBesideAsync(Stage stage, Machine spare)
    {
        Site site = stage.Rack.Site;
        var address = System.Net.IPAddress.Parse(Site.Address(spare.Number));
        await using var visitor = new Visitor(site, address, stage.Certificate, Shop.ShopBed.LongPatience);
        async Task<string?> VisitAsync()
        {
            Assert.False(site.HasAddress(spare.Number, $"{stage.Address}"), "the restored cluster has taken the address of its original");
            return (await visitor.NextAsync(3)).FirstOrDefault(visit => !visit.Ok)?.Text;
        }

        await stage.Desk.UntilAsync(VisitAsync);
        TimeSpan start = Period.Now;
        await stage.Desk.UntilAsync(async () => await VisitAsync() ?? (Period.Now < start + Together ? "both run" : null));
        Assert.DoesNotContain(visitor.Since(start), visit => !visit.Ok);
        Assert.Empty(await visitor.LostOrdersAsync());
    }
}
